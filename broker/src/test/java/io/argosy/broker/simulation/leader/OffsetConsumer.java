package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.NeedModel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The only Kafka consumer of a consumer group in a {@link SpaceWorkload}. It commits the records that it has received, but never an
 * offset beyond aborted ones. After its absence, it continues at the committed offsets.
 */
final class OffsetConsumer {

    /** The consumer is stopped from one time to the other. */
    record Absence(long fromMillis, long untilMillis) {
        static final Absence NONE = new Absence(0, 0);

        boolean includes(long millis) {
            return fromMillis <= millis && millis < untilMillis;
        }
    }

    private enum Phase {
        JOINING,
        READING,
        RETURNING,
        /** The consumer group has expired. */
        ENDED
    }

    private static final class Progress {
        long position;

        /** Until then, a fetch or its commit can be in flight. */
        long busyUntilNanos;

        final NavigableSet<Long> uncommittedOffsets = new TreeSet<>();
    }

    private final SpaceWorkload workload;
    private final BrokerSimulation simulation;
    private final SplittableRandom random;
    private final String group;
    private final String topic;
    private final Absence absence;
    private final Map<Queue, Progress> progressByQueue = new LinkedHashMap<>();
    private Phase phase = Phase.JOINING;

    OffsetConsumer(SpaceWorkload workload, String group, List<Queue> queues, Absence absence) {
        this.workload = workload;
        this.simulation = workload.simulation();
        this.random = workload.random();
        this.group = group;
        this.topic = queues.get(0).topic();
        this.absence = absence;
        queues.forEach(queue -> progressByQueue.put(queue, new Progress()));
    }

    private NeedModel needs() {
        return simulation.checker().needs();
    }

    void start() {
        simulation.checker().recordEvent(group + " reads " + topic + " with " + absence);
        needs().onJoinRequested(group, topic);
        poll();
    }

    private void poll() {
        if (phase == Phase.READING && absence.includes(simulation.time().millis())) {
            phase = Phase.RETURNING;
        }
        switch (phase) {
            case JOINING -> join();
            case READING -> progressByQueue.forEach(this::fetchUnlessBusy);
            case RETURNING -> {
                if (!absence.includes(simulation.time().millis())) {
                    lookUpOffsets();
                }
            }
            case ENDED -> {
                return;
            }
        }
        simulation.time().schedule(2 * KafkaSocket.TIMEOUT_NANOS + random.nextLong(3 * VirtualTime.SECOND), this::poll);
    }

    private void join() {
        commit(progressByQueue.keySet().stream().toList(), 0, () -> {
            needs().onJoined(group);
            phase = Phase.READING;
        });
    }

    private void fetchUnlessBusy(Queue queue, Progress progress) {
        if (simulation.time().nanos() >= progress.busyUntilNanos) {
            fetchToEnd(queue, progress);
        }
    }

    private void fetchToEnd(Queue queue, Progress progress) {
        progress.busyUntilNanos = simulation.time().nanos() + 2 * KafkaSocket.TIMEOUT_NANOS;
        workload.fetch(queue, progress.position, new SpaceWorkload.FetchListener() {
            @Override
            public void onRecord(long offset) {
                progress.uncommittedOffsets.add(offset);
            }

            @Override
            public void onSkipped(long from, long to) {
                simulation.checker().losses().onSkippedByGroup(group, queue, from, to);
            }

            @Override
            public void onFetched(long nextOffset) {
                if (nextOffset > progress.position) {
                    progress.position = nextOffset;
                    fetchToEnd(queue, progress);
                } else {
                    commitReceived(queue, progress);
                }
            }

            @Override
            public void onOutOfRange() {
                end("its position " + progress.position + " in " + queue + " is out of range");
            }
        });
    }

    private void commitReceived(Queue queue, Progress progress) {
        if (progress.uncommittedOffsets.isEmpty() || phase != Phase.READING) {
            return;
        }
        List<Long> offsets = new ArrayList<>(progress.uncommittedOffsets);
        offsets.forEach(offset -> needs().onAckRequested(group, queue, offset));
        commit(List.of(queue), progress.uncommittedOffsets.last() + 1, () -> {
            for (long offset : offsets) {
                needs().onAcknowledged(group, queue, offset);
                progress.uncommittedOffsets.remove(offset);
            }
        });
    }

    private void commit(List<Queue> queues, long offset, Runnable onSuccess) {
        var committed = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(topic);
        queues.forEach(queue -> committed
                .partitions()
                .add(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                        .setPartitionIndex(queue.id())
                        .setCommittedOffset(offset)));
        var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(committed));
        workload.call(request, 8, new OffsetCommitResponseData(), response -> {
            if (response.topics().get(0).partitions().stream()
                    .allMatch(partition -> partition.errorCode() == Errors.NONE.code())) {
                onSuccess.run();
            }
        });
    }

    private void lookUpOffsets() {
        var request = new OffsetFetchRequestData().setGroupId(group);
        request.topics()
                .add(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(topic)
                        .setPartitionIndexes(
                                progressByQueue.keySet().stream().map(Queue::id).toList()));
        workload.call(request, 7, new OffsetFetchResponseData(), response -> {
            if (response.errorCode() != Errors.NONE.code()) {
                return;
            }
            for (var partition : response.topics().get(0).partitions()) {
                if (partition.errorCode() != Errors.NONE.code()) {
                    return;
                }
                if (partition.committedOffset() < 0) {
                    end("it has no offset in queue " + partition.partitionIndex());
                    return;
                }
                Objects.requireNonNull(progressByQueue.get(new Queue(topic, partition.partitionIndex()))).position =
                        partition.committedOffset();
            }
            simulation.checker().count("returning consumer groups");
            phase = Phase.READING;
        });
    }

    private void end(String reason) {
        if (phase != Phase.ENDED) {
            simulation.checker().losses().onPositionLost(group, reason);
            phase = Phase.ENDED;
        }
    }
}
