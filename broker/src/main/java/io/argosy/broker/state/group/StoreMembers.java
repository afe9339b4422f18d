package io.argosy.broker.state.group;

import com.google.protobuf.CodedInputStream;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.group.GroupGeneration.Member;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The command that changes some members of a consumer group whose partitions the broker assigns. Needs feature level 21. After
 * the header come a {@link StoreGeneration} command (varint length), the {@link MemberState} of each of its members, and the
 * list of removed IDs. The result is whether the command took effect.
 *
 * @param changed has only the members that are new or have changed, and takes effect under the same conditions
 */
public record StoreMembers(StoreGeneration changed, List<String> removedIds) implements Command {

    private static final byte VERSION = 1;

    @Override
    public Kind kind() {
        return Kind.STORE_MEMBERS;
    }

    @Override
    public long timestampMillis() {
        return changed.timestampMillis();
    }

    @Override
    public ByteBuffer encode() {
        return StoreGeneration.encode(this, VERSION, out -> {
            out.writeByteArrayNoTag(changed.encode().array());
            for (Member member : changed.generation().members()) {
                member.state().orElseThrow().writeTo(out);
            }
            out.writeUInt32NoTag(removedIds.size());
            GroupGeneration.writeTexts(out, removedIds);
        });
    }

    /** @throws IllegalArgumentException if the bytes are not a command of this kind and version */
    public static StoreMembers decode(ByteBuffer payload) {
        if (Command.kindOf(payload) != Kind.STORE_MEMBERS || Command.versionOf(payload) != VERSION) {
            throw new IllegalArgumentException("not a STORE_MEMBERS command of a known version");
        }
        CodedInputStream in = CodedInputStream.newInstance(payload.slice().position(HEADER_BYTES));
        try {
            StoreGeneration changed = StoreGeneration.decode(in.readByteBuffer());
            List<Member> members = new ArrayList<>();
            for (Member member : changed.generation().members()) {
                members.add(new Member(
                        member.id(),
                        member.instanceId(),
                        member.profile(),
                        member.assignment(),
                        Optional.of(MemberState.readFrom(in))));
            }
            return new StoreMembers(changed.withMembers(members), GroupGeneration.readList(in, in::readString));
        } catch (IOException e) {
            throw new IllegalArgumentException("truncated STORE_MEMBERS command", e);
        }
    }
}
