package io.argosy.broker.protocol.kafka;

/**
 * Tells the offset lookups of consumers, which pin their topics, from those of monitoring tools, which name every topic and
 * must change nothing (ADR 126).
 */
final class ConsumerLookups {
    /** The state of one connection. */
    private static final class Membership {
        volatile boolean hasJoined;
    }

    private ConsumerLookups() {}

    /** A classic member looks up its offsets on the connection on which it got its assignment. */
    static <R> KafkaHandler<SyncGroup.Request, R> recordingMembers(KafkaHandler<SyncGroup.Request, R> next) {
        return (request, call) -> {
            membershipOf(call).hasJoined = true;
            next.handle(request, call);
        };
    }

    /** Consumers without a membership ask for stable offsets, which admin clients by default do not. */
    static boolean isFromConsumer(OffsetFetch.Request request, KafkaCall<?> call) {
        return request.requireStable()
                || request.groups().stream().anyMatch(ConsumerLookups::namesMember)
                || membershipOf(call).hasJoined;
    }

    /** Admin clients send no leader epoch. */
    static boolean isFromConsumer(ListOffsets.RequestTopic topic) {
        return topic.partitions().stream().anyMatch(partition -> partition.currentLeaderEpoch() > 0);
    }

    private static boolean namesMember(OffsetFetch.RequestGroup group) {
        String memberId = group.memberId();
        return memberId != null && !memberId.isEmpty();
    }

    private static Membership membershipOf(KafkaCall<?> call) {
        return call.connectionState(Membership.class, Membership::new);
    }
}
