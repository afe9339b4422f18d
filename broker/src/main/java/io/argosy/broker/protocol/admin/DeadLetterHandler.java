package io.argosy.broker.protocol.admin;

import static io.argosy.broker.protocol.admin.AdminResponses.OK;

import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveResult;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveGuard;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.BuryMessageResponse;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.RedriveResponse;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the admin requests that list dead-letter messages, redrive them (resend them to their original topic), or
 * move a message to the dead-letter queue manually.
 */
record DeadLetterHandler(AdminDependencies dependencies) {

    private static final Logger log = LoggerFactory.getLogger(DeadLetterHandler.class);

    private static final int BATCH_MAX = 100;

    void list(ListDeadLettersRequest request, AdminCall<ListDeadLettersResponse> call) {
        Optional<MessageFilter> filter = parseFilter(request.getGroup(), request.getTags(), request.getSql(), call);
        filter.ifPresent(valid -> call.runOnLeader(() -> listLocally(request, valid, call)));
    }

    private void listLocally(
            ListDeadLettersRequest request, MessageFilter filter, AdminCall<ListDeadLettersResponse> call) {
        dependencies
                .consumeService()
                .deadLetters()
                .listDeadLetters(request.getGroup(), filter, request.getQueueId(), request.getFromOffset(), page -> {
                    if (!page.servedByLeader()) {
                        call.rejectNoLeader();
                    } else if (!page.problem().isEmpty()) {
                        call.end(AdminResponses.failedPrecondition(page.problem()));
                    } else {
                        call.respond(ListDeadLettersResponse.newBuilder()
                                .setStatus(OK)
                                .addAllLetters(page.deadLetters().stream()
                                        .map(DeadLetterHandler::toProto)
                                        .toList())
                                .setNextOffset(page.nextOffset())
                                .addAllEndOffsets(page.endOffsets())
                                .setRedriveToGroupProblem(dependencies
                                        .state()
                                        .features()
                                        .disabledReason(Feature.REDRIVE_TO_GROUP)
                                        .orElse(""))
                                .build());
                    }
                });
    }

    private static DeadLetter toProto(DeadLetterRef deadLetter) {
        return DeadLetter.newBuilder()
                .setQueueId(deadLetter.queueId())
                .setOffset(deadLetter.offset())
                .setOriginTopic(deadLetter.originTopic())
                .setOriginQueue(deadLetter.originQueue())
                .setOriginOffset(deadLetter.originOffset())
                .setMessageGroup(deadLetter.messageGroup())
                .build();
    }

    void redrive(RedriveRequest request, AdminCall<RedriveResponse> call) {
        if (!call.rejectIfDisabled(Feature.DELIVERY_ATTEMPTS)) {
            redrive(request, false, call);
        }
    }

    void redriveToGroup(RedriveRequest request, AdminCall<RedriveResponse> call) {
        if (!call.rejectIfDisabled(Feature.REDRIVE_TO_GROUP)) {
            redrive(request, true, call);
        }
    }

    private void redrive(RedriveRequest request, boolean onlyThisGroup, AdminCall<RedriveResponse> call) {
        Optional<MessageFilter> filter = parseFilter(request.getGroup(), request.getTags(), request.getSql(), call);
        if (filter.isEmpty()) {
            return;
        }
        if (request.getLettersCount() > BATCH_MAX) {
            call.end(AdminResponses.invalid(
                    "at most " + BATCH_MAX + " dead-letter messages can be redriven in one request"));
            return;
        }
        RedriveOptions options =
                new RedriveOptions(onlyThisGroup, redriveGuard(AdminCaller.current(), request.getGroup()));
        call.runOnLeader(() -> redriveLocally(request, filter.get(), options, call));
    }

    /** The caller must be allowed to publish to a message's original topic, because a redrive appends to it. */
    private RedriveGuard redriveGuard(AdminCaller operator, String group) {
        return (topic, isForOneGroup) -> {
            if (operator.isUser() && !dependencies.authorizer().mayWrite(operator.user(), topic)) {
                return Optional.of(
                        operator.denialText(AccessPermission.forAction(Action.PUBLISH, Resource.TOPIC, topic)));
            }
            return isForOneGroup
                    ? dependencies.leader().noEffectExplainer().explainIneffectiveRedriveToGroup(group)
                    : Optional.empty();
        };
    }

