package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.command.ChangeTime;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.OldRetention;
import io.argosy.broker.state.command.SpreadTopic;
import io.argosy.broker.state.command.SpreadTopic.Reader;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.WhenFull;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicOutcome;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DeleteTopicResponse;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.access.Right.Action;
import io.argosy.wire.access.Right.Resource;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/** Handles the admin requests that create, spread, alter, delete, list and describe topics. */
record TopicCommands(AdminParts parts, InstantSource clock) {

    /**
     * The number of queues sampled for a topic's newest message. Each costs a store lookup, and producers use all
     * queues, so a sample suffices.
     */
    private static final int QUEUES_LOOKED_AT_MAX = 256;

    /**
     * The limit on consumer groups times queues when a topic is spread, because one log entry writes a row for each
     * pair.
     */
    private static final int READ_QUEUES_MAX = 200_000;

    private static final int SPREAD_BYTES_MAX = 1 << 20;

    private static final AdminStatus TOO_MANY_QUEUES = AdminAnswers.failedPrecondition(
            "the broker group has reached its maximum number of queues: delete unused topics, or use"
                    + " another broker group");

    void createTopic(CreateTopicRequest request, OperatorCall<CreateTopicResponse> call) {
        int queueCount = request.getQueueCount() == 0
                ? parts.leading().topicDefaults().autoCreate().queueCount()
                : request.getQueueCount();
        Duration retention = request.getRetentionMillis() == 0
                ? parts.leading().topicDefaults().retention()
                : Duration.ofMillis(request.getRetentionMillis());
        WhenFull whenFull = TopicWords.whenFull(request.getWhenFull()).orElse(WhenFull.DELETE_OLDEST);
        if (whenFull != WhenFull.DELETE_OLDEST && call.lacks(Feature.SETTINGS)) {
            return;
        }
        TopicType type = TopicWords.type(request.getType()).orElse(TopicType.NORMAL);
        if (type != TopicType.NORMAL && call.lacks(Feature.ORDER)) {
            return;
        }
        Optional<String> problem =
                ResourceNames.topicProblem(request.getName()).or(() -> TopicLimits.problem(queueCount, retention));
        if (call.isInvalid(problem)) {
            return;
        }
        boolean chosen = request.getRetentionMillis() != 0 || whenFull != WhenFull.DELETE_OLDEST;
        long changedMillis = chosen ? call.changeTime(ChangeTime.CREATION, clock.millis()) : 0;
        call.change(
                new CreateTopic(
                        clock.millis(), request.getName(), queueCount, retention, whenFull, type, changedMillis),
                TopicOutcome.class,
                this::created);
    }

    void spreadTopic(SpreadTopicRequest request, OperatorCall<CreateTopicResponse> call) {
        if (call.lacks(Feature.SPREAD)) {
            return;
        }
        TopicInfo like = request.getLike();
        Duration retention = Duration.ofMillis(like.getRetentionMillis());
        Optional<String> problem = ResourceNames.topicProblem(request.getName())
                .or(() -> TopicLimits.problem(like.getQueueCount(), retention))
                .or(() -> spreadProblem(request));
        if (call.isInvalid(problem)) {
            return;
        }
        TopicSettings settings = new TopicSettings(
                TopicWords.whenFull(like.getWhenFull()).or(() -> Optional.of(WhenFull.DELETE_OLDEST)),
                Optional.of(retention),
                Optional.empty(),
                TopicWords.permission(like.getPermission()).or(() -> Optional.of(TopicPermission.READ_WRITE)),
                OptionalInt.of(like.getQueueCount()),
                OptionalInt.empty(),
                like.getChangedMillis() == 0 ? 0 : call.changeTime(like.getChangedMillis(), clock.millis()));
        List<Reader> readers =
                request.getReadersList().stream().map(TopicWords::reader).toList();
        call.change(
                new SpreadTopic(clock.millis(), request.getName(), settings, readers),
                TopicOutcome.class,
                this::created);
    }

    private static Optional<String> spreadProblem(SpreadTopicRequest request) {
        if (TopicWords.type(request.getLike().getType()).equals(Optional.of(TopicType.FIFO))) {
            return Optional.of("a FIFO topic must be hosted on one broker group, because order is not preserved across"
                    + " broker groups");
        }
        if ((long) request.getReadersCount() * request.getLike().getQueueCount() > READ_QUEUES_MAX
                || request.getSerializedSize() > SPREAD_BYTES_MAX) {
            return Optional.of("topic " + request.getName() + " has too many consumer groups to be spread with "
                    + request.getLike().getQueueCount()
                    + " queues. Request fewer queues with --queues, or remove the topic from unused consumer"
                    + " groups with 'argosy group forget'");
        }
        if (request.getReadersList().stream().anyMatch(reader -> reader.getSerializedSize() > 0xffff)) {
            return Optional.of("the filters of one of the topic's consumer groups are too long in total: remove some"
                    + " filters with 'argosy group drop-filter'");
        }
        return request.getReadersList().stream()
                .flatMap(reader -> ResourceNames.groupProblem(reader.getGroup()).stream())
                .findFirst();
    }

