package io.argosy.broker.leader.topic;

import static io.argosy.broker.leader.topic.TopicPlan.Cause.INVALID;
import static io.argosy.broker.leader.topic.TopicPlan.Cause.PRECONDITION;
import static io.argosy.broker.leader.topic.TopicPlan.Cause.TEMPORARY;

import io.argosy.broker.leader.cluster.TopicCopies;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.leader.topic.TopicPlan.ChangeCopy;
import io.argosy.broker.leader.topic.TopicPlan.DeleteCopy;
import io.argosy.broker.leader.topic.TopicPlan.Rejected;
import io.argosy.broker.leader.topic.TopicPlan.Step;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicSettingsCheck;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.OutageRemedy;
import io.argosy.wire.route.RouteSource.TopicQueues;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The rules between the copies of a topic (ADR 95). A FIFO, compacted or pinned topic without a partition map has one host, and
 * all hosts have the same type and priority levels. Methods throw a {@link Rejection}.
 */
record CopyRules(String name, Optional<TopicView> local, TopicCopies others) {

    /** Requires that this broker group can have the wanted copy beside the others. */
    void admit(TopicCopy wanted) {
        requireNoConflictingClaim(wanted);
        for (var other : others.byHost().entrySet()) {
            Optional<String> reason = conflict(wanted, other.getValue()).or(this::reasonNotToBecomeSecondHost);
            if (reason.isPresent()) {
                throw conflictWith(other.getKey(), reason.get());
            }
        }
        if (mayConflictWithUnreachableCopy(wanted)) {
            requireReachable(others.unreachable());
        } else if (!wanted.isPlain()) {
            requireReachable(others.absent());
        }
    }

    /**
     * Requires that a new or restored copy moves no key of an ordered topic (ADR 94).
     *
     * @param extendsUnusedList whether the copy may join a list without messages, as tools create a topic host by host
     */
    void requireSameQueueList(TopicCopy wanted, boolean extendsUnusedList) {
        Map<String, TopicReport> hosts = new TreeMap<>(others.reports());
        hosts.values().removeIf(report -> !hasQueueListWith(wanted, report));
        for (var host : hosts.entrySet()) {
            Integer listedQueues = host.getValue().otherHostQueues().get(others.ownGroup());
            if (listedQueues != null) {
                requireListedQueues(wanted, listedQueues, host.getKey());
                return;
            }
        }
        hosts.forEach((host, report) -> {
            if (!extendsUnusedList || report.isUsed()) {
                throw conflictWith(host, OrderedTopics.fixedHostsText(name));
            }
            requireReachable(others.unreachable().stream()
                    .filter(report.otherHostQueues()::containsKey)
                    .toList());
        });
    }

    /** The other rules cover the topics that have one host or a partition map. */
    private boolean hasQueueListWith(TopicCopy wanted, TopicReport report) {
        return ResourceNames.creatableBySend(name)
                && wanted.partitionMap().isEmpty()
                && report.copy()
                        .filter(copy -> copy.ordered() && singleHostReason(copy).isEmpty())
                        .isPresent();
    }

    private void requireListedQueues(TopicCopy wanted, int listedQueues, String host) {
        if (!wanted.ordered() || wanted.queueCount() != listedQueues) {
            String reason =
                    "topic " + name + " is ordered, and its keys would move unless broker group " + others.ownGroup()
                            + " gets its " + listedQueues + " ordered queues back. Run: "
                            + OrderedTopics.recreationCommand(name, others.ownGroup(), listedQueues);
            // With a host, the remoting handler sends an ordinary update there.
            throw new Rejection(
                    new Rejected(PRECONDITION, reason, wanted.ordered() ? Optional.empty() : Optional.of(host)));
        }
    }

    /** A first send must not add a host, and must not wait for a broker group that is unlikely to have the topic. */
    void requireUnusedName() {
        Map<String, TopicCopy> copies = others.byHost();
        if (!copies.isEmpty()) {
            throw conflictWith(copies.keySet().iterator().next(), "topic " + name + " is not hosted here");
        }
        if (others.reports().values().stream()
                .anyMatch(report -> !report.claims().isEmpty())) {
            throw concurrentChange();
        }
        requireReachable(others.immovableHost().stream()
                .filter(host -> !others.reports().containsKey(host))
                .toList());
    }

