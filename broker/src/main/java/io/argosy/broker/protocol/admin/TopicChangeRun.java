package io.argosy.broker.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.Message;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.TopicCopies;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.cluster.TopicSurveyor.HostSettings;
import io.argosy.broker.leader.topic.HostLimits;
import io.argosy.broker.leader.topic.TopicChange;
import io.argosy.broker.leader.topic.TopicPlan;
import io.argosy.broker.leader.topic.TopicPlan.Accepted;
import io.argosy.broker.leader.topic.TopicPlan.Step;
import io.argosy.broker.leader.topic.TopicRules;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.settings.SettingsSynchronizer;
import io.argosy.broker.state.topic.TopicSettingsMerge;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.TopicType;
import io.grpc.MethodDescriptor;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Collects the copies of a topic, has {@link TopicRules} decide the change, and runs the steps of its plan, on the leader. A dry
 * run takes the same path, but claims nothing and only checks each step.
 *
 * @param topics finds the topics of this broker group
 * @param rejected receives the error, in place of the call's continuation
 */
record TopicChangeRun(
        AdminDependencies broker,
        InstantSource clock,
        AdminCall<?> call,
        Mode mode,
        HostLimits limits,
        Function<String, Optional<TopicView>> topics,
        Consumer<AdminStatus> rejected) {

    enum Mode {
        REAL,
        /** A dry run of one change against the current state. */
        PREVIEW,
        /** A dry run within a sequence, whose earlier changes can free quotas. */
        SEQUENCE
    }

    static TopicChangeRun of(AdminDependencies broker, InstantSource clock, AdminCall<?> call, Mode mode) {
        var limits = new BrokerGroupLimits(broker, call.caller());
        return new TopicChangeRun(broker, clock, call, mode, limits, broker.topics()::topic, call::end);
    }

    void decide(TopicChange change, Consumer<Accepted> next) {
        TopicCopy claim = change.claim(topics.apply(change.name())).orElse(null);
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (claim == null) {
            decideAlone(change, next);
        } else if (cluster == null) {
            call.rejectNoLeader();
        } else {
            call.after(survey(cluster, change.name(), claim), others -> {
                // The sequence first gives the present hosts the settings of a new copy.
                boolean followsHosts = mode == Mode.SEQUENCE && change instanceof TopicChange.Create;
                decide(change, followsHosts ? others.after(copy -> claim) : others, next);
            });
        }
    }

    /** Decides without a survey, as if no running broker group had the topic. */
    void decideAlone(TopicChange change, Consumer<Accepted> next) {
        String name = change.name();
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (cluster == null) {
            decide(change, TopicCopies.none(broker.groupName()), next);
            return;
        }
        var known = cluster.topicSurveyor()
                .recall(
                        name,
                        () -> cluster.immovableTopics().absentHostOf(name),
                        others -> plan(change, others) instanceof TopicPlan.Rejected);
        call.after(known, others -> decide(change, others, next));
    }

    private TopicPlan plan(TopicChange change, TopicCopies others) {
        return TopicRules.plan(change, topics.apply(change.name()), others, limits);
    }

    private CompletableFuture<TopicCopies> survey(BrokerGroupCluster cluster, String name, TopicCopy claim) {
        if (mode == Mode.REAL) {
            call.beforeResponse(cluster.topicSurveyor().claim(name, claim)::release);
        }
        // The other broker groups must know this one, so that they ask it before they pin the same name.
        CompletableFuture<?> announced = claim.pinned() ? cluster.announce() : completedFuture(null);
        return announced.thenCompose(done ->
                cluster.topicSurveyor().survey(name, cluster.immovableTopics().hostOf(name)));
    }

    private void decide(TopicChange change, TopicCopies others, Consumer<Accepted> next) {
        TopicPlan plan = plan(change, others);
        if (plan instanceof TopicPlan.Rejected rejection) {
            rejected.accept(statusOf(rejection));
        } else {
            next.accept((Accepted) plan);
        }
    }

    /**
     * Decides an alteration, and runs its steps.
     *
     * @param quota counts the plan's queues before the first step, or returns why they exceed the caller's quota
     */
    void alter(AlterTopicRequest request, Function<Accepted, Optional<String>> quota, Consumer<Accepted> next) {
        Consumer<Accepted> runSteps = plan -> quota.apply(plan)
                .map(AdminResponses::failedPrecondition)
                .ifPresentOrElse(
                        rejected, () -> runInTurn(plan.steps(), step -> run(step, request), () -> next.accept(plan)));
        decide(new TopicRequestDecoder(broker).decode(request, mode != Mode.REAL), runSteps);
    }

    /**
     * The start of a change of settings.
     *
     * @param run finds the topic with the newest settings of the running hosts
     * @param isPartial whether the change must replace only the settings that it names
     */
    record Baseline(TopicChangeRun run, boolean isPartial) {}

    /**
     * Adopts the settings of another copy, if they are newer. A change of this copy would otherwise make its outdated settings the
     * newest, which all hosts adopt. A dry run does not store them.
     */
    void adoptNewestSettings(AlterTopicRequest request, Consumer<Baseline> next) {
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (cluster == null || !TopicProtoConverter.toSettings(request).hasClusterWideSettings()) {
            next.accept(new Baseline(this, /* isPartial= */ false));
            return;
        }
        boolean asksAll = canChangePartially(request.getName());
        var baseline = cluster.topicSurveyor()
                .surveyHosts(request.getName(), asksAll)
                .thenCompose(hosts -> {
                    CompletableFuture<TopicChangeRun> adopted = completedFuture(this);
                    for (TopicView copy : copiesToAdopt(hosts, request)) {
                        adopted = adopted.thenCompose(run -> run.adopt(copy, cluster));
                    }
                    return adopted.thenApply(
                            run -> new Baseline(run, run.needsPartialChange(request.getName(), hosts)));
                });
        call.after(baseline, next);
    }

    /** Returns the copy with the newest complete settings, and those with partial changes, in the order of their changes. */
    private static List<TopicView> copiesToAdopt(HostSettings hosts, AlterTopicRequest request) {
        // Another host can already have this change, from the same tool.
        long beforeMillis = request.getChangedMillis() == 0 ? Long.MAX_VALUE : request.getChangedMillis();
        List<TopicView> earlier = hosts.copies().stream()
                .filter(copy -> copy.lastChangeMillis() < beforeMillis)
                .toList();
        Optional<TopicView> newest = earlier.stream()
                .filter(copy -> copy.changedMillis() != 0)
                .max(Comparator.comparingLong(TopicView::changedMillis));
        Stream<TopicView> withoutChangeTime = earlier.stream().filter(copy -> copy.changedMillis() == 0);
        return Stream.concat(newest.stream(), withoutChangeTime)
                .sorted(Comparator.comparingLong(TopicView::lastChangeMillis))
                .toList();
    }

    private boolean canChangePartially(String name) {
        return broker.state().features().isOn(Feature.PARTIAL_CHANGES)
                && topics.apply(name).map(topic -> topic.changedMillis() == 0).orElse(false);
    }

    /** Settings without a change time must not replace different ones of another host, which may be down (ADR 152). */
    private boolean needsPartialChange(String name, HostSettings hosts) {
        TopicView own = topics.apply(name).orElse(null);
        if (own == null || !canChangePartially(name)) {
            return false;
        }
        return !hosts.isComplete()
                || hosts.copies().stream()
                        .anyMatch(copy -> copy.changedMillis() == 0
                                && !copy.clusterWideSettings().equals(own.clusterWideSettings()));
    }

    private CompletableFuture<TopicChangeRun> adopt(TopicView copy, BrokerGroupCluster cluster) {
        return new SettingsSynchronizer(broker.state().topics(), broker.state().consumerGroups())
                .toLocalCommand(copy, cluster.lowestFeatureLevel(), clock.millis())
                .map(this::adopt)
                .orElse(completedFuture(this));
    }

    /** If the command fails, the periodic synchronization repeats it. */
    private CompletableFuture<TopicChangeRun> adopt(ConfigureTopic command) {
        if (mode == Mode.REAL) {
            return tryCommand(command).thenApply(_ -> this);
        }
        Function<String, Optional<TopicView>> assumed =
                name -> topics.apply(name).map(topic -> name.equals(command.name()) ? after(command, topic) : topic);
        return completedFuture(new TopicChangeRun(broker, clock, call, mode, limits, assumed, rejected));
    }

    /** The topic keeps its reserve, because the limits count the stored one. */
    private static TopicView after(ConfigureTopic command, TopicView topic) {
        var copy = new ConfigureTopic(
                command.timestampMillis(), command.name(), command.settings().withReserve(Optional.empty()), true);
        TopicView changed = TopicSettingsMerge.apply(copy, topic, 0, command.timestampMillis());
        return changed.settingsConflict().isPresent() ? topic : changed;
    }

    /** Completes when the command has been applied or has failed. */
    CompletableFuture<Void> tryCommand(Command command) {
        var ended = new CompletableFuture<Void>();
        broker.leader().proposer().propose(command, _ -> ended.complete(null));
        return ended;
    }

    private CompletableFuture<AdminStatus> run(Step step, AlterTopicRequest request) {
        if (!(step instanceof TopicPlan.ChangeCopy copy)) {
            return new PartitionMapHandler(broker, clock).run(step, request.getName(), mode, call);
        }
        // Every host checks its own part of a sequence.
        if (mode == Mode.SEQUENCE || (mode == Mode.PREVIEW && request.getPassedOn())) {
            return completedFuture(AdminResponses.OK);
        }
        var change = request.toBuilder().clearTargetBrokerGroup().setQueueCount(copy.queueCount());
        copy.newType().ifPresent(type -> change.setType(TopicType.valueOf("TOPIC_TYPE_" + type)));
        return relay(
                copy.host(), AdminGrpc.getAlterTopicMethod(), mode == Mode.REAL ? change.build() : previewOf(change));
    }

    private static AlterTopicRequest previewOf(AlterTopicRequest.Builder change) {
        var check = AlterTopicRequest.newBuilder().setName(change.getName()).setCheckReserveOnly(true);
        if (change.hasReserveBytes()) {
            check.setReserveBytes(change.getReserveBytes());
        }
        return check.setPreview(change.setPassedOn(true)).build();
    }

    /** Deletes the other copies, as far as the request asks for it. */
    void deleteCopies(DeleteTopicRequest request, Runnable next) {
        Function<Step, CompletableFuture<AdminStatus>> deleteCopy = step -> {
            var copy = (TopicPlan.DeleteCopy) step;
            var deletion = DeleteTopicRequest.newBuilder()
                    .setName(request.getName())
                    .setRequireAllGroups(copy.needsAllGroups());
            return relay(copy.host(), AdminGrpc.getDeleteTopicMethod(), deletion.build());
        };
        decide(
                new TopicChange.Delete(request.getName(), request.getAllCopies(), request.getRequireAllGroups()),
                plan -> runInTurn(plan.steps(), deleteCopy, next));
    }

    private <Q, A extends Message> CompletableFuture<AdminStatus> relay(
            String host, MethodDescriptor<Q, A> method, Q request) {
        return call.sendTo(host, method, request).thenApply(AuditEventFormatter::outcome);
    }

    private void runInTurn(List<Step> steps, Function<Step, CompletableFuture<AdminStatus>> runner, Runnable next) {
        if (steps.isEmpty()) {
            next.run();
            return;
        }
        call.after(runner.apply(steps.get(0)), status -> {
            if (AdminResponses.isFailure(status)) {
                rejected.accept(status);
            } else {
                runInTurn(steps.subList(1, steps.size()), runner, next);
            }
        });
    }

    private static AdminStatus statusOf(TopicPlan.Rejected rejection) {
        AdminStatus status = switch (rejection.cause()) {
            case INVALID -> AdminResponses.invalid(rejection.text());
            case NOT_FOUND -> AdminResponses.notFound(rejection.text());
            case PRECONDITION -> AdminResponses.failedPrecondition(rejection.text());
            case TEMPORARY -> AdminResponses.temporaryFailure(rejection.text());
        };
        return rejection
                .host()
                .map(host -> status.toBuilder().setHost(host).build())
                .orElse(status);
    }
}