    private CreateTopicResponse created(TopicOutcome outcome) {
        CreateTopicResponse.Builder response = CreateTopicResponse.newBuilder();
        if (outcome instanceof TopicOutcome.Created created) {
            response.setStatus(AdminAnswers.OK).setTopic(AdminAnswers.info(created.topic(), clock.millis()));
        } else if (outcome instanceof TopicOutcome.Exists exists) {
            String why = "topic " + exists.topic().name() + " already exists with "
                    + exists.topic().queueCount() + " queues; 'argosy topic describe' shows its settings";
            response.setStatus(AdminAnswers.status(AdminCode.ADMIN_CODE_ALREADY_EXISTS, why))
                    .setTopic(AdminAnswers.info(exists.topic(), clock.millis()));
        } else {
            response.setStatus(failure(outcome));
        }
        return response.build();
    }

    /** Returns the status for the outcome of a topic command that was not applied. */
    private static AdminStatus failure(TopicOutcome outcome) {
        if (outcome instanceof TopicOutcome.Missing missing) {
            return noSuchTopic(missing.name());
        }
        if (outcome instanceof TopicOutcome.TooManyQueues) {
            return TOO_MANY_QUEUES;
        }
        throw new AssertionError(outcome);
    }

    void alterTopic(AlterTopicRequest request, OperatorCall<AlterTopicResponse> call) {
        if (call.lacks(Feature.SETTINGS)) {
            return;
        }
        Optional<Duration> retention =
                Optional.of(Duration.ofMillis(request.getRetentionMillis())).filter(time -> !time.isZero());
        TopicSettings settings = new TopicSettings(
                TopicWords.whenFull(request.getWhenFull()),
                retention,
                TopicWords.type(request.getType()),
                TopicWords.permission(request.getPermission()),
                request.getQueueCount() == 0 ? OptionalInt.empty() : OptionalInt.of(request.getQueueCount()),
                OptionalInt.empty());
        if (!settings.isOfLevel2() && call.lacks(Feature.ORDER)) {
            return;
        }
        Optional<String> problem = TopicLimits.problem(
                        settings.queueCount().orElse(TopicLimits.QUEUES_MIN),
                        retention.orElse(TopicLimits.RETENTION_MIN))
                .or(() -> parts.topics()
                        .topic(request.getName())
                        .filter(topic -> settings.queueCount().orElse(Integer.MAX_VALUE) < topic.queueCount())
                        .map(topic -> "topic " + topic.name() + " has " + topic.queueCount()
                                + " queues, and the number of queues cannot be reduced"));
        if (call.isInvalid(problem)) {
            return;
        }
        long now = clock.millis();
        OldRetention old = retention.isEmpty() || request.getAtOnce() || !call.canBeUndone()
                ? OldRetention.NONE
                : OldRetention.forAnHour(now);
        long tooOld = old.equals(OldRetention.NONE)
                ? 0
                : storedBefore(request.getName(), old.untilMillis() - request.getRetentionMillis());
        long changedMillis = call.changeTime(request.getChangedMillis(), now);
        call.change(
                new ConfigureTopic(
                        now,
                        request.getName(),
                        settings.changedAt(changedMillis).keeping(old)),
                TopicOutcome.class,
                outcome -> altered(outcome, now, tooOld));
    }

    /** Counts the topic's messages that were stored before the given time. */
    private long storedBefore(String name, long millis) {
        QueueIndex queues = parts.state().queues();
        return parts.topics().topic(name).stream()
                .flatMapToLong(topic -> IntStream.range(0, topic.queueCount()).mapToLong(queueId -> {
                    long first = queues.minOffset(topic.topicId(), queueId);
                    return Math.max(0, queues.offsetAt(topic.topicId(), queueId, millis) - first);
                }))
                .sum();
    }

    private static AlterTopicResponse altered(TopicOutcome outcome, long nowMillis, long tooOld) {
        AlterTopicResponse.Builder response = AlterTopicResponse.newBuilder();
        if (outcome instanceof TopicOutcome.Altered altered) {
            return response.setStatus(AdminAnswers.OK)
                    .setTopic(AdminAnswers.info(altered.topic(), nowMillis))
                    .setTooOldThen(nowMillis < altered.topic().oldRetention().untilMillis() ? tooOld : 0)
                    .build();
        }
        return response.setStatus(failure(outcome)).build();
    }

