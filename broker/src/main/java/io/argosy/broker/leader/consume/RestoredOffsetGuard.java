package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.restore.RestorePoints;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Keeps remoting consumers from using an offset that a restore, a forced recovery or a replacement has undone. Their requests
 * do not tell when they learned an offset. For a day afterwards, a consumer must therefore begin at an offset that is known to be
 * valid: one that it has looked up, or one that exceeds neither the restored end of the queue nor its consumer group's
 * committed offset. See docs/adr/0080. Thread-safe.
 *
 * <p>Each consumer has a replicated number per queue. It is 0 for an unknown consumer. It is the negated offset of a consumer
 * that was told to go back. Once the consumer reads from a valid offset, it is the lowest offset that cannot be an undone one.
 */
final class RestoredOffsetGuard {

    static final Duration PERIOD = Duration.ofHours(24);

    private static final int REPORTED_OFFSETS_MAX = 50_000;
    private static final long ALL_OFFSETS_VALID = 1;

    private final RestorePoints points;
    private final QueueIndex queues;
    private final ConsumerGroupTable groupTable;
    private final ConsumerMetadataReplicator records;
    private final InstantSource clock;
    /** The offset that this leader has last reported to each client for a queue. */
    private final PerUserLruCache<Long> reportedOffsets = new PerUserLruCache<>(REPORTED_OFFSETS_MAX);

    RestoredOffsetGuard(ReplicatedState state, ConsumerMetadataReplicator records, InstantSource clock) {
        this.points = state.restores().points();
        this.queues = state.queues();
        this.groupTable = state.consumerGroups();
        this.records = records;
        this.clock = clock;
    }

    /** Returns the offset to which the consumer must go back; empty if it may pull. May block on the state store. */
    OptionalLong admitPull(Caller caller, GroupQueueKey queue, long offset) {
        OptionalLong restoreIndex = recentRestoreIndex();
        if (restoreIndex.isEmpty()) {
            return OptionalLong.empty();
        }
        PerUserLruCache.Key key = consumerKey(caller, queue);
        long known = records.get(key.digest());
        if (known > 0) {
            return OptionalLong.empty();
        }
        long restoredEnd = queues.firstOffsetFromLogIndex(queue.topicId(), queue.queueId(), restoreIndex.getAsLong());
        long valid = Math.max(restoredEnd, committedOffset(queue));
        if (offset <= valid || wasReported(caller, queue, offset)) {
            records.put(key.user(), key.digest(), Math.max(ALL_OFFSETS_VALID, -known + 1));
            return OptionalLong.empty();
        }
        records.put(key.user(), key.digest(), Math.min(known, -offset));
        onOffsetReported(caller, queue.topicId(), queue.queueId(), valid);
        return OptionalLong.of(valid);
    }

    /** Rejects an offset that may be undone. A LitePullConsumer commits its old offset even after its pulls have gone back. */
    void admitCommit(Caller caller, GroupQueueKey queue, long offset) {
        if (recentRestoreIndex().isEmpty()) {
            return;
        }
        long known = records.get(consumerKey(caller, queue).digest());
        if ((known <= 0 || offset < known) && offset > committedOffset(queue) && !wasReported(caller, queue, offset)) {
            throw new BrokerError(ErrorCode.PRECONDITION_FAILED, errorText(offset) + "; restart the consumer");
        }
    }

    /** Records a lookup of the committed offset. Only a pull shows that the consumer has discarded an undone offset. */
    void onResumed(Caller caller, GroupQueueKey queue) {
        if (recentRestoreIndex().isPresent()) {
            PerUserLruCache.Key key = consumerKey(caller, queue);
            records.put(key.user(), key.digest(), records.get(key.digest()) > 0 ? ALL_OFFSETS_VALID : 0);
        }
    }

    void onOffsetReported(Caller caller, int topicId, int queueId, long offset) {
        if (recentRestoreIndex().isPresent()) {
            reportedOffsets.put(clientKey(caller, topicId, queueId), offset);
        }
    }

    static String errorText(long offset) {
        return "the broker group was restored, recovered or replaced, and offset " + offset
                + " may be from before that";
    }

    private OptionalLong recentRestoreIndex() {
        return points.firstIndexAfter(clock.millis() - PERIOD.toMillis());
    }

    private long committedOffset(GroupQueueKey queue) {
        return groupTable
                .copyProgress(queue)
                .map(progress -> progress.resumeOffset().orElse(0))
                .orElse(0L);
    }

    private boolean wasReported(Caller caller, GroupQueueKey queue, long offset) {
        return reportedOffsets
                .get(clientKey(caller, queue.topicId(), queue.queueId()))
                .equals(Optional.of(offset));
    }

    private PerUserLruCache.Key consumerKey(Caller caller, GroupQueueKey queue) {
        return key(caller, caller.clientId() + '\n' + queue.group(), queue.topicId(), queue.queueId());
    }

    /** A remoting client's ID ends with "@" and the consumer group, which a lookup does not name. */
    private PerUserLruCache.Key clientKey(Caller caller, int topicId, int queueId) {
        String id = caller.clientId();
        int groupAt = id.lastIndexOf('@');
        return key(caller, groupAt < 0 ? id : id.substring(0, groupAt), topicId, queueId);
    }

    private PerUserLruCache.Key key(Caller caller, String name, int topicId, int queueId) {
        String user = caller.identity().user();
        return PerUserLruCache.keyOfUser(
                user, user, name, "restored " + points.epoch() + '/' + topicId + '/' + queueId);
    }
}
