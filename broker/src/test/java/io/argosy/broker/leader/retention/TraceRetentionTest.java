package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TraceRetentionTest extends HistoryFixture {
    @Test
    void floodOfTracesDisplacesNothingAndIsNoLoss() {
        leader.raft.trimOnlyWholeSegments();
        int orders = createTopic("orders", 1, THREE_DAYS);
        int traces = createTopic(ResourceNames.TRACE_TOPIC, 1, FOREVER, FullLogPolicy.REFUSE);
        send(orders, 50);
        consumeUpTo(orders, 250);

        send(traces, 150);
        send(orders, 20);

        assertThat(startOffset(orders)).isZero();
        assertThat(startOffset(traces)).isPositive();
        var monitor = new UnreadDeletionMonitor(
                leader.groupTable, leader.topics, TraceSettings.DEFAULT, leader.queues::trimCount, () -> 0);
        assertThat(monitor.scan(true)).isZero();
    }

    @Test
    void sizeLimitAppliesToListedCustomTopicsOnly() {
        int custom = createTopic("custom", 2, THREE_DAYS, FullLogPolicy.REFUSE);
        store(custom, 30);
        store(createTopic("orders", 2, THREE_DAYS), 30);
        var settings = new TraceSettings(true, 20L * MESSAGE_BYTES, List.of("custom"));
        var backlogs =
                new TopicBacklogs(leader.state, Optional.empty(), group -> false, settings, leader.clock, () -> 0);

        assertThat(backlogs.measureAll())
                .flatMap(backlog ->
                        new StartOffsetPlanner(leader.queues).planExpiry(backlog, true, now(), Optional.empty()))
                .singleElement()
                .satisfies(start -> {
                    assertThat(start.topicId()).isEqualTo(custom);
                    assertThat(start.offset()).isBetween(19L, 21L);
                });
    }
}
