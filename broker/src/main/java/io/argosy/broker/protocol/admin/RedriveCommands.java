package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.deadletter.DeadLetterCalls.Buried;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Letter;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Redriven;
import io.argosy.broker.leader.deadletter.DeadLetterCalls.Refusing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.BuryMessageResponse;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.RedriveResponse;
import io.argosy.wire.access.Right;
import io.argosy.wire.access.Right.Action;
import io.argosy.wire.access.Right.Resource;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the admin requests that list and redrive dead-letter messages, or move a message to the dead-letter queue
 * manually.
 */
record RedriveCommands(AdminParts parts) {

    private static final Logger log = LoggerFactory.getLogger(RedriveCommands.class);

    private static final int AT_ONCE_MAX = 100;

    void list(ListDeadLettersRequest request, OperatorCall<ListDeadLettersResponse> call) {
        Optional<Filter> filter = filter(request.getGroup(), request.getTags(), request.getSql(), call);
        filter.ifPresent(valid -> call.lead(() -> listHere(request, valid, call)));
    }

    private void listHere(ListDeadLettersRequest request, Filter filter, OperatorCall<ListDeadLettersResponse> call) {
        parts.consuming()
                .listLetters(request.getGroup(), filter, request.getQueueId(), request.getFromOffset(), page -> {
                    if (!page.leading()) {
                        call.refuseWithoutLeader();
                    } else if (!page.problem().isEmpty()) {
                        call.end(AdminAnswers.failedPrecondition(page.problem()));
                    } else {
                        call.answer(ListDeadLettersResponse.newBuilder()
                                .setStatus(AdminAnswers.OK)
                                .addAllLetters(page.letters().stream()
                                        .map(RedriveCommands::info)
                                        .toList())
                                .setNextOffset(page.next())
                                .addAllEndOffsets(page.ends())
                                .setRedriveToGroupProblem(parts.state()
                                        .features()
                                        .lacks(Feature.REDRIVE_TO_GROUP)
                                        .orElse(""))
                                .build());
                    }
                });
    }

    private static DeadLetter info(Letter letter) {
        return DeadLetter.newBuilder()
                .setQueueId(letter.queueId())
                .setOffset(letter.offset())
                .setOriginTopic(letter.originTopic())
                .setOriginQueue(letter.originQueue())
                .setOriginOffset(letter.originOffset())
                .setMessageGroup(letter.messageGroup())
                .build();
    }

    void redrive(RedriveRequest request, OperatorCall<RedriveResponse> call) {
        if (!call.lacks(Feature.ATTEMPTS)) {
            redrive(request, false, call);
        }
    }

    void redriveToGroup(RedriveRequest request, OperatorCall<RedriveResponse> call) {
        if (!call.lacks(Feature.REDRIVE_TO_GROUP)) {
            redrive(request, true, call);
        }
    }

    private void redrive(RedriveRequest request, boolean onlyThisGroup, OperatorCall<RedriveResponse> call) {
        Optional<Filter> filter = filter(request.getGroup(), request.getTags(), request.getSql(), call);
        if (filter.isEmpty()) {
            return;
        }
        if (request.getLettersCount() > AT_ONCE_MAX) {
            call.end(AdminAnswers.invalid(
                    "at most " + AT_ONCE_MAX + " dead-letter messages can be redriven in one request"));
            return;
        }
        RedriveOptions options = new RedriveOptions(onlyThisGroup, refusing(Operator.current()));
        call.lead(() -> redriveHere(request, filter.get(), options, call));
    }

    /** A redrive appends to the original topic, so it needs the permission to publish there. */
    private Refusing refusing(Operator operator) {
        return topic -> !operator.isUser() || parts.rights().mayWrite(operator.user(), topic)
                ? Optional.empty()
                : Optional.of(operator.refusal(Right.to(Action.PUBLISH, Resource.TOPIC, topic)));
    }

    private void redriveHere(
            RedriveRequest request, Filter filter, RedriveOptions options, OperatorCall<RedriveResponse> call) {
        Consumer<Redriven> answer = redriven -> {
            if (!redriven.leading()) {
                call.refuseWithoutLeader();
                return;
            }
            call.answer(RedriveResponse.newBuilder()
                    .setStatus(
                            redriven.problem().isEmpty()
                                    ? AdminAnswers.OK
                                    : AdminAnswers.failedPrecondition(redriven.problem()))
                    .setMoved(redriven.moved())
                    .build());
        };
        if (request.getLettersCount() == 0) {
            int max = request.getMax() == 0 ? AT_ONCE_MAX : Math.min(request.getMax(), AT_ONCE_MAX);
            parts.consuming().redrive(request.getGroup(), filter, max, options, answer);
            return;
        }
        List<Letter> letters = request.getLettersList().stream()
                .map(letter -> new Letter(
                        letter.getQueueId(),
                        letter.getOffset(),
                        letter.getOriginTopic(),
                        letter.getOriginQueue(),
                        letter.getOriginOffset(),
                        letter.getMessageGroup()))
                .toList();
        parts.consuming().redrive(request.getGroup(), letters, options, answer);
    }

    /** Validates the group name and parses the filter. Rejects the request and returns empty if either is invalid. */
    private static Optional<Filter> filter(String group, String tags, String sql, OperatorCall<?> call) {
        Optional<String> problem = ResourceNames.groupProblem(group);
        if (problem.isEmpty()) {
            try {
                return Optional.of(sql.isEmpty() ? Filter.ofTags(tags) : Filter.ofSql(sql));
            } catch (IllegalFilterException e) {
                problem = Optional.of(String.valueOf(e.getMessage()));
            }
        }
        call.end(AdminAnswers.invalid(problem.get()));
        return Optional.empty();
    }

    void bury(BuryMessageRequest request, OperatorCall<BuryMessageResponse> call) {
        if (!call.lacks(Feature.ATTEMPTS) && !call.isInvalid(ResourceNames.groupProblem(request.getGroup()))) {
            call.lead(() -> buryHere(request, call));
        }
    }

    private void buryHere(BuryMessageRequest request, OperatorCall<BuryMessageResponse> call) {
        Optional<String> ignored = parts.topics()
                .topic(request.getTopic())
                .flatMap(topic -> parts.leading()
                        .offsetConsumers()
                        .moveProblem(request.getGroup(), topic, request.getQueueId(), request.getOffset()));
        if (call.failsPrecondition(ignored)) {
            return;
        }
        parts.consuming()
                .bury(request.getGroup(), request.getTopic(), request.getQueueId(), request.getOffset(), buried -> {
                    switch (buried.outcome()) {
                        case DONE -> {
                            log.info(
                                    "an operator moved a message to the dead-letter queue group={} topic={} queueId={} offset={}",
                                    request.getGroup(),
                                    request.getTopic(),
                                    request.getQueueId(),
                                    request.getOffset());
                            call.answer(done(buried));
                        }
                        case NOT_LEADING -> call.refuseWithoutLeader();
                        case NOT_FOUND -> call.end(AdminAnswers.notFound(buried.problem()));
                        case REFUSED -> call.end(AdminAnswers.failedPrecondition(buried.problem()));
                    }
                });
    }

    private static BuryMessageResponse done(Buried buried) {
        BuryMessageResponse.Builder response = BuryMessageResponse.newBuilder()
                .setStatus(AdminAnswers.OK)
                .setMessageId(buried.messageId())
                .setMessageGroup(buried.messageGroup())
                .setClientId(buried.clientId())
                .setHeldBy(buried.heldBy());
        buried.heldOffset().ifPresent(response::setHeldOffset);
        return response.build();
    }
}
