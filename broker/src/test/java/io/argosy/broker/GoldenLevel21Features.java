package io.argosy.broker;

import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import java.util.List;

/** Stores a consumer group with a Kafka name, whose only progress is an offset reset, for {@link GoldenWriter}. */
record GoldenLevel21Features(GoldenWriter writer) {
    static final String GROUP = "shop/订单:reset";

    void writeSampleData() throws Exception {
        var reset = new UpdateConsumerProgress.QueueChange(
                new GroupQueueKey(GROUP, GoldenLevel19Features.TOPIC_ID, 0), new ProgressChange.OffsetReset(1, 1));
        writer.commit(new UpdateConsumerProgress(GoldenWriter.now(), List.of(GROUP), List.of(reset)));
    }
}
