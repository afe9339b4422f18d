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
record DeadLetterHandler(AdminDependencies parts) {

    private static final Logger log = LoggerFactory.getLogger(DeadLetterHandler.class);

    private static final int AT_ONCE_MAX = 100;

    void list(ListDeadLettersRequest request, AdminCall<ListDeadLettersResponse> call) {
        Optional<MessageFilter> filter = filter(request.getGroup(), request.getTags(), request.getSql(), call);
        filter.ifPresent(valid -> call.onLeader(() -> listHere(request, valid, call)));
    }

    private void listHere(
            ListDeadLettersRequest request, MessageFilter filter, AdminCall<ListDeadLettersResponse> call) {
        parts.consuming()
                .listDeadLetters(request.getGroup(), filter, request.getQueueId(), request.getFromOffset(), page -> {
                    if (!page.leading()) {
                        call.rejectNoLeader();
                    } else if (!page.problem().isEmpty()) {
                        call.end(AdminResponses.failedPrecondition(page.problem()));
                    } else {
                        call.respond(ListDeadLettersResponse.newBuilder()
                                .setStatus(OK)
                                .addAllLetters(page.letters().stream()
                                        .map(DeadLetterHandler::info)
                                        .toList())
                                .setNextOffset(page.next())
                                .addAllEndOffsets(page.ends())
                                .setRedriveToGroupProblem(parts.state()
                                        .features()
                                        .whyDisabled(Feature.REDRIVE_TO_GROUP)
                                        .orElse(""))
                                .build());
                    }
                });
    }

    private static DeadLetter info(DeadLetterRef letter) {
        return DeadLetter.newBuilder()
                .setQueueId(letter.queueId())
                .setOffset(letter.offset())
                .setOriginTopic(letter.originTopic())
                .setOriginQueue(letter.originQueue())
                .setOriginOffset(letter.originOffset())
                .setMessageGroup(letter.messageGroup())
                .build();
    }

    void redrive(RedriveRequest request, AdminCall<RedriveResponse> call) {
        if (!call.lacks(Feature.ATTEMPTS)) {
            redrive(request, false, call);
        }
    }

    void redriveToGroup(RedriveRequest request, AdminCall<RedriveResponse> call) {
        if (!call.lacks(Feature.REDRIVE_TO_GROUP)) {
            redrive(request, true, call);
        }
    }

    private void redrive(RedriveRequest request, boolean onlyThisGroup, AdminCall<RedriveResponse> call) {
        Optional<MessageFilter> filter = filter(request.getGroup(), request.getTags(), request.getSql(), call);
        if (filter.isEmpty()) {
            return;
        }
        if (request.getLettersCount() > AT_ONCE_MAX) {
            call.end(AdminResponses.invalid(
                    "at most " + AT_ONCE_MAX + " dead-letter messages can be redriven in one request"));
            return;
        }
        RedriveOptions options = new RedriveOptions(onlyThisGroup, refusing(AdminCaller.current()));
        call.onLeader(() -> redriveHere(request, filter.get(), options, call));
    }

    /**
     * Returns a check that the caller may publish to a dead-letter message's original topic, because redriving the
     * message appends it to that topic.
     */
    private RedriveGuard refusing(AdminCaller operator) {
        return topic -> !operator.isUser() || parts.rights().mayWrite(operator.user(), topic)
                ? Optional.empty()
                : Optional.of(operator.denialText(AccessPermission.to(Action.PUBLISH, Resource.TOPIC, topic)));
    }

    private void redriveHere(
            RedriveRequest request, MessageFilter filter, RedriveOptions options, AdminCall<RedriveResponse> call) {
        Consumer<RedriveResult> answer = redriven -> {
            if (!redriven.leading()) {
                call.rejectNoLeader();
                return;
            }
            call.respond(RedriveResponse.newBuilder()
                    .setStatus(
                            redriven.problem().isEmpty() ? OK : AdminResponses.failedPrecondition(redriven.problem()))
                    .setMoved(redriven.moved())
                    .build());
        };
        if (request.getLettersCount() == 0) {
            int max = request.getMax() == 0 ? AT_ONCE_MAX : Math.min(request.getMax(), AT_ONCE_MAX);
            parts.consuming().redrive(request.getGroup(), filter, max, options, answer);
            return;
        }
        List<DeadLetterRef> letters = request.getLettersList().stream()
                .map(letter -> new DeadLetterRef(
                        letter.getQueueId(),
                        letter.getOffset(),
                        letter.getOriginTopic(),
                        letter.getOriginQueue(),
                        letter.getOriginOffset(),
                        letter.getMessageGroup()))
                .toList();
        parts.consuming().redrive(request.getGroup(), letters, options, answer);
    }

    /**
     * Validates the consumer group's name and parses the filter. Rejects the request and returns empty if either is
     * invalid.
     */
    private static Optional<MessageFilter> filter(String group, String tags, String sql, AdminCall<?> call) {
        Optional<String> problem = ResourceNames.groupProblem(group);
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

    void bury(BuryMessageRequest request, AdminCall<BuryMessageResponse> call) {
        if (!call.lacks(Feature.ATTEMPTS) && !call.isInvalid(ResourceNames.groupProblem(request.getGroup()))) {
            call.onLeader(() -> buryHere(request, call));
        }
    }

    private void buryHere(BuryMessageRequest request, AdminCall<BuryMessageResponse> call) {
        Optional<String> ignored = parts.topics()
                .topic(request.getTopic())
                .flatMap(topic -> parts.leading()
                        .offsetConsumers()
                        .moveProblem(request.getGroup(), topic, request.getQueueId(), request.getOffset()));
        if (call.failsPrecondition(ignored)) {
            return;
        }
        parts.consuming()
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
                                    call.respond(done(moved));
                                }
                                case NOT_LEADING -> call.rejectNoLeader();
                                case NOT_FOUND -> call.end(AdminResponses.notFound(moved.problem()));
                                case REFUSED -> call.end(AdminResponses.failedPrecondition(moved.problem()));
                            }
                        });
    }

    private static BuryMessageResponse done(MoveResult moved) {
        BuryMessageResponse.Builder response = BuryMessageResponse.newBuilder()
                .setStatus(OK)
                .setMessageId(moved.messageId())
                .setMessageGroup(moved.messageGroup())
                .setClientId(moved.clientId())
                .setHeldBy(moved.heldBy());
        moved.heldOffset().ifPresent(response::setHeldOffset);
        return response.build();
    }
}