    /** A copy that lacks a change of a deleted one belongs to another topic, and would adopt the restored settings. */
    void requireNoOlderSettings(TopicView restored) {
        others.reports().forEach((host, report) -> {
            boolean isOlder =
                    report.topic().map(copy -> lacksChangeOf(copy, restored)).orElse(false);
            if (isOlder && ResourceNames.creatableBySend(name)) {
                throw conflictWith(
                        host,
                        "the name is taken by another topic " + name
                                + ", which would get the restored settings. Use --as NAME, or"
                                + " --replace without --broker-group");
            }
        });
    }

    /** A replacement gives its settings to all hosts. Settings without a change time must not shorten their retention. */
    void requireNoLongerRetention(TopicView restored) {
        requireReachable(others.downHosts());
        others.reports().forEach((host, report) -> {
            Duration retention = report.topic().map(TopicView::retention).orElse(Duration.ZERO);
            if (retention.compareTo(restored.retention()) > 0) {
                throw conflictWith(
                        host,
                        "the restored copy would shorten the retention of another topic " + name
                                + ". Use --as NAME, or --replace without --broker-group");
            }
        });
    }

    private static boolean lacksChangeOf(TopicView copy, TopicView restored) {
        if (restored.changedMillis() != 0) {
            return restored.clusterWideSettings().isNewerThan(copy.clusterWideSettings());
        }
        return copy.lastChangeMillis() < restored.lastChangeMillis()
                || (copy.changedMillis() == 0 && !copy.partialChanges().covers(restored.partialChanges()));
    }

    /** A further copy would be open to clients. */
    void requireNoImport() {
        others.reports().forEach((host, report) -> {
            if (report.topic().filter(TopicView::isImporting).isPresent()) {
                throw conflictWith(host, TopicPlacementPolicy.importingText(name, "another broker group"));
            }
        });
    }

    /** A tool that asks every broker group stops at an error, so a new topic that can be drained is accepted. */
    void requireNoObstacleToDrain(TopicCopy wanted) {
        String reason = "broker group " + others.ownGroup() + " is being drained";
        Map<String, TopicCopy> copies = others.byHost();
        if (!copies.isEmpty()) {
            throw conflictWith(copies.keySet().iterator().next(), reason + ", so it gets no copy of topic " + name);
        }
        if (wanted.ordered() || singleHostReason(wanted).isPresent()) {
            throw new Rejection(
                    PRECONDITION,
                    reason + ", and topic " + name + " could not leave it. Create the topic in another broker group");
        }
    }

    /** The queues of a map's owner become the first partitions, and a spread topic lists its queues by the names of their hosts. */
    void requireFirstHost(String firstOtherHost) {
        if (firstOtherHost.compareTo(others.ownGroup()) < 0) {
            throw conflictWith(
                    firstOtherHost,
                    "topic " + name
                            + " must be pinned through its first host, or its keys would move; omit --broker-group");
        }
    }

    void requireAllHostsReachable() {
        requireReachable(others.unreachable());
    }

    /** Returns the steps that give all hosts the wanted type. A host with a compatible change in progress needs none. */
    List<Step> changeTypeOfCopies(TopicCopy wanted, TopicSettings requested) {
        requireNoConflictingClaim(wanted);
        requireReachable(others.unreachable());
        int levels = wanted.type() == TopicType.PRIORITY ? wanted.queueCount() : 0;
        List<Step> steps = new ArrayList<>();
        others.reports().forEach((host, report) -> {
            TopicCopy copy = report.copy().orElse(wanted);
            if (report.claims().isEmpty() && !haveSameType(copy, wanted)) {
                if (copy.type() != wanted.type() && requested.type().isEmpty()) {
                    throw conflictWith(
                            host, "a copy of topic " + name + " is of type " + typeOf(copy) + ", so also set the type");
                }
                Rejection.throwIfPresent(INVALID, TopicSettingsCheck.reductionReason(name, copy.queueCount(), levels));
                if (levels > copy.queueCount() && requested.queueCount().isEmpty()) {
                    throw conflictWith(
                            host,
                            "a copy of topic " + name + " has " + copy.queueCount() + " queues, and "
                                    + TopicPlacementPolicy.unequalLevelsText(levels));
                }
                Optional<TopicType> newType =
                        copy.type() == wanted.type() ? Optional.empty() : Optional.of(wanted.type());
                steps.add(new ChangeCopy(host, newType, levels));
            }
        });
        return steps;
    }

