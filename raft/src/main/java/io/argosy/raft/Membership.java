package io.argosy.raft;

import io.argosy.raft.RaftConfig.FlushMode;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * The members of a Raft group, sorted by ID. This is the payload of an {@link EntryType#CONFIG} entry. Entry 1 of every
 * log is the initial membership.
 *
 * @param voters the members that count toward a quorum
 * @param learners the members that receive all entries but do not vote (Raft dissertation, 4.2.1)
 * @param retiredIds the IDs of removed replicas, which are never reused (R37)
 * @param flush the flush mode of all replicas, which defines when an entry counts as durable (D3)
 */
public record Membership(
        UUID groupUuid,
        List<RaftMember> voters,
        List<RaftMember> learners,
        List<ReplicaId> retiredIds,
        FlushMode flush) {

    /** The maximum size of an encoded membership, which must fit into the header of a log segment file. */
    public static final int ENCODED_BYTES_MAX = 3_584;

    private static final byte VERSION = 2;
    /**
     * The encoding version that marks a Raft group with asynchronous flush (entries are acknowledged before fsync). The
     * layout is the same as in version 2.
     */
    private static final byte VERSION_WITH_ASYNC_FLUSH = 3;

    private static final int RETIRED_ID_BYTES = (ReplicaId.MAX + 1) / 8;
    private static final int ENCODED_FIXED_FIELDS_BYTES = 1 + 16 + RETIRED_ID_BYTES + 2 + 2;
    private static final int MEMBER_BYTES = 2 + 16 + 1 + 2 + 2;

    public Membership {
        voters = voters.stream().sorted(Comparator.comparing(RaftMember::id)).toList();
        learners =
                learners.stream().sorted(Comparator.comparing(RaftMember::id)).toList();
        retiredIds = retiredIds.stream().sorted().distinct().toList();
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("a group needs at least one voter");
        }
        Set<ReplicaId> ids = new HashSet<>(retiredIds);
        int sizeBytes = ENCODED_FIXED_FIELDS_BYTES;
        for (List<RaftMember> members : List.of(voters, learners)) {
            for (RaftMember member : members) {
                if (!ids.add(member.id())) {
                    throw new IllegalArgumentException("replica id " + member.id() + " twice in voters " + voters
                            + ", learners " + learners + ", retired " + retiredIds);
                }
                sizeBytes +=
                        MEMBER_BYTES + utf8(member.peerAddress()).length + utf8(member.applicationMetadata()).length;
            }
        }
        if (sizeBytes > ENCODED_BYTES_MAX) {
            throw new IllegalArgumentException("a membership of " + (voters.size() + learners.size())
                    + " replicas takes " + sizeBytes + " bytes, at most " + ENCODED_BYTES_MAX + " are allowed");
        }
    }

    /** Creates the initial membership of a new Raft group. */
    public Membership(UUID groupUuid, List<RaftMember> voters) {
        this(groupUuid, voters, List.of(), List.of());
    }

    /** Creates a membership whose replicas fsync entries before acknowledging them. */
    public Membership(UUID groupUuid, List<RaftMember> voters, List<RaftMember> learners, List<ReplicaId> retired) {
        this(groupUuid, voters, learners, retired, FlushMode.FSYNC);
    }

    public Membership withFlushMode(FlushMode newFlush) {
        return new Membership(groupUuid, voters, learners, retiredIds, newFlush);
    }

    public boolean usesAsyncFlush() {
        return flush == FlushMode.ASYNC;
    }

    public int majority() {
        return voters.size() / 2 + 1;
    }

    public Optional<RaftMember> voter(ReplicaId id) {
        return find(voters, id);
    }

    public Optional<RaftMember> learner(ReplicaId id) {
        return find(learners, id);
    }

    /** Returns the voter or learner with this ID. */
    public Optional<RaftMember> member(ReplicaId id) {
        return voter(id).or(() -> learner(id));
    }

    /** Returns all voters and learners, sorted by ID. */
    public List<RaftMember> members() {
        List<RaftMember> members = new ArrayList<>(voters);
        members.addAll(learners);
        members.sort(Comparator.comparing(RaftMember::id));
        return members;
    }

    /** Returns whether this replica ID belongs to a member with another store UUID (another data directory). */
    public boolean isMemberWithDifferentStoreUuid(ReplicaId id, UUID storeUuid) {
        return member(id).filter(m -> !m.hasStoreUuid(storeUuid)).isPresent();
    }

    public boolean isRetired(ReplicaId id) {
        return retiredIds.contains(id);
    }

    public Membership withLearner(RaftMember learner) {
        List<RaftMember> more = new ArrayList<>(learners);
        more.add(learner);
        return new Membership(groupUuid, voters, more, retiredIds, flush);
    }

    public Membership withLearnerPromoted(ReplicaId id) {
        List<RaftMember> more = new ArrayList<>(voters);
        more.add(learner(id).orElseThrow());
        return new Membership(groupUuid, more, withoutMember(learners, id), retiredIds, flush);
    }

    /** Returns a copy without the voter or learner. Its ID is recorded as retired, so that it is never reused. */
    public Membership withoutMember(ReplicaId id) {
        List<ReplicaId> more = new ArrayList<>(retiredIds);
        more.add(id);
        return new Membership(groupUuid, withoutMember(voters, id), withoutMember(learners, id), more, flush);
    }

    public Membership withPriority(ReplicaId id, int priority) {
        UnaryOperator<RaftMember> change = m -> m.id().equals(id) ? m.withPriority(priority) : m;
        List<RaftMember> newVoters = voters.stream().map(change).toList();
        List<RaftMember> newLearners = learners.stream().map(change).toList();
        return new Membership(groupUuid, newVoters, newLearners, retiredIds, flush);
    }

    private static Optional<RaftMember> find(List<RaftMember> members, ReplicaId id) {
        return members.stream().filter(m -> m.id().equals(id)).findFirst();
    }

    private static List<RaftMember> withoutMember(List<RaftMember> members, ReplicaId id) {
        return members.stream().filter(m -> !m.id().equals(id)).toList();
    }

    /**
     * Encodes the membership in this big-endian layout:
     * <ul>
     *   <li>version (u8): 2, or 3 if the group flushes asynchronously
     *   <li>group UUID (16 bytes)
     *   <li>IDs of removed replicas (1024 bits, where bit i of byte j stands for ID 8j + i)
     *   <li>voter count (u16) and learner count (u16)
     *   <li>for each voter, then each learner: ID (u16), store UUID (16 bytes), priority (u8), peer address and
     *       services (each a u16 length followed by UTF-8)
     * </ul>
     */
    public ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(ENCODED_BYTES_MAX);
        out.put(usesAsyncFlush() ? VERSION_WITH_ASYNC_FLUSH : VERSION)
                .putLong(groupUuid.getMostSignificantBits())
                .putLong(groupUuid.getLeastSignificantBits());
        BitSet bits = new BitSet();
        retiredIds.forEach(id -> bits.set(id.value()));
        out.put(bits.toByteArray()).position(1 + 16 + RETIRED_ID_BYTES);
        out.putShort((short) voters.size()).putShort((short) learners.size());
        voters.forEach(member -> encode(member, out));
        learners.forEach(member -> encode(member, out));
        return ByteBuffer.allocate(out.position()).put(out.flip()).flip().asReadOnlyBuffer();
    }

    private static void encode(RaftMember member, ByteBuffer out) {
        byte[] peerAddress = utf8(member.peerAddress());
        byte[] services = utf8(member.applicationMetadata());
        out.putShort((short) member.id().value())
                .putLong(member.storeUuid().getMostSignificantBits())
                .putLong(member.storeUuid().getLeastSignificantBits())
                .put((byte) member.priority())
                .putShort((short) peerAddress.length)
                .put(peerAddress)
                .putShort((short) services.length)
                .put(services);
    }

    /**
     * Decodes the result of {@link #encode}.
     *
     * @throws IllegalArgumentException if the bytes are not an encoded membership
     */
    public static Membership decode(ByteBuffer source) {
        ByteBuffer in = source.duplicate();
        byte version = in.remaining() < ENCODED_FIXED_FIELDS_BYTES ? 0 : in.get();
        if (version != VERSION && version != VERSION_WITH_ASYNC_FLUSH) {
            throw new IllegalArgumentException("not a membership: " + source);
        }
        try {
            UUID group = new UUID(in.getLong(), in.getLong());
            byte[] bits = new byte[RETIRED_ID_BYTES];
            in.get(bits);
            List<ReplicaId> retired =
                    BitSet.valueOf(bits).stream().mapToObj(ReplicaId::new).toList();
            int voterCount = in.getShort();
            int learnerCount = in.getShort();
            List<RaftMember> voters = decodeMembers(in, voterCount);
            List<RaftMember> learners = decodeMembers(in, learnerCount);
            if (in.hasRemaining()) {
                throw new IllegalArgumentException(in.remaining() + " bytes after a membership");
            }
            FlushMode flush = version == VERSION_WITH_ASYNC_FLUSH ? FlushMode.ASYNC : FlushMode.FSYNC;
            return new Membership(group, voters, learners, retired, flush);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("truncated membership record: " + source, e);
        }
    }

    private static List<RaftMember> decodeMembers(ByteBuffer in, int count) {
        List<RaftMember> members = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ReplicaId id = new ReplicaId(in.getShort());
            UUID store = new UUID(in.getLong(), in.getLong());
            int priority = in.get() & 0xff;
            members.add(new RaftMember(id, store, decodeText(in), decodeText(in), priority));
        }
        return members;
    }

    private static String decodeText(ByteBuffer in) {
        byte[] text = new byte[in.getShort() & 0xffff];
        in.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
