package io.argosy.broker.state.group;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.command.Command;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * The command that replaces the members of a Kafka consumer group, and creates the consumer group if necessary. Needs
 * feature level 19. After the header come the term (varint), the name (varint length, UTF-8) and the
 * {@link GroupGeneration}. The result is whether the command took effect.
 *
 * @param term the Raft term in which the coordinator loaded its state. In an entry of another term the command has no
 *     effect, because another leader may have changed the members in between.
 */
public record StoreGeneration(long timestampMillis, long term, String group, GroupGeneration generation)
        implements Command {
    private static final byte VERSION = 1;

    @Override
    public Kind kind() {
        return Kind.STORE_GENERATION;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        Command.putHeader(header, kind(), VERSION, timestampMillis);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeRawBytes(header.array());
            out.writeUInt64NoTag(term);
            out.writeStringNoTag(group);
            generation.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /** @throws IllegalArgumentException if the bytes are not a command of this kind and version */
    public static StoreGeneration decode(ByteBuffer payload) {
        if (Command.kindOf(payload) != Kind.STORE_GENERATION || Command.versionOf(payload) != VERSION) {
            throw new IllegalArgumentException("not a STORE_GENERATION command of version " + VERSION);
        }
        CodedInputStream in = CodedInputStream.newInstance(payload.slice().position(HEADER_BYTES));
        try {
            return new StoreGeneration(
                    Command.timestampMillisOf(payload), in.readUInt64(), in.readString(), GroupGeneration.readFrom(in));
        } catch (IOException e) {
            throw new IllegalArgumentException("truncated STORE_GENERATION command", e);
        }
    }
}
