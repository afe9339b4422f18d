package io.argosy.broker.state.group;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.FIRST_EPOCH;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The command that replaces the members of a Kafka consumer group, and creates the consumer group if necessary. Needs
 * feature level 19. After the header come the term (varint), the name (varint length, UTF-8) and the
 * {@link GroupGeneration}. In version 2, from feature level 20 on, the epoch (varint) follows.
 * The result is whether the command took effect.
 *
 * @param term the Raft term in which the coordinator loaded its state. In an entry of another term the command has no
 *     effect, because another leader may have changed the members in between.
 * @param epoch the coordinator epoch, with which the members end
 */
public record StoreGeneration(long timestampMillis, long term, String group, GroupGeneration generation, long epoch)
        implements Command {
    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_EPOCH = 2;

    public StoreGeneration(long timestampMillis, long term, String group, GroupGeneration generation) {
        this(timestampMillis, term, group, generation, FIRST_EPOCH);
    }

    @Override
    public Kind kind() {
        return Kind.STORE_GENERATION;
    }

    @Override
    public ByteBuffer encode() {
        return encode(this, epoch == FIRST_EPOCH ? VERSION : VERSION_WITH_EPOCH, out -> {
            out.writeUInt64NoTag(term);
            out.writeStringNoTag(group);
            generation.writeTo(out);
            if (epoch != FIRST_EPOCH) {
                out.writeUInt64NoTag(epoch);
            }
        });
    }

    StoreGeneration withMembers(List<GroupGeneration.Member> members) {
        var next = new GroupGeneration(
                generation.number(),
                generation.phase(),
                generation.protocolType(),
                generation.protocol(),
                generation.assignorId(),
                members);
        return new StoreGeneration(timestampMillis, term, group, next, epoch);
    }

    interface BodyWriter {
        void write(CodedOutputStream out) throws IOException;
    }

    static ByteBuffer encode(Command command, byte version, BodyWriter body) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        Command.putHeader(header, command.kind(), version, command.timestampMillis());
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeRawBytes(header.array());
            body.write(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /** @throws IllegalArgumentException if the bytes are not a command of this kind and version */
    public static StoreGeneration decode(ByteBuffer payload) {
        if (Command.kindOf(payload) != Kind.STORE_GENERATION
                || (Command.versionOf(payload) != VERSION && Command.versionOf(payload) != VERSION_WITH_EPOCH)) {
            throw new IllegalArgumentException("not a STORE_GENERATION command of a known version");
        }
        CodedInputStream in = CodedInputStream.newInstance(payload.slice().position(HEADER_BYTES));
        try {
            return new StoreGeneration(
                    Command.timestampMillisOf(payload),
                    in.readUInt64(),
                    in.readString(),
                    GroupGeneration.readFrom(in),
                    Command.versionOf(payload) == VERSION ? FIRST_EPOCH : in.readUInt64());
        } catch (IOException e) {
            throw new IllegalArgumentException("truncated STORE_GENERATION command", e);
        }
    }
}
