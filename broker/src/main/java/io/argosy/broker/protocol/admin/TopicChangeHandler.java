package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.quota.CreationQuotaForecast;
import io.argosy.broker.leader.topic.TopicChange;
import io.argosy.broker.leader.topic.TopicPlan.Accepted;
import io.argosy.broker.leader.topic.TopicPlan.InheritReaders;
import io.argosy.broker.protocol.admin.TopicChangeRun.Mode;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.PublishSettings;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.SettingsTimestamp;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicCommandOutcome;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DeleteTopicResponse;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.route.PartitionMap;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Handles the admin requests that create, spread, alter and delete topics, on the leader. It proposes what a plan has accepted. */
record TopicChangeHandler(AdminDependencies broker, InstantSource clock) {

    private TopicChangeRun run(AdminCall<?> call) {
        return TopicChangeRun.of(broker, clock, call, Mode.REAL);
    }

    void create(CreateTopicRequest request, AdminCall<CreateTopicResponse> call) {
        String name = request.getName();
        List<String> groups = request.getPartitionGroupsList();
        run(call).decide(new TopicRequestDecoder(broker).decode(request), plan -> {
            // The owner of a topic on several broker groups reserves the quotas in all of them, in a fixed order.
            if (groups.size() <= 1 && call.rejectIfOverQuota(Resource.TOPIC, name)) {
                return;
            }
            if (!plan.steps().isEmpty() && plan.steps().getFirst() instanceof InheritReaders(var readers)) {
                addCopy(name, readers, plan, call);
                return;
            }
            CreateTopic command = creationOf(request, plan, call);
            if (!groups.isEmpty()) {
                new PartitionMapHandler(broker, clock).create(command, groups, call);
            } else if (!call.rejectIfPreconditionFails(reserveQueuesOfNewTopic(name, plan, call))) {
                call.proposeAndContinue(
                        command, TopicCommandOutcome.class, outcome -> pinIfPlanned(outcome, plan, call));
            }
        });
    }

    /** The request does not show that the copy gets a reserve or consumer groups, so their checks follow the plan. */
    private void addCopy(String name, List<Subscriber> inherited, Accepted plan, AdminCall<CreateTopicResponse> call) {
        Map<String, Subscriber> readers = new TreeMap<>();
        inherited.forEach(reader -> readers.putIfAbsent(reader.group(), reader));
        broker.leader().brokerGroups().stream()
                .flatMap(cluster -> cluster.members().nameServers().formerConsumerGroups(name).stream())
                .forEach(group -> readers.putIfAbsent(group, new Subscriber(group, false, List.of())));
        var command = new ExtendTopicToBrokerGroup(
                clock.millis(), name, withReserveLimits(name, plan.settings()), List.copyOf(readers.values()));
        var permissions = new TopicReserveAdmission(broker)
                .requiredPermissions(name, plan.settings().reserveBytesOr(0));
        Optional<String> problem = TopicReserveAdmission.denialText(permissions, call.caller())
                .or(() -> TopicRequestDecoder.sizeProblem(
                        name, queuesOf(plan), readers.size(), command.encode().remaining()));
        if (!call.rejectIfPreconditionFails(problem)) {
            extend(command, plan, call);
        }
    }

    private void extend(ExtendTopicToBrokerGroup command, Accepted plan, AdminCall<CreateTopicResponse> call) {
        if (command.subscribers().stream().noneMatch(reader -> rejectIfUnsupported(reader, call))
                && !call.rejectIfPreconditionFails(reserveQueuesOfNewTopic(command.name(), plan, call))) {
            call.propose(command, TopicCommandOutcome.class, outcome -> responseTo(outcome, plan));
        }
    }

    /** Pins the new topic if the plan says so. The response shows whether that has succeeded. */
    private CompletableFuture<CreateTopicResponse> pinIfPlanned(
            TopicCommandOutcome outcome, Accepted plan, AdminCall<?> call) {
        if (!(outcome instanceof TopicCommandOutcome.Created(TopicView created))
                || !plan.settings().pinned().orElse(false)) {
            return CompletableFuture.completedFuture(responseTo(outcome, plan));
        }
        return run(call)
                .tryCommand(new ConfigureTopic(clock.millis(), created.name(), TopicSettings.PIN))
                .thenApply(_ -> {
                    TopicView topic = broker.topics().topic(created.topicId()).orElse(created);
                    return responseTo(new TopicCommandOutcome.Created(topic), plan);
                });
    }

