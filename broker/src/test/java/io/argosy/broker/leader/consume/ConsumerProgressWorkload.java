package io.argosy.broker.leader.consume;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.group.AckedOffsets;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;

/** Progress of a few groups, as leaders propose it and as replicas hold it. */
public final class ConsumerProgressWorkload {

    /** Of leases. */
    public static final int RANDOM_LEASE_NONCE_BOUND = 3;

    private static final int TOPIC_COUNT = 10;

    private ConsumerProgressWorkload() {}

    /** Returns a command that adds or removes filters. */
    public static ByteBuffer randomFilterCommand(long timestampMillis, SplittableRandom random) {
        List<RetainedFilter> filters = new ArrayList<>();
        for (int i = random.nextInt(3); i >= 0; i--) {
            filters.add(new RetainedFilter(
                    random.nextBoolean(), "tag" + random.nextInt(3), random.nextInt(3) == 0 ? 0 : timestampMillis));
        }
        return new StoreConsumerFilters(
                        timestampMillis, "g" + random.nextInt(3), 1 + random.nextInt(TOPIC_COUNT), filters)
                .encode();
    }

    /** Changes of any kind; without one, the command only makes a group known. */
    public static ByteBuffer randomCommand(long timestampMillis, SplittableRandom random) {
        List<QueueChange> changes = new ArrayList<>();
        for (int i = random.nextInt(8); i > 0; i--) {
            GroupQueueKey queue =
                    new GroupQueueKey("g" + random.nextInt(2), 1 + random.nextInt(TOPIC_COUNT), random.nextInt(2));
            changes.add(new QueueChange(queue, randomChange(timestampMillis, random)));
        }
        return new UpdateConsumerProgress(timestampMillis, List.of("g" + random.nextInt(3)), changes).encode();
    }

    /** Offsets rise with time, slowly enough to meet again, and soon pass the end of a stored chunk. */
    private static ProgressChange randomChange(long timestampMillis, SplittableRandom random) {
        long first = randomOffset(timestampMillis, random);
        int count = 1 + random.nextInt(32);
        return switch (random.nextInt(10)) {
            case 0 -> new ProgressChange.Opened(first);
            case 1 -> new ProgressChange.Advanced(first);
            case 2 ->
                random.nextInt(3) == 0
                        ? new ProgressChange.OffsetReset(first, timestampMillis)
                        : new ProgressChange.PullCommitted(first);
            case 3, 4, 5 -> new ProgressChange.Leased(first, count, randomLease(timestampMillis, random));
            default -> new ProgressChange.Acked(first, count);
        };
    }

    public static long randomOffset(long timestampMillis, SplittableRandom random) {
        return AckedOffsets.OFFSETS_PER_CHUNK - 100 + timestampMillis / 8 + random.nextInt(60);
    }

    private static Lease randomLease(long timestampMillis, SplittableRandom random) {
        Lease lease = new Lease(
                1 + random.nextInt(3),
                timestampMillis + random.nextInt(100),
                random.nextInt(RANDOM_LEASE_NONCE_BOUND),
                "c" + random.nextInt(3),
                random.nextInt(3),
                random.nextBoolean());
        return random.nextInt(4) == 0 ? lease.asUndelivered() : lease;
    }

    /** A group has read everything below the offset. */
    public static Command consumeUpTo(String group, int topicId, int queueId, long below) {
        GroupQueueKey queue = new GroupQueueKey(group, topicId, queueId);
        return new UpdateConsumerProgress(
                1,
                List.of(group),
                List.of(
                        new QueueChange(queue, new ProgressChange.Opened(0)),
                        new QueueChange(queue, new ProgressChange.Acked(0, (int) below))));
    }

    /** Of all that operators and the next leader see. */
    public static long hashOf(ConsumerGroupTable groupTable) {
        long hash = 0;
        for (String name : groupTable.groups()) {
            GroupView group = groupTable.group(name).orElseThrow();
            hash = hash * 31 + Objects.hash(group.groupId(), group.createdMillis(), group.clientIds());
            hash = hash * 31 + groupTable.settings(name).toString().hashCode();
            for (int topicId = 1; topicId <= TOPIC_COUNT; topicId++) {
                hash = hash * 31 + groupTable.retainedFilters(name, topicId).hashCode();
            }
            for (QueueView queue : group.queues()) {
                // Not what was deleted unread: each replica counts that since its start.
                hash = hash * 31
                        + Objects.hash(
                                queue.baseOffset(), queue.ackedCountAboveBaseOffset(), queue.inFlight(), queue.lag());
                GroupQueueKey ref = new GroupQueueKey(name, queue.topicId(), queue.queueId());
                hash = hash * 31 + groupTable.copyProgress(ref).hashCode();
            }
        }
        return hash;
    }
}
