package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.PlanTruncationRequest;
import io.argosy.proto.v1.PlanTruncationResponse;
import io.argosy.proto.v1.TruncateTopicRequest;
import io.argosy.proto.v1.TruncateTopicRequest.QueueStart;
import io.argosy.proto.v1.TruncateTopicResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** Handles the admin requests that plan and make the deletion of a topic's oldest messages. Runs on the leader. */
record TruncationHandler(AdminDependencies dependencies, InstantSource clock) {

    private static final Duration CLOCK_SKEW_MAX = Duration.ofMinutes(1);

    /** The offsets of one queue from {@code from} up to, but not including, {@code to}. */
    private record DeletedRange(int queueId, long from, long to) {}

    void plan(PlanTruncationRequest request, AdminCall<PlanTruncationResponse> call) {
        Optional<TopicView> found = dependencies.topics().topic(request.getName());
        if (found.isEmpty()) {
            call.end(TopicHandler.noSuchTopic(request.getName()));
            return;
        }
        TopicView topic = found.get();
        int topicId = topic.topicId();
        List<Integer> queueIds = request.hasQueueId()
                ? List.of(request.getQueueId())
                : IntStream.range(0, topic.queueCount()).boxed().toList();
        if (queueIds.stream().anyMatch(queueId -> call.rejectIfInvalid(problem(topic, queueId, request.getOffset())))
                || call.rejectIfInvalid(Optional.of("the time is in the future; omit it to delete all messages")
                        .filter(any -> request.getTimeMillis() > clock.millis() + CLOCK_SKEW_MAX.toMillis()))) {
            return;
        }
        List<DeletedRange> ranges = queueIds.stream()
                .map(queueId -> new DeletedRange(
                        queueId,
                        queues().minOffset(topicId, queueId),
                        switch (request.getBeforeCase()) {
                            case OFFSET -> request.getOffset();
                            case TIME_MILLIS -> queues().offsetAt(topicId, queueId, request.getTimeMillis());
                            case BEFORE_NOT_SET -> queues().maxOffset(topicId, queueId);
                        }))
                .filter(range -> range.from < range.to)
                .toList();
        var plan = PlanTruncationResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setHasGaps(!ranges.isEmpty() && queues().retainsGaps(topic));
        var truncation = TruncateTopicRequest.newBuilder().setName(topic.name()).setTopicId(topicId);
        for (DeletedRange range : ranges) {
            truncation.addQueues(
                    QueueStart.newBuilder().setQueueId(range.queueId).setOffset(range.to));
            long newestMillis = queues().storeTimeMillisAt(topicId, range.queueId, range.to - 1)
                    .orElse(0);
            long bytes = storedBytes(topicId, range);
            plan.setMessages(plan.getMessages() + range.to - range.from)
                    .setBytes(plan.getBytes() + Math.max(0, bytes))
                    .setNewestMillis(Math.max(plan.getNewestMillis(), newestMillis));
        }
        Map<String, Long> unreadByGroup = new HashMap<>();
        for (var reader : dependencies.state().consumerGroups().subscribers(topicId)) {
            long unread = countUnread(reader.group(), topicId, ranges);
            if (unread > 0) {
                unreadByGroup.merge(call.caller().canSeeGroup(reader.group()) ? reader.group() : "", unread, Math::max);
            }
        }
        call.respond(plan.setTruncation(truncation)
                .putAllUnreadByGroup(unreadByGroup)
                .build());
    }

    /** The size in the log of moved messages would include their gaps, so the size in the history files replaces it. */
    private long storedBytes(int topicId, DeletedRange range) {
        long bytes = 0;
        long firstInLog = range.from;
        if (queues().hasGaps(topicId)) {
            for (HistoryTable.Located located : queues().history().extentsFrom(topicId, range.queueId, range.from)) {
                HistoryExtent extent = located.extent();
                bytes += extent.fileBytesBetween(range.from, range.to);
                firstInLog = Math.max(firstInLog, extent.endOffset());
            }
        }
        return firstInLog >= range.to
                ? bytes
                : bytes
                        + bytesBefore(topicId, range.queueId, range.to)
                        - bytesBefore(topicId, range.queueId, firstInLog);
    }

    private long bytesBefore(int topicId, int queueId, long offset) {
        long endBytes = queues().cumulativeQueueBytes(topicId, queueId);
        return queues().firstMessageAtOrAfter(topicId, queueId, offset)
                .map(MessagePosition::queueBytesBefore)
                .orElse(endBytes);
    }

    /** The count is too high if a range ends among messages that were acknowledged out of order. */
    private long countUnread(String group, int topicId, List<DeletedRange> ranges) {
        Map<Integer, QueueView> progress = new HashMap<>();
        dependencies.state().consumerGroups().group(group).map(GroupView::queues).orElse(List.of()).stream()
                .filter(queue -> queue.topicId() == topicId)
                .forEach(queue -> progress.put(queue.queueId(), queue));
        long unread = 0;
        for (DeletedRange range : ranges) {
            QueueView queue = progress.get(range.queueId);
            unread += queue == null
                    ? range.to - range.from
                    : Math.min(queue.unreadCount(), Math.max(0, range.to - Math.max(range.from, queue.baseOffset())));
        }
        return unread;
    }

    void truncate(TruncateTopicRequest request, AdminCall<TruncateTopicResponse> call) {
        Optional<TopicView> found =
                dependencies.topics().topic(request.getName()).filter(topic -> topic.topicId() == request.getTopicId());
        if (found.isEmpty()) {
            call.end(TopicHandler.noSuchTopic(request.getName() + " with this ID"));
            return;
        }
        TopicView topic = found.get();
        Map<Integer, Long> raised = new HashMap<>();
        for (QueueStart start : request.getQueuesList()) {
            if (call.rejectIfInvalid(problem(topic, start.getQueueId(), start.getOffset()))) {
                return;
            }
            if (start.getOffset() > queues().minOffset(topic.topicId(), start.getQueueId())) {
                raised.put(start.getQueueId(), start.getOffset());
            }
        }
        if (raised.isEmpty()) {
            call.respond(startOffsets(request));
            return;
        }
        dependencies.leader().truncator().truncate(topic, raised, outcome -> {
            if (outcome.isDone()) {
                call.respond(startOffsets(request));
            } else {
                call.failOrForward(outcome);
            }
        });
    }

    private TruncateTopicResponse startOffsets(TruncateTopicRequest request) {
        var response = TruncateTopicResponse.newBuilder().setStatus(AdminResponses.OK);
        for (QueueStart start : request.getQueuesList()) {
            response.putStartOffsets(start.getQueueId(), queues().minOffset(request.getTopicId(), start.getQueueId()));
        }
        return response.build();
    }

    private Optional<String> problem(TopicView topic, int queueId, long offset) {
        if (!topic.hasQueue(queueId)) {
            return Optional.of(
                    "there is no such queue: topic " + topic.name() + " has queues 0 to " + (topic.queueCount() - 1));
        }
        long end = queues().maxOffset(topic.topicId(), queueId);
        return Long.compareUnsigned(offset, end) > 0
                ? Optional.of("offset " + Long.toUnsignedString(offset) + " is beyond the end of queue " + queueId
                        + " of topic " + topic.name() + ", which is " + end
                        + "; 'argosy topic describe' shows the offsets")
                : Optional.empty();
    }

    private QueueIndex queues() {
        return dependencies.state().queues();
    }
}