    /** Settings without a change time override nothing. Chosen settings get one. */
    private CreateTopic creationOf(CreateTopicRequest request, Accepted plan, AdminCall<?> call) {
        TopicSettings settings =
                withReserveLimits(request.getName(), plan.settings()).withPinned(Optional.empty());
        boolean chosen = request.getRetentionMillis() != 0
                || settings.whenFull().orElseThrow()
                        != broker.leader().topicDefaults().whenFullOf(request.getName())
                || settings.reserve().isPresent()
                || settings.sizeLimit().isPresent()
                || !settings.compaction().equals(CompactionPolicy.NONE)
                || !settings.publishSettings().equals(PublishSettings.NONE);
        long now = clock.millis();
        long changedMillis = chosen ? call.settingsChangeMillis(SettingsTimestamp.INITIAL_CHANGE_MILLIS, now) : 0;
        return CreateTopic.of(now, request.getName(), settings.withChangeTime(changedMillis));
    }

    void spread(SpreadTopicRequest request, AdminCall<CreateTopicResponse> call) {
        String name = request.getName();
        if (call.rejectIfInvalid(TopicRequestDecoder.formatProblem(request))) {
            return;
        }
        List<Subscriber> readers = TopicProtoConverter.toSubscribers(request.getReadersList());
        run(call).decide(new TopicRequestDecoder(broker).decode(request), plan -> {
            long now = clock.millis();
            // An older tool subtracts 1 even from the time 0.
            long changedMillis = request.getLike().getChangedMillis();
            TopicSettings settings = withReserveLimits(name, plan.settings())
                    .withCompaction(plan.settings().compaction().startingAt(0, cleanupGraceEnd(request, now)))
                    .withChangeTime(changedMillis <= 0 ? 0 : call.settingsChangeMillis(changedMillis, now));
            extend(new ExtendTopicToBrokerGroup(now, name, settings, readers), plan, call);
        });
    }

    /** A caller cannot postpone the retention for longer than a change of the cleanup policy does. */
    private long cleanupGraceEnd(SpreadTopicRequest request, long nowMillis) {
        long millis = request.getLike().getDeletesFromMillis();
        return millis > nowMillis && broker.state().features().isOn(Feature.SPREAD_CLEANUP_GRACE)
                ? Math.min(millis, RetentionGracePeriod.forAnHour(nowMillis).untilMillis())
                : 0;
    }

    private static boolean rejectIfUnsupported(Subscriber reader, AdminCall<?> call) {
        boolean hasPattern = reader.filters().stream()
                .flatMap(kept -> MessageFilter.ofRetained(kept).stream())
                .anyMatch(MessageFilter::hasPattern);
        return call.rejectIfUnsupportedGroupName(reader.group())
                || (hasPattern && call.rejectIfDisabled(Feature.TAG_PATTERNS));
    }

    private Optional<String> reserveQueuesOfNewTopic(String name, Accepted plan, AdminCall<?> call) {
        return broker.topics().topic(name).isPresent() ? Optional.empty() : call.reserveQueues(name, queuesOf(plan));
    }

    private static int queuesOf(Accepted plan) {
        return plan.settings().queueCount().orElse(0);
    }

    /** The applier checks the reserve against the limits that the leader has put into the command. */
    private TopicSettings withReserveLimits(String name, TopicSettings settings) {
        return settings.withReserve(settings.reserve()
                .map(reserve -> new TopicReserveAdmission(broker).reserveWithLimits(name, reserve.bytes())));
    }

    private CreateTopicResponse responseTo(TopicCommandOutcome outcome, Accepted plan) {
        CreateTopicResponse.Builder response = CreateTopicResponse.newBuilder();
        if (outcome instanceof TopicCommandOutcome.Created created) {
            response.setStatus(AdminResponses.OK).setTopic(AdminResponses.toProto(created.topic(), clock.millis()));
            plan.warning().ifPresent(response::setWarning);
        } else if (outcome instanceof TopicCommandOutcome.Exists exists) {
            String reason = "topic " + exists.topic().name() + " already exists with "
                    + exists.topic().queueCount() + " queues; 'argosy topic describe' shows its settings";
            response.setStatus(AdminResponses.status(AdminCode.ADMIN_CODE_ALREADY_EXISTS, reason))
                    .setTopic(AdminResponses.toProto(exists.topic(), clock.millis()));
        } else {
            response.setStatus(failureStatus(outcome));
        }
        return response.build();
    }

