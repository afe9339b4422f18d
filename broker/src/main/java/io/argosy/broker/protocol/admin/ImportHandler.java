package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.state.command.ChangeImport;
import io.argosy.broker.state.command.ImportRecord;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.migration.ImportTable;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ChangeImportRequest;
import io.argosy.proto.v1.ChangeImportResponse;
import io.argosy.proto.v1.DescribeImportsRequest;
import io.argosy.proto.v1.DescribeImportsResponse;
import io.argosy.proto.v1.ImportConsumerOffsets;
import io.argosy.proto.v1.ImportStartOffset;
import io.argosy.proto.v1.TopicImport;
import io.argosy.wire.name.ResourceNames;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Handles the admin requests that begin, record, describe and end the import of a topic from RocketMQ. Runs on the leader. */
record ImportHandler(AdminDependencies dependencies, InstantSource clock) {

    private static final int KEY_CHARS_MAX = 512;

    /** Far above the queue offsets of any broker, and leaves room for arithmetic. */
    private static final long START_OFFSET_MAX = 1L << 48;

    /** Returns the topic, or ends the call. The ID tells it from a later topic of its name. */
    static Optional<TopicView> requireTopic(AdminDependencies dependencies, String name, int id, AdminCall<?> call) {
        Optional<TopicView> topic = dependencies.topics().topic(name).filter(found -> found.topicId() == id);
        if (topic.isEmpty()) {
            call.end(TopicHandler.noSuchTopic(name + " with this ID"));
        }
        return topic;
    }

    static Optional<String> queueProblem(TopicView topic, int queueId) {
        return topic.hasQueue(queueId)
                ? Optional.empty()
                : Optional.of("topic " + topic.name() + " has only queues 0 to " + (topic.queueCount() - 1));
    }

    static Optional<String> keyProblem(io.argosy.proto.v1.ImportRecord record) {
        return record.getKey().isEmpty() || record.getKey().length() > KEY_CHARS_MAX
                ? Optional.of("the key of a record must have 1 to " + KEY_CHARS_MAX + " characters")
                : Optional.empty();
    }

    static ImportRecord decode(io.argosy.proto.v1.ImportRecord record) {
        return new ImportRecord(record.getKey(), record.getVersion(), record.getValue());
    }

    void change(ChangeImportRequest request, AdminCall<ChangeImportResponse> call) {
        TopicView topic = requireTopic(dependencies, request.getName(), request.getTopicId(), call)
                .orElse(null);
        if (topic == null) {
            return;
        }
        switch (request.getStepCase()) {
            case BEGIN_WITH_QUEUES -> begin(topic, request.getBeginWithQueues(), call);
            case START_OFFSET -> startAt(topic, request.getStartOffset(), call);
            case RECORD -> {
                if (!call.rejectIfInvalid(keyProblem(request.getRecord()))) {
                    propose(topic, new ChangeImport.StoreRecord(decode(request.getRecord())), call);
                }
            }
            case CONSUMER_OFFSETS -> setConsumerOffsets(topic, request.getConsumerOffsets(), call);
            case OPEN -> propose(topic, new ChangeImport.Open(), call);
            case STEP_NOT_SET -> call.end(AdminResponses.invalid("the request has no step"));
        }
    }

    private void begin(TopicView topic, int queueCount, AdminCall<ChangeImportResponse> call) {
        if (topic.isCompacted() || topic.isPriority() || ResourceNames.isInternalTopic(topic.name())) {
            call.end(AdminResponses.failedPrecondition("topic " + topic.name()
                    + " cannot take an import, because it is a compacted, priority or internal topic"));
            return;
        }
        propose(topic, new ChangeImport.Begin(queueCount), call);
    }

    private void startAt(TopicView topic, ImportStartOffset start, AdminCall<ChangeImportResponse> call) {
        if (Long.compareUnsigned(start.getOffset(), START_OFFSET_MAX) > 0) {
            call.end(AdminResponses.invalid("a start offset must not exceed " + START_OFFSET_MAX));
        } else if (!call.rejectIfInvalid(queueProblem(topic, start.getQueueId()))) {
            propose(
                    topic,
                    new ChangeImport.StartAt(start.getQueueId(), start.getExpectedEndOffset(), start.getOffset()),
                    call);
        }
    }