    List<Step> deleteCopies(TopicChange.Delete deletion) {
        requireNoConflictingClaim(TopicChange.Delete.CLAIM);
        if (deletion.needsAllGroups() || !others.routes().isEmpty()) {
            requireReachable(others.unreachable());
        }
        if (!deletion.allCopies()) {
            return List.of();
        }
        Map<String, TopicCopy> copies = others.byHost();
        if (local.flatMap(TopicView::partitionMap).isPresent()) {
            // The owner deletes the other parts.
            copies.values().removeIf(copy -> copy.partitionMap().isPresent());
        }
        boolean hasParts =
                copies.values().stream().anyMatch(copy -> copy.partitionMap().isPresent());
        return copies.keySet().stream()
                .<Step>map(host -> new DeleteCopy(host, hasParts))
                .toList();
    }

    private void requireNoConflictingClaim(TopicCopy wanted) {
        for (TopicReport report : others.reports().values()) {
            // The existing copy then gives a permanent reason.
            boolean isDecided =
                    report.copy().isPresent() && singleHostReason(wanted).isPresent();
            if (!isDecided
                    && report.claims().stream()
                            .anyMatch(claim -> conflict(wanted, claim).isPresent())) {
                throw concurrentChange();
            }
        }
    }

    /** Returns why two broker groups cannot host these copies. Each has its own retry and dead-letter topics. */
    private Optional<String> conflict(TopicCopy wanted, TopicCopy other) {
        if ((!ResourceNames.creatableBySend(name) && wanted.type() != TopicType.FIFO)
                || wanted.partitionMap().filter(other::isPartOf).isPresent()) {
            return Optional.empty();
        }
        if (singleHostReason(other).isPresent()) {
            return singleHostReason(other);
        }
        if (wanted.pinned()) {
            return Optional.of("without a partition map, a pinned topic must be hosted on one broker group");
        }
        if (singleHostReason(wanted).isPresent()) {
            return singleHostReason(wanted);
        }
        if (other.ordered() && !wanted.ordered()) {
            return Optional.of(OrderedTopics.fixedHostsText(name));
        }
        return haveSameType(wanted, other)
                ? Optional.empty()
                : Optional.of("topic " + name + " is of type " + typeOf(other) + ", not " + typeOf(wanted));
    }

    private Optional<String> reasonNotToBecomeSecondHost() {
        if (others.byHost().size() != 1 || local.isPresent() || !ResourceNames.creatableBySend(name)) {
            return Optional.empty();
        }
        return others.reports().values().stream()
                .flatMap(report -> report.reasonNotToSpread().stream())
                .findFirst();
    }

    private boolean mayConflictWithUnreachableCopy(TopicCopy wanted) {
        boolean affectsAllHosts = wanted.type() == TopicType.PRIORITY || wanted.ordered();
        boolean existsElsewhere = !others.routes().isEmpty() || !others.byHost().isEmpty();
        return singleHostReason(wanted).isPresent()
                || others.immovableHost().isPresent()
                || (affectsAllHosts && existsElsewhere)
                || others.routes().stream().anyMatch(TopicQueues::isPriority);
    }

    Optional<String> singleHostReason(TopicCopy copy) {
        return TopicPlacementPolicy.singleHostReason(
                name,
                copy.type() == TopicType.FIFO,
                copy.compacted() && copy.partitionMap().isEmpty(),
                copy.pinned());
    }

    static boolean haveSameType(TopicCopy first, TopicCopy second) {
        return first.type() == second.type()
                && (first.type() != TopicType.PRIORITY || first.queueCount() == second.queueCount());
    }

    private static String typeOf(TopicCopy copy) {
        return switch (copy.type()) {
            case NORMAL -> "normal";
            case FIFO -> "fifo";
            case PRIORITY -> "priority with " + copy.queueCount() + " queues";
        };
    }

    private static void requireReachable(List<String> unreachable) {
        if (!unreachable.isEmpty()) {
            String group = unreachable.get(0);
            throw new Rejection(
                    TEMPORARY,
                    "broker group " + group + " is unreachable, so nothing was changed. " + OutageRemedy.of(group));
        }
    }

    private static Rejection conflictWith(String host, String reason) {
        return new Rejection(
                new Rejected(PRECONDITION, reason + ". It exists in broker group " + host, Optional.of(host)));
    }

    private static Rejection concurrentChange() {
        return new Rejection(TEMPORARY, "another broker group is changing the topic; try again");
    }
}
