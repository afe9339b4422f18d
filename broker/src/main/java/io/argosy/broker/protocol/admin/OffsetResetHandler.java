package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SeekGroupResponse;
import io.argosy.proto.v1.SoughtQueue;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the admin request that resets a consumer group's offsets or skips messages. */
record OffsetResetHandler(AdminDependencies dependencies, InstantSource clock) {

    /** RocketMQ's tools send their own clock's time for "now". */
    private static final Duration REQUEST_DELAY_MAX = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger(OffsetResetHandler.class);

    void seek(SeekGroupRequest request, AdminCall<SeekGroupResponse> call) {
        // The consumer group may have just started consuming, so wait until its offset writes in flight are applied.
        dependencies
                .consumeService()
                .admin()
                .runAfterProgressApplied(() -> call.runWithDownloads(() -> seekAfterProgressApplied(request, call)));
    }

    private void seekAfterProgressApplied(SeekGroupRequest request, AdminCall<SeekGroupResponse> call) {
        Optional<TopicView> topic = dependencies.topics().topic(request.getTopic());
        Optional<AdminStatus> problem = validateRequest(request, topic);
        if (problem.isPresent() || topic.isEmpty()) {
            problem.ifPresent(call::end);
            return;
        }
        SeekGroupResponse.Builder response = SeekGroupResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setConsumersUnknown(
                        dependencies.leader().noEffectExplainer().areConsumersUnknown(request.getGroup(), topic.get()));
        Map<Integer, Long> offsets = new HashMap<>();
        Map<Integer, Long> retryEndOffsets = new HashMap<>();
        Map<Integer, QueueView> progress = progressByQueueId(request.getGroup(), topic.get());
        for (int queueId = 0; queueId < topic.get().queueCount(); queueId++) {
            if (!request.hasQueueId() || request.getQueueId() == queueId) {
                var queue = new GroupQueueKey(request.getGroup(), topic.get().topicId(), queueId);
                long target = targetOffset(request, queue);
                SoughtQueue sought =
                        queueResetResult(request, queue, target, Optional.ofNullable(progress.get(queueId)));
                retryEndOffsets.put(queueId, retryEndOffset(request, queue, target, sought.getFromOffset()));
                response.addQueues(sought);
                if (!request.getAheadOnly() || sought.getToOffset() > sought.getFromOffset()) {
                    offsets.put(queueId, sought.getToOffset());
                } else if (hasOtherPositionBefore(queue, target)) {
                    offsets.put(queueId, target);
                }
            }
        }
        var admission = new RefuseBacklogAdmission(dependencies, call.caller());
        if (call.rejectIfPreconditionFails(admission.checkOffsetReset(topic.get(), request.getGroup(), offsets))) {
            return;
        }
        var retries = new SkippedRetries(request.getGroup(), topic.get(), retryEndOffsets);
        if (request.getDryRun() || offsets.isEmpty()) {
            skipRetriesAndRespond(retries, request.getDryRun(), response, call);
            return;
        }
        log.info("consumer group offsets reset group={} topic={} offsets={}", request.getGroup(), topic, offsets);
        ResetMode mode = request.getAheadOnly() ? ResetMode.SKIP : ResetMode.SEEK;
        dependencies.leader().seek(request.getGroup(), topic.get().topicId(), mode, offsets, outcome -> {
            if (outcome.isDone()) {
                skipRetriesAndRespond(retries, false, response, call);
            } else {
                call.end(AdminResponses.statusOfGroupChange(outcome, "argosy group describe"));
            }
        });
    }

    /** Leasing and pull consumers each have a position, and the lag shows only one of them. */
    private boolean hasOtherPositionBefore(GroupQueueKey queue, long target) {
        return dependencies
                .state()
                .consumerGroups()
                .copyProgress(queue)
                .filter(progress -> progress.hasPositionBefore(target))
                .isPresent();
    }

    /** Returns the offset below which the retries of a queue's messages are skipped; 0 unless the reset is a forward one. */
    private long retryEndOffset(SeekGroupRequest request, GroupQueueKey queue, long target, long from) {
        boolean isForward = switch (request.getToCase()) {
            // RocketMQ's tools commit an explicit offset before they request the reset, even an earlier one.
            case OFFSET -> target > from;
            // A time before the oldest retained message says nothing about the deleted ones.
            case TIME_MILLIS ->
                (request.getAheadOnly() || target > from || (target == from && isNow(request.getTimeMillis())))
                        && target > dependencies.state().consumerGroups().earliestResetOffset(queue);
            case EARLIEST, TO_NOT_SET -> !request.getEarliest();
        };
        if (!isForward) {
            return 0;
        }
        return target >= dependencies.state().queues().stableOffset(queue.topicId(), queue.queueId())
                        || !(request.hasOffset() || request.hasTimeMillis())
                ? SkippedRetries.ALL
                : target;
    }

    /** A reset to an earlier time leaves an idle queue at its offset too, but is a backward reset of the topic. */
    private boolean isNow(long timeMillis) {
        return timeMillis >= clock.millis() - REQUEST_DELAY_MAX.toMillis();
    }