    private void propose(TopicView topic, ChangeImport.Step step, AdminCall<ChangeImportResponse> call) {
        call.propose(new ChangeImport(clock.millis(), topic.topicId(), step), ImportTable.Outcome.class, outcome -> {
            boolean exists = outcome != ImportTable.Outcome.NO_SUCH_TOPIC;
            return ChangeImportResponse.newBuilder()
                    .setStatus(exists ? AdminResponses.OK : TopicHandler.noSuchTopic(topic.name()))
                    .setConflict(outcome == ImportTable.Outcome.CONFLICT)
                    .build();
        });
    }

    /**
     * An open topic has consumers, whose progress a repeated request must not undo. A dead-letter queue is never closed for an import, so
     * its offsets only rise.
     */
    private void setConsumerOffsets(
            TopicView topic, ImportConsumerOffsets request, AdminCall<ChangeImportResponse> call) {
        String group = request.getGroup();
        Map<Integer, Long> offsets = request.getOffsetsMap();
        if (call.rejectIfInvalid(ResourceNames.kafkaGroupNameError(group).or(() -> offsetProblem(topic, offsets)))) {
            return;
        }
        var response = ChangeImportResponse.newBuilder().setStatus(AdminResponses.OK);
        if (!topic.isImporting() && !ResourceNames.isDlqTopic(topic.name())) {
            call.respond(response.setConflict(true).build());
            return;
        }
        ResetMode mode = topic.isImporting() ? ResetMode.SEEK : ResetMode.SKIP;
        dependencies.leader().seek(group, topic.topicId(), mode, offsets, outcome -> {
            if (!outcome.isDone()) {
                call.end(AdminResponses.statusOfGroupChange(outcome, "argosy group describe"));
                return;
            }
            dependencies.state().consumerGroups().group(group).map(GroupView::queues).orElse(List.of()).stream()
                    .filter(queue -> queue.topicId() == topic.topicId())
                    .forEach(queue -> response.putConsumerOffsets(queue.queueId(), queue.baseOffset()));
            call.respond(response.build());
        });
    }

    private Optional<String> offsetProblem(TopicView topic, Map<Integer, Long> offsets) {
        for (Map.Entry<Integer, Long> entry : offsets.entrySet()) {
            int queueId = entry.getKey();
            long start = queues().minOffset(topic.topicId(), queueId);
            long end = queues().maxOffset(topic.topicId(), queueId);
            if (!topic.hasQueue(queueId) || entry.getValue() < start || entry.getValue() > end) {
                return queueProblem(topic, queueId)
                        .or(() -> Optional.of("offset " + entry.getValue() + " is outside queue " + queueId
                                + " of topic " + topic.name() + ", which is from " + start + " to " + end));
            }
        }
        return Optional.empty();
    }

    /** The tool decides from the response whether a step is done, so it must include every committed one. */
    void describe(DescribeImportsRequest request, AdminCall<DescribeImportsResponse> call) {
        call.after(dependencies.leader().proposer().confirmLeadership(), applied -> {
            Totals available =
                    dependencies.leader().importer().pendingAvailable().get();
            var response = DescribeImportsResponse.newBuilder()
                    .setStatus(AdminResponses.OK)
                    .setPendingMessagesAvailable(available.messages())
                    .setPendingBytesAvailable(available.bytes());
            selectedTopics(request).forEach(topic -> response.addTopics(describe(topic)));
            call.respond(response.build());
        });
    }

    private List<TopicView> selectedTopics(DescribeImportsRequest request) {
        if (request.getNamesCount() > 0) {
            return request.getNamesList().stream()
                    .distinct()
                    .flatMap(name -> dependencies.topics().topic(name).stream())
                    .toList();
        }
        ImportTable imports = dependencies.state().imports();
        return dependencies
                .topics()
                .topicsMatching(topic -> topic.isImporting()
                        || !imports.recordsOf(topic.topicId()).isEmpty());
    }

    private TopicImport describe(TopicView topic) {
        var described = TopicImport.newBuilder()
                .setTopic(AdminResponses.toProto(topic, clock.millis()))
                .setOpened(topic.importEndIndex() != 0 && !topic.isImporting());
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            described.addStartOffsets(queues().minOffset(topic.topicId(), queueId));
            described.addEndOffsets(queues().maxOffset(topic.topicId(), queueId));
        }
        for (ImportRecord record : dependencies.state().imports().recordsOf(topic.topicId())) {
            described
                    .addRecordsBuilder()
                    .setKey(record.key())
                    .setVersion(record.version())
                    .setValue(record.value());
        }
        return described.build();
    }

    private QueueIndex queues() {
        return dependencies.state().queues();
    }
}
