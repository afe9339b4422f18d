package io.argosy.broker;

import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import java.util.List;

/** Stores a consumer group with a Kafka name, whose only progress is an offset reset, and a commit with an epoch, for {@link GoldenWriter}. */
record GoldenLevel21Features(GoldenWriter writer) {
    static final String GROUP = "shop/订单:reset";
    static final GroupQueueKey COMMITTED_QUEUE = new GroupQueueKey("shop.epoch", GoldenLevel19Features.TOPIC_ID, 0);
    static final CommittedOffset COMMIT = new CommittedOffset(1, "", 1);

    void writeSampleData() throws Exception {
        var reset = new UpdateConsumerProgress.QueueChange(
                new GroupQueueKey(GROUP, GoldenLevel19Features.TOPIC_ID, 0), new ProgressChange.OffsetReset(1, 1));
        var commit = new UpdateConsumerProgress.QueueChange(COMMITTED_QUEUE, COMMIT);
        writer.commit(new UpdateConsumerProgress(
                GoldenWriter.now(), List.of(GROUP, COMMITTED_QUEUE.group()), List.of(reset, commit)));
    }
}
