package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.ConsumerGroupRegistry;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares this broker group's topics for a share group, whichever broker group coordinates it. Event loop only, and its futures
 * complete there.
 */
public final class ShareHost {

    private static final Logger log = LoggerFactory.getLogger(ShareHost.class);

    // The positions in the result of a check.
    static final CommittedOffset STARTED = new CommittedOffset(0, "");
    private static final CommittedOffset ONLY_RESET = new CommittedOffset(1, "");

    private final ProgressLog progress;
    private final LeaseContext context;
    private final GroupOffsets groupOffsets;
    private final ConsumerGroupRegistry registry;

    ShareHost(ProgressLog progress, GroupOffsets groupOffsets, ConsumerGroupRegistry registry) {
        this.progress = progress;
        this.context = progress.context();
        this.groupOffsets = groupOffsets;
        this.registry = registry;
    }

    /** Executes a {@link Kind#SHARE_CHECK} or a {@link Kind#SHARE_START}. The future never fails. */
    CompletableFuture<Result> execute(Operation operation) {
        try {
            Map<TopicView, Long> topics = new LinkedHashMap<>();
            operation
                    .queues()
                    .forEach((partition, time) -> topics.put(
                            groupOffsets
                                    .access()
                                    .requireAuthorizedTopic(operation.caller(), Use.ACKNOWLEDGE, partition.topic()),
                            time.offset()));
            Optional<String> conflict = findConflict(operation, topics.keySet());
            if (conflict.isPresent()) {
                return CompletableFuture.completedFuture(Result.ofConflict(conflict.get()));
            }
            if (operation.kind() == Kind.SHARE_CHECK) {
                return CompletableFuture.completedFuture(reportPositions(operation.group(), topics.keySet()));
            }
            groupOffsets.access().authorizeValidGroup(operation.caller(), operation.group());
            return copySettings(operation)
                    .thenCompose(isCopied ->
                            isCopied ? startAll(operation.group(), topics) : CompletableFuture.completedFuture(false))
                    .thenApply(isStored -> {
                        if (!isStored) {
                            return Result.rejected(BrokerError.retryLater("the start offsets are not stored"));
                        }
                        registry.setShareGroup(operation.caller(), operation.group(), true);
                        return Result.EMPTY;
                    });
        } catch (BrokerError error) {
            return CompletableFuture.completedFuture(Result.rejected(error));
        }
    }

    private Optional<String> findConflict(Operation operation, Set<TopicView> topics) {
        for (TopicView topic : topics) {
            if (topic.isFifo()) {
                return Optional.of("share consumers cannot read FIFO topic " + topic.name()
                        + ", because they keep no order: use a KafkaConsumer, or a RocketMQ or Argosy push consumer");
            }
            switch (registry.verdict(ConsumerKind.LEASE, operation.group(), topic.name())) {
                case ADMIT -> {}
                case RETRY ->
                    throw BrokerError.retryLater("Kafka consumers may still be reading topic " + topic.name());
                case REJECT, WITHHOLD -> {
                    return Optional.of("consumer group " + operation.group() + " reads topic " + topic.name()
                            + " with consumers that commit offsets: stop them first, or use another consumer group");
                }
            }
        }
        return Optional.empty();
    }

    private Result reportPositions(String group, Set<TopicView> topics) {
        if (!context.groupTable().exists(group)) {
            return Result.rejected(new BrokerError(ErrorCode.NOT_FOUND, "there is no consumer group " + group));
        }
        Map<PartitionName, CommittedOffset> positions = new HashMap<>();
        for (TopicView topic : topics) {
            List<QueueProgress> queues = progressOf(group, topic).values().stream()
                    .filter(QueueProgress::hasPosition)
                    .toList();
            if (!queues.isEmpty()) {
                boolean isOnlyReset = queues.stream().allMatch(QueueProgress::hasOnlyResetPosition);
                positions.put(new PartitionName(topic.name(), 0), isOnlyReset ? ONLY_RESET : STARTED);
            }
        }
        return Result.of(positions, Map.of());
    }

