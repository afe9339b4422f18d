package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.broker.state.group.MemberState;
import io.argosy.broker.state.group.MemberState.Partition;
import io.argosy.broker.state.group.MemberState.Subscription;
import io.argosy.broker.state.group.MemberState.Topic;
import io.argosy.wire.name.ResourceNames;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A member of a {@link ReconcilingGroup}, with its deadlines. */
final class ReconcilingSession implements KafkaGroup.Session {

    private static final int SESSION_HEAP_BYTES = 2048;

    /** The sets of partitions take this many times their stored size, in the coordinator and in the replicated state. */
    private static final int HEAP_BYTES_PER_DATA_BYTE = 16;

    private static final int TOPIC_BYTES = 48;
    private static final int PARTITION_BYTES = 20;

    Member member;

    /** The {@link #dataBytesOf} the member. */
    long dataBytes;

    long expiryNanos;

    /** Valid while the member has partitions to revoke. */
    long revocationDeadlineNanos;

    /** Whether the consumer has reported exactly its assigned partitions. Until then, every response repeats them. */
    boolean confirmed;

    /** Whether the consumer has reported a partition during this session. */
    boolean hasStarted;

    /** Whether no target reflects the member's subscription yet. */
    boolean awaitsTarget;

    EventLoop.Timer timer = () -> {};

    ReconcilingSession(Member member) {
        this.member = member;
    }

    @Override
    public String id() {
        return member.id();
    }

    @Override
    public Member toMember() {
        return member;
    }

    MemberState state() {
        return member.state().orElseThrow();
    }

    long deadlineNanos() {
        return state().revoking().isEmpty() || expiryNanos - revocationDeadlineNanos < 0
                ? expiryNanos
                : revocationDeadlineNanos;
    }

    /** Returns a member whose topics and assignment, which the classic protocol has as well, follow from the state. */
    static Member memberOf(String id, String instanceId, Profile client, MemberState state) {
        var owned = Partition.byTopic(state.owned().keySet());
        Set<String> topics = new TreeSet<>(state.subscription().topics());
        topics.removeIf(topic -> ResourceNames.topicNameError(topic).isPresent());
        owned.keySet().forEach(topic -> topics.add(topic.name()));
        state.target().forEach(partition -> topics.add(partition.topic().name()));
        Profile profile = new Profile(
                client.user(),
                client.clientName(),
                client.address(),
                client.sessionTimeoutMillis(),
                client.rebalanceTimeoutMillis(),
                List.of(),
                List.copyOf(topics));
        return new Member(id, instanceId, profile, ConsumerEncoding.encodeAssignment(owned), Optional.of(state));
    }

    Member withState(MemberState next) {
        return memberOf(member.id(), member.instanceId(), member.profile(), next);
    }

    /** Returns about the largest stored size of the member on its way to its target. */
    static long dataBytesOf(Member member) {
        MemberState state = member.state().orElseThrow();
        Subscription subscription = state.subscription();
        long bytes = Stream.concat(
                        Stream.of(
                                member.id(),
                                member.instanceId(),
                                member.profile().clientName(),
                                subscription.pattern(),
                                subscription.rack()),
                        subscription.topics().stream())
                .mapToLong(text -> Long.BYTES + text.getBytes(StandardCharsets.UTF_8).length)
                .sum();
        Set<Partition> partitions = new HashSet<>(state.target());
        partitions.addAll(state.owned().keySet());
        for (Topic topic : partitions.stream().map(Partition::topic).collect(Collectors.toSet())) {
            bytes += TOPIC_BYTES + 4L * topic.name().length();
        }
        return bytes + (long) PARTITION_BYTES * partitions.size();
    }

    static long heapBytesOf(long dataBytes) {
        return SESSION_HEAP_BYTES + HEAP_BYTES_PER_DATA_BYTE * dataBytes;
    }
}