    void deleteTopic(DeleteTopicRequest request, OperatorCall<DeleteTopicResponse> call) {
        long now = clock.millis();
        long untilMillis = call.deletedUntil(request.getForGood(), now);
        call.change(
                new DeleteTopic(now, request.getName(), untilMillis),
                TopicOutcome.class,
                outcome -> deleted(outcome, untilMillis));
    }

    private static DeleteTopicResponse deleted(TopicOutcome outcome, long untilMillis) {
        DeleteTopicResponse.Builder response = DeleteTopicResponse.newBuilder();
        return outcome instanceof TopicOutcome.Deleted
                ? response.setStatus(AdminAnswers.OK)
                        .setUntilMillis(untilMillis)
                        .build()
                : response.setStatus(failure(outcome)).build();
    }

    void listTopics(ListTopicsRequest request, OperatorCall<ListTopicsResponse> call) {
        Operator operator = Operator.current();
        List<TopicView> after = parts.topics().all().stream()
                .filter(topic -> topic.name().compareTo(request.getAfter()) > 0)
                .filter(topic -> operator.seesTopic(topic.name()))
                .limit(AdminAnswers.page(request.getLimit()) + 1L)
                .toList();
        ListTopicsResponse.Builder response = ListTopicsResponse.newBuilder()
                .setStatus(AdminAnswers.OK)
                .setMore(after.size() > AdminAnswers.page(request.getLimit()));
        List<TopicView> page = after.subList(0, Math.min(after.size(), AdminAnswers.page(request.getLimit())));
        page.stream().map(topic -> AdminAnswers.info(topic, clock.millis())).forEach(response::addTopics);
        ListTopicsResponse settings = response.build();
        if (!request.getFigures()) {
            call.answer(settings);
            return;
        }
        call.leadOr(settings, () -> {
            page.stream().map(new Figures(parts)::ofTopic).forEach(response::addFigures);
            call.answer(response.build());
        });
    }

    void describeTopic(DescribeTopicRequest request, OperatorCall<DescribeTopicResponse> call) {
        Optional<TopicView> found = parts.topics().topic(request.getName());
        if (found.isEmpty()) {
            call.end(noSuchTopic(request.getName()));
            return;
        }
        TopicView topic = found.get();
        DescribeTopicResponse.Builder response = DescribeTopicResponse.newBuilder()
                .setStatus(AdminAnswers.OK)
                .setTopic(AdminAnswers.info(topic, clock.millis()))
                .setCanComeBack(call.canBeUndone());
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            response.addQueues(QueueInfo.newBuilder()
                    .setQueueId(queueId)
                    .setMinOffset(parts.state().queues().minOffset(topic.topicId(), queueId))
                    .setMaxOffset(parts.state().queues().maxOffset(topic.topicId(), queueId)));
        }
        if (request.getWithUse()) {
            addUse(topic, response);
        }
        if (request.getWithReaders()) {
            Operator operator = Operator.current();
            List<Reader> readers = parts.state().progress().readers(topic.topicId());
            readers.stream()
                    .filter(reader -> operator.seesGroup(reader.group()))
                    .forEach(reader -> response.addReaders(TopicWords.told(reader)));
            response.setAllReaders(response.getReadersCount() == readers.size()
                    && operator.may(Action.MANAGE, Resource.TOPIC, topic.name()));
        }
        call.answer(response.build());
    }

    private void addUse(TopicView topic, DescribeTopicResponse.Builder response) {
        Operator operator = Operator.current();
        parts.state().progress().readers(topic.topicId()).stream()
                .map(Reader::group)
                .filter(operator::seesGroup)
                .forEach(response::addConsumerGroups);
        IntStream.range(0, Math.min(topic.queueCount(), QUEUES_LOOKED_AT_MAX))
                .mapToObj(queueId -> parts.state().queues().newestMillis(topic.topicId(), queueId))
                .flatMapToLong(OptionalLong::stream)
                .max()
                .ifPresent(newest -> response.setNewestMessageAgeMillis(Math.max(0, clock.millis() - newest)));
        WaitingCounts.OfTopic waiting =
                new WaitingCounts(parts.state().waiting(), TimerCommands.LOOKS_MAX).ofTopic(topic.topicId());
        response.setWaitingMessages(waiting.messages())
                .setOpenTransactions(waiting.transactions())
                .setMoreWaiting(waiting.more());
    }

    static AdminStatus noSuchTopic(String name) {
        return AdminAnswers.notFound("there is no topic " + name + "; run 'argosy topic list' to list the topics");
    }
}
