package io.argosy.broker.state.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.command.EnumCodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The members of a Kafka consumer group, as a new leader needs them to continue without a rebalance. The components are
 * encoded in order: a number as a varint, a text or bytes after a varint length, and a list after a varint count.
 *
 * @param protocolType the kind of application, such as {@code consumer} or {@code connect}
 * @param protocol the assignment strategy that the members have chosen
 * @param assignorId the member that computes the assignments
 */
public record GroupGeneration(
        int number, Phase phase, String protocolType, String protocol, String assignorId, List<Member> members) {
    public static final GroupGeneration NONE = new GroupGeneration(0, Phase.STABLE, "", "", "", List.of());

    /** The {@link #assignorId} with the consumer protocol of KIP-848. No member of the classic protocol has this ID. */
    public static final String BROKER_ASSIGNOR = "broker";

    /** The progress of a rebalance. */
    public enum Phase {
        STABLE(0),
        JOINING(1),
        ASSIGNING(2);

        private final int code;

        Phase(int code) {
            this.code = code;
        }

        static Phase ofCode(int code) {
            return EnumCodes.find(values(), phase -> phase.code, code, "phase of a consumer group");
        }
    }

    /** An assignment strategy that a member supports, with the member's input for it. */
    public record Protocol(String name, ByteString metadata) {}

    /**
     * @param instanceId empty unless the member is static
     * @param state present if the broker is the assignor. Only {@link StoreMembers} encodes it
     */
    public record Member(
            String id, String instanceId, Profile profile, ByteString assignment, Optional<MemberState> state) {
        public Member(String id, String instanceId, Profile profile, ByteString assignment) {
            this(id, instanceId, profile, assignment, Optional.empty());
        }

        /** Returns what another broker group keeps of this member. */
        public Member copyWith(Predicate<String> isKeptTopic, ByteString keptAssignment) {
            return new Member(id, "", profile.withTopics(isKeptTopic), keptAssignment);
        }
    }

    /**
     * The details of a member's latest join request.
     *
     * @param topics the subscribed topics that the user may read
     */
    public record Profile(
            String user,
            String clientName,
            String address,
            int sessionTimeoutMillis,
            int rebalanceTimeoutMillis,
            List<Protocol> protocols,
            List<String> topics) {

        private Profile withTopics(Predicate<String> isKept) {
            List<String> kept = topics.stream().filter(isKept).toList();
            return new Profile(
                    user, clientName, address, sessionTimeoutMillis, rebalanceTimeoutMillis, protocols, kept);
        }
    }

    public boolean isAssignedByBroker() {
        return assignorId.equals(BROKER_ASSIGNOR);
    }

    /** Returns a generation of the classic protocol without members. */
    public GroupGeneration emptied() {
        return new GroupGeneration(number, Phase.STABLE, protocolType, "", "", List.of());
    }

    /** Returns what another broker group keeps of this generation. */
    public GroupGeneration copyWith(List<Member> listed) {
        return new GroupGeneration(number, phase, protocolType, "", "", listed);
    }

    void writeTo(CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(number);
        out.writeUInt32NoTag(phase.code);
        writeTexts(out, List.of(protocolType, protocol, assignorId));
        out.writeUInt32NoTag(members.size());
        for (Member member : members) {
            Profile profile = member.profile;
            writeTexts(out, List.of(member.id, member.instanceId, profile.user, profile.clientName, profile.address));
            out.writeUInt32NoTag(profile.sessionTimeoutMillis);
            out.writeUInt32NoTag(profile.rebalanceTimeoutMillis);
            out.writeUInt32NoTag(profile.protocols.size());
            for (Protocol supported : profile.protocols) {
                out.writeStringNoTag(supported.name);
                out.writeBytesNoTag(supported.metadata);
            }
            out.writeUInt32NoTag(profile.topics.size());
            writeTexts(out, profile.topics);
            out.writeBytesNoTag(member.assignment);
        }
    }

    static void writeTexts(CodedOutputStream out, List<String> texts) throws IOException {
        for (String text : texts) {
            out.writeStringNoTag(text);
        }
    }

    static GroupGeneration readFrom(CodedInputStream in) throws IOException {
        return new GroupGeneration(
                in.readUInt32(),
                Phase.ofCode(in.readUInt32()),
                in.readString(),
                in.readString(),
                in.readString(),
                readList(in, () -> new Member(in.readString(), in.readString(), readProfile(in), in.readBytes())));
    }

    private static Profile readProfile(CodedInputStream in) throws IOException {
        return new Profile(
                in.readString(),
                in.readString(),
                in.readString(),
                in.readUInt32(),
                in.readUInt32(),
                readList(in, () -> new Protocol(in.readString(), in.readBytes())),
                readList(in, in::readString));
    }

    interface ElementReader<T> {
        T read() throws IOException;
    }

    static <T> List<T> readList(CodedInputStream in, ElementReader<T> reader) throws IOException {
        List<T> elements = new ArrayList<>();
        for (int left = in.readUInt32(); left > 0; left--) {
            elements.add(reader.read());
        }
        return List.copyOf(elements);
    }
}