    private AdminStatus failureStatus(TopicCommandOutcome outcome) {
        if (outcome instanceof TopicCommandOutcome.Missing missing) {
            return TopicHandler.noSuchTopic(missing.name());
        }
        if (outcome instanceof TopicCommandOutcome.Conflict conflict) {
            return AdminResponses.invalid(conflict.reason());
        }
        if (outcome instanceof TopicCommandOutcome.TooManyQueues) {
            return AdminResponses.failedPrecondition(TopicLimits.TOO_MANY_QUEUES);
        }
        if (outcome instanceof TopicCommandOutcome.ReserveTooLarge tooLarge) {
            return new TopicReserveAdmission(broker).toRejectionStatus(tooLarge);
        }
        throw new AssertionError(outcome);
    }

    void alter(AlterTopicRequest request, AdminCall<AlterTopicResponse> call) {
        if (request.getCheckReserveOnly()) {
            preview(request, call);
            return;
        }
        run(call)
                .adoptNewestSettings(
                        request,
                        baseline -> baseline.run()
                                .alter(
                                        request,
                                        plan -> call.reserveQueues(request.getName(), queuesOf(plan)),
                                        plan -> configure(request, plan, baseline.isPartial(), call)));
    }

    private void configure(
            AlterTopicRequest request, Accepted plan, boolean isPartial, AdminCall<AlterTopicResponse> call) {
        long now = clock.millis();
        RetentionGracePeriod grace = gracePeriodOf(request, plan.settings(), call, now);
        long tooOld = countExpiringMessages(request, grace, now);
        TopicSettings settings = withReserveLimits(request.getName(), plan.settings())
                .withChangeTime(call.settingsChangeMillis(request.getChangedMillis(), now))
                .withRetentionGracePeriod(grace);
        var command = new ConfigureTopic(now, request.getName(), isPartial ? settings.asPartial() : settings);
        call.propose(command, TopicCommandOutcome.class, outcome -> {
            if (outcome instanceof TopicCommandOutcome.Altered altered) {
                boolean waits = now < altered.topic().retentionGracePeriod().untilMillis();
                // The time tells tools that the unavailable hosts will copy the change.
                TopicInfo topic = AdminResponses.toProto(altered.topic(), now).toBuilder()
                        .setChangedMillis(altered.topic().lastChangeMillis())
                        .build();
                return accepted(topic, plan, waits ? tooOld : 0);
            }
            return AlterTopicResponse.newBuilder()
                    .setStatus(failureStatus(outcome))
                    .build();
        });
    }

    /** Responds with the current topic, which shows the wanted reserve so that tools can recognize an older broker. */
    private void preview(AlterTopicRequest request, AdminCall<AlterTopicResponse> call) {
        if (call.rejectIfPreconditionFails(broker.leader().proposer().fence().closedReason())) {
            return;
        }
        String name = request.getName();
        var builder = request.getPreview().toBuilder().setName(name).clearReserveBytes();
        AlterTopicRequest change = request.hasReserveBytes()
                ? builder.setReserveBytes(request.getReserveBytes()).build()
                : builder.build();
        var limits = new BrokerGroupLimits(broker, call.caller()) {
            // Without a preview, only the reserve of a larger change is checked.
            @Override
            public Optional<String> backlogProblem(TopicView before, TopicView after) {
                return request.hasPreview() ? super.backlogProblem(before, after) : Optional.empty();
            }
        };
        new TopicChangeRun(broker, clock, call, Mode.PREVIEW, limits, broker.topics()::topic, call::end)
                .adoptNewestSettings(change, baseline -> preview(change, baseline.run(), call));
    }

    private void preview(AlterTopicRequest change, TopicChangeRun run, AdminCall<AlterTopicResponse> call) {
        String name = change.getName();
        run.alter(change, plan -> forecastQueues(name, queuesOf(plan), call), plan -> {
            TopicView topic = run.topics().apply(name).orElse(null);
            if (topic == null) {
                call.end(TopicHandler.noSuchTopic(name));
                return;
            }
            long now = clock.millis();
            var info = AdminResponses.toProto(topic, now).toBuilder()
                    .setReserveBytes(plan.settings().reserveBytesOr(topic.reserveBytes()));
            long tooOld = countExpiringMessages(change, gracePeriodOf(change, plan.settings(), call, now), now);
            call.respond(accepted(info.build(), plan, tooOld));
        });
    }

    private Optional<String> forecastQueues(String name, int queueCount, AdminCall<?> call) {
        return queueCount == 0
                ? Optional.empty()
                : new CreationQuotaForecast(broker.quotas(), call.caller().user(), Optional.empty())
                        .addTopic(name, queueCount, List.of());
    }

    private static AlterTopicResponse accepted(TopicInfo topic, Accepted plan, long tooOld) {
        return AlterTopicResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setTopic(topic)
                .setSpaceWarning(plan.warning().orElse(""))
                .setTooOldThen(tooOld)
                .addAllSteps(plan.steps().stream()
                        .flatMap(step -> step.description().stream())
                        .toList())
                .build();
    }