    private void redriveLocally(
            RedriveRequest request, MessageFilter filter, RedriveOptions options, AdminCall<RedriveResponse> call) {
        Consumer<RedriveResult> callback = redriven -> {
            if (!redriven.servedByLeader()) {
                call.rejectNoLeader();
                return;
            }
            call.respond(RedriveResponse.newBuilder()
                    .setStatus(
                            redriven.problem().isEmpty() ? OK : AdminResponses.failedPrecondition(redriven.problem()))
                    .setMoved(redriven.movedCount())
                    .build());
        };
        if (request.getLettersCount() == 0) {
            int max = request.getMax() == 0 ? BATCH_MAX : Math.min(request.getMax(), BATCH_MAX);
            dependencies.consumeService().deadLetters().redrive(request.getGroup(), filter, max, options, callback);
            return;
        }
        List<DeadLetterRef> deadLetters = request.getLettersList().stream()
                .map(deadLetter -> new DeadLetterRef(
                        deadLetter.getQueueId(),
                        deadLetter.getOffset(),
                        deadLetter.getOriginTopic(),
                        deadLetter.getOriginQueue(),
                        deadLetter.getOriginOffset(),
                        deadLetter.getMessageGroup()))
                .toList();
        dependencies.consumeService().deadLetters().redrive(request.getGroup(), deadLetters, options, callback);
    }

    /** Rejects the request and returns empty if the consumer group's name or the filter is invalid. */
    private static Optional<MessageFilter> parseFilter(String group, String tags, String sql, AdminCall<?> call) {
        Optional<String> problem = ResourceNames.kafkaGroupNameError(group);
        if (problem.isEmpty()) {
            try {
                return Optional.of(sql.isEmpty() ? MessageFilter.ofTags(tags) : MessageFilter.ofSql(sql));
            } catch (IllegalFilterException e) {
                problem = Optional.of(String.valueOf(e.getMessage()));
            }
        }
        call.end(AdminResponses.invalid(problem.get()));
        return Optional.empty();
    }

    void moveToDlq(BuryMessageRequest request, AdminCall<BuryMessageResponse> call) {
        if (!call.rejectIfDisabled(Feature.DELIVERY_ATTEMPTS)
                && !call.rejectIfInvalid(ResourceNames.groupNameError(request.getGroup()))
                && !call.rejectIfUnsupportedName(request.getGroup())) {
            call.runOnLeader(() -> moveToDlqLocally(request, call));
        }
    }

    private void moveToDlqLocally(BuryMessageRequest request, AdminCall<BuryMessageResponse> call) {
        Optional<String> ignored = dependencies
                .topics()
                .topic(request.getTopic())
                .flatMap(topic -> dependencies
                        .leader()
                        .noEffectExplainer()
                        .explainIneffectiveDeadLettering(
                                request.getGroup(), topic, request.getQueueId(), request.getOffset()));
        if (call.rejectIfPreconditionFails(ignored)) {
            return;
        }
        dependencies
                .consumeService()
                .deadLetters()
                .deadLetter(
                        request.getGroup(), request.getTopic(), request.getQueueId(), request.getOffset(), moved -> {
                            switch (moved.outcome()) {
                                case DONE -> {
                                    log.info(
                                            "an operator moved a message to the dead-letter queue group={} topic={} queueId={} offset={}",
                                            request.getGroup(),
                                            request.getTopic(),
                                            request.getQueueId(),
                                            request.getOffset());
                                    call.respond(successResponse(moved));
                                }
                                case NOT_LEADING -> call.rejectNoLeader();
                                case NOT_FOUND -> call.end(AdminResponses.notFound(moved.problem()));
                                case REFUSED -> call.end(AdminResponses.failedPrecondition(moved.problem()));
                            }
                        });
    }

    private static BuryMessageResponse successResponse(MoveResult moved) {
        BuryMessageResponse.Builder response = BuryMessageResponse.newBuilder()
                .setStatus(OK)
                .setMessageId(moved.messageId())
                .setMessageGroup(moved.messageGroup())
                .setClientId(moved.clientId())
                .setHeldBy(moved.clientHoldingBlockingMessage());
        moved.blockingFifoMessageOffset().ifPresent(response::setHeldOffset);
        return response.build();
    }
}