    private void skipRetriesAndRespond(
            SkippedRetries retries,
            boolean isDryRun,
            SeekGroupResponse.Builder response,
            AdminCall<SeekGroupResponse> call) {
        Optional<TopicView> retryTopic = dependencies
                .topics()
                .topic(ResourceNames.RETRY_PREFIX + retries.group())
                .filter(found -> found.topicId() != retries.topic().topicId());
        if (retryTopic.isEmpty() || retries.endOffsets().values().stream().allMatch(end -> end == 0)) {
            call.respond(response.build());
            return;
        }
        LongConsumer respond =
                count -> call.respond(response.setSkippedRetries(count).build());
        new RetrySkipper(dependencies, call, retries, retryTopic.get(), isDryRun, clock, respond).start();
    }

    private Optional<AdminStatus> validateRequest(SeekGroupRequest request, Optional<TopicView> topic) {
        Optional<String> name = ResourceNames.kafkaGroupNameError(request.getGroup());
        if (name.isPresent()) {
            return Optional.of(AdminResponses.invalid(name.get()));
        }
        // A dry run is allowed while consumers are running, so that the operator can plan the reset.
        Optional<String> ignored = topic.filter(any -> !request.getDryRun())
                .flatMap(found -> dependencies
                        .leader()
                        .noEffectExplainer()
                        .explainIneffectiveOffsetReset(request.getGroup(), found));
        if (ignored.isPresent()) {
            return Optional.of(AdminResponses.failedPrecondition(ignored.get()));
        }
        // A broker group can have retries of a consumer group that has stored no offset there.
        boolean isOwnRetryTopic =
                topic.isPresent() && request.getTopic().equals(ResourceNames.RETRY_PREFIX + request.getGroup());
        if (!isOwnRetryTopic
                && dependencies
                        .state()
                        .consumerGroups()
                        .group(request.getGroup())
                        .isEmpty()) {
            return Optional.of(AdminResponses.notFound("there is no consumer group " + request.getGroup()
                    + "; list the consumer groups with 'argosy group list', or create it with 'argosy group create'"));
        }
        if (topic.isEmpty()) {
            return Optional.of(TopicHandler.noSuchTopic(request.getTopic()));
        }
        int queues = topic.get().queueCount();
        return request.hasQueueId() && (request.getQueueId() < 0 || request.getQueueId() >= queues)
                ? Optional.of(AdminResponses.invalid(
                        "there is no such queue: topic " + request.getTopic() + " has queues 0 to " + (queues - 1)))
                : Optional.empty();
    }

    private Map<Integer, QueueView> progressByQueueId(String group, TopicView topic) {
        Map<Integer, QueueView> queues = new HashMap<>();
        dependencies.state().consumerGroups().group(group).map(GroupView::queues).orElse(List.of()).stream()
                .filter(queue -> queue.topicId() == topic.topicId())
                .forEach(queue -> queues.put(queue.queueId(), queue));
        return queues;
    }

    /** Returns the offset that the request selects, within the bounds of the queue. Only an explicit offset passes an open transaction. */
    private long targetOffset(SeekGroupRequest request, GroupQueueKey queue) {
        long min = dependencies.state().consumerGroups().earliestResetOffset(queue);
        long max = request.hasOffset()
                ? dependencies.state().queues().maxOffset(queue.topicId(), queue.queueId())
                : dependencies.state().queues().stableOffset(queue.topicId(), queue.queueId());
        long wanted = switch (request.getToCase()) {
            case TIME_MILLIS ->
                dependencies.state().queues().offsetAt(queue.topicId(), queue.queueId(), request.getTimeMillis());
            case OFFSET -> request.getOffset();
            case EARLIEST, TO_NOT_SET -> request.getEarliest() ? min : max;
        };
        return Math.max(min, Math.min(max, wanted));
    }

    private SoughtQueue queueResetResult(
            SeekGroupRequest request, GroupQueueKey queue, long target, Optional<QueueView> progress) {
        long min = dependencies.state().consumerGroups().earliestResetOffset(queue);
        long stable = dependencies.state().queues().stableOffset(queue.topicId(), queue.queueId());
        long max = target > stable ? dependencies.state().queues().maxOffset(queue.topicId(), queue.queueId()) : stable;
        long from = Math.max(min, progress.map(QueueView::baseOffset).orElse(min));
        long to = request.getAheadOnly() ? Math.max(from, target) : target;
        // A consumer group has no unread messages if it has never read the topic and is configured to start at the
        // latest offset.
        boolean atEnd = progress.isEmpty()
                && dependencies
                        .state()
                        .consumerGroups()
                        .settings(request.getGroup())
                        .startsAtTheEnd();
        long unread = atEnd ? 0 : progress.map(QueueView::unreadCount).orElse(max - min);
        long unreadAfter = max - to - countKeptAcknowledgements(queue, to);
        return SoughtQueue.newBuilder()
                .setQueueId(queue.queueId())
                .setFromOffset(from)
                .setToOffset(to)
                .setAgain(request.getAheadOnly() ? 0 : Math.max(0, unreadAfter - unread))
                .setSkipped(to > from ? Math.max(0, unread - unreadAfter) : 0)
                .build();
    }

    private long countKeptAcknowledgements(GroupQueueKey queue, long offset) {
        ConsumerGroupTable groups = dependencies.state().consumerGroups();
        long end = groups.keptEndOffsetOfReset(queue, offset);
        if (end == 0) {
            return 0;
        }
        return groups.copyProgress(queue)
                .map(progress -> end - offset - progress.countUnacked(offset, end))
                .orElse(0L);
    }
}