    private static RetentionGracePeriod gracePeriodOf(
            AlterTopicRequest request, TopicSettings settings, AdminCall<?> call, long nowMillis) {
        boolean mayDelete = settings.retention().isPresent()
                || settings.sizeLimit().isPresent()
                || settings.compaction().givenCleanup().isPresent();
        return mayDelete && !request.getAtOnce() && call.allReplicasSupportUndo()
                ? RetentionGracePeriod.forAnHour(nowMillis)
                : RetentionGracePeriod.NONE;
    }

    /** Returns how many messages are older than the requested retention when it takes effect. */
    private long countExpiringMessages(AlterTopicRequest request, RetentionGracePeriod grace, long nowMillis) {
        TopicView topic = broker.topics().topic(request.getName()).orElse(null);
        if (topic == null || request.getRetentionMillis() == 0) {
            return 0;
        }
        long millis = Math.max(nowMillis, grace.untilMillis()) - request.getRetentionMillis();
        QueueIndex queues = broker.state().queues();
        return IntStream.range(0, topic.queueCount())
                .mapToLong(queueId -> {
                    long first = queues.minOffset(topic.topicId(), queueId);
                    return Math.max(0, queues.estimateOffsetAt(topic.topicId(), queueId, millis) - first);
                })
                .sum();
    }

    /** Runs {@code restore} if the other copies allow it. The owner of a partition map checks them itself. */
    void admitRestore(UndeleteRequest request, AdminCall<?> call, Runnable restore) {
        TopicView topic = broker.topics().topicIncludingDeleted(request.getId()).orElse(null);
        if (topic == null || !topic.name().equals(request.getName()) || request.getReplacesAllCopies()) {
            restore.run();
            return;
        }
        PartitionMap map = topic.partitionMap().orElse(null);
        if (map != null && (!topic.isDeleted() || map.owner().equals(broker.groupName()))) {
            restore.run();
            return;
        }
        var change = new TopicChange.Restore(
                UndeleteHandler.nameAfterUndelete(request),
                TopicCopy.of(topic),
                request.getDryRun() || request.getOnlyCopy(),
                topic,
                request.getReplace());
        run(call).decide(change, plan -> restore.run());
    }

    void delete(DeleteTopicRequest request, AdminCall<DeleteTopicResponse> call) {
        Runnable deleteHere = () -> deleteOwnCopy(request, call);
        Optional<TopicView> pinned = broker.topics().topic(request.getName()).filter(TopicView::pinned);
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (!request.getRequireAllGroups() && !request.getAllCopies()) {
            deleteHere.run();
        } else if (pinned.isEmpty() || cluster == null || !cluster.isOnEverywhere(Feature.PARTITION_MAPS)) {
            run(call).deleteCopies(request, deleteHere);
        } else {
            // Concurrent deletions share this survey. Nobody can be adding a copy of a pinned topic.
            call.after(cluster.survey(), view -> {
                if (view.lacksOtherCopy(pinned.get(), request.getRequireAllGroups())) {
                    deleteHere.run();
                } else {
                    run(call).deleteCopies(request, deleteHere);
                }
            });
        }
    }

    private void deleteOwnCopy(DeleteTopicRequest request, AdminCall<DeleteTopicResponse> call) {
        Optional<TopicView> topic = broker.topics().topic(request.getName());
        if (request.hasTopicId() && !topic.map(TopicView::topicId).equals(Optional.of(request.getTopicId()))) {
            call.end(TopicHandler.noSuchTopic(request.getName() + " with this ID"));
            return;
        }
        long now = clock.millis();
        long untilMillis = call.restorableUntil(request.getForGood(), now);
        var maps = new PartitionMapHandler(broker, clock);
        boolean relay = request.getAllCopies() || request.getRequireAllGroups();
        if (topic.isPresent() && maps.deletesAllParts(topic.get(), relay)) {
            maps.delete(topic.get(), untilMillis, relay, call);
            return;
        }
        call.propose(new DeleteTopic(now, request.getName(), untilMillis), TopicCommandOutcome.class, outcome -> {
            DeleteTopicResponse.Builder response = DeleteTopicResponse.newBuilder();
            if (outcome instanceof TopicCommandOutcome.Deleted) {
                broker.quotas().release(Resource.TOPIC, request.getName());
                response.setStatus(AdminResponses.OK).setUntilMillis(untilMillis);
            } else {
                response.setStatus(failureStatus(outcome));
            }
            return response.build();
        });
    }
}