    private Map<Integer, QueueProgress> progressOf(String group, TopicView topic) {
        return context.groupTable().copyProgress(group, topic.topicId());
    }

    private boolean hasStart(String group, TopicView topic) {
        return progressOf(group, topic).values().stream().anyMatch(QueueProgress::fixesTopicStart);
    }

    /** The periodic copy could arrive after the first attempts have been counted. */
    private CompletableFuture<Boolean> copySettings(Operation operation) {
        if (!operation.settings().isNewerThan(context.groupTable().settings(operation.group()))) {
            return CompletableFuture.completedFuture(true);
        }
        return propose(
                new ConfigureConsumerGroup(context.clock().millis(), operation.group(), operation.settings(), true));
    }

    /** Returns a future of whether the command is applied. */
    CompletableFuture<Boolean> propose(Command command) {
        var applied = new CompletableFuture<Boolean>();
        context.proposer()
                .propose(command, outcome -> progress.loop().execute(() -> applied.complete(outcome.isDone())));
        return applied;
    }

    private CompletableFuture<Boolean> startAll(String group, Map<TopicView, Long> sinceMillisByTopic) {
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (var topic : sinceMillisByTopic.entrySet()) {
            all = all.thenCombine(start(group, topic.getKey(), topic.getValue()), Boolean::logicalAnd);
        }
        return all;
    }

    /**
     * Makes a consumer group that has not read the topic start at the first messages that were stored at or after a time. A queue
     * whose offset was reset keeps it.
     *
     * @return a future of whether it has a committed position
     */
    public CompletableFuture<Boolean> start(String group, TopicView topic, long sinceMillis) {
        if (hasStart(group, topic)) {
            return CompletableFuture.completedFuture(true);
        }
        var stored = new CompletableFuture<Boolean>();
        Runnable fail = () -> stored.complete(false);
        var _ = CompletableFuture.completedFuture(topic)
                .thenComposeAsync(
                        started -> DownloadRetry.supply(() -> offsetsAt(started, sinceMillis), context.workers()),
                        context.workers())
                .whenComplete((offsets, failure) -> progress.subscriptions()
                        .executeAsLeader(
                                failure == null
                                        ? () -> store(group, topic, offsets, stored)
                                        : () -> onUnreadable(topic, failure, stored),
                                fail));
        return stored;
    }

    private static void onUnreadable(TopicView topic, Throwable failure, CompletableFuture<Boolean> stored) {
        log.warn("cannot find where a share group starts topic={} reason={}", topic.name(), failure.toString());
        stored.complete(false);
    }

    /** As in Kafka, an open transaction does not move the start, so only its later records are delivered. */
    private List<Long> offsetsAt(TopicView topic, long sinceMillis) {
        QueueMessageSource queues = context.queueMessages();
        List<Long> offsets = new ArrayList<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            long offset = sinceMillis == 0
                    ? queues.minOffset(topic.topicId(), queueId)
                    : queues.offsetAt(topic.topicId(), queueId, sinceMillis);
            offsets.add(offset);
        }
        return offsets;
    }

    /** Suspends delivery, because a request would otherwise choose another start before this one is applied. */
    private void store(String group, TopicView topic, List<Long> offsets, CompletableFuture<Boolean> stored) {
        if (hasStart(group, topic)) {
            stored.complete(true);
            return;
        }
        LeaderSubscriptions term = progress.subscriptions();
        var key = new GroupTopicKey(group, topic.topicId());
        boolean hasSuspended = term.suspend(key);
        term.ensureGroup(group);
        Map<Integer, QueueProgress> known = progressOf(group, topic);
        for (int queueId = 0; queueId < offsets.size(); queueId++) {
            long start = known.getOrDefault(queueId, new QueueProgress())
                    .resumeOffset()
                    .orElse(offsets.get(queueId));
            context.replicator()
                    .enqueueUrgently(
                            new GroupQueueKey(group, topic.topicId(), queueId), new ProgressChange.Opened(start));
        }
        progress.onCommit(outcome -> {
            if (hasSuspended) {
                term.resumeAfterCommit(key, outcome);
            }
            stored.complete(outcome.isDone());
        });
    }
}
