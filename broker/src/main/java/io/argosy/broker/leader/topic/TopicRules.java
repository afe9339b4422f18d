package io.argosy.broker.leader.topic;

import static io.argosy.broker.leader.topic.Rejection.throwIfPresent;
import static io.argosy.broker.leader.topic.TopicPlan.Cause.INVALID;
import static io.argosy.broker.leader.topic.TopicPlan.Cause.NOT_FOUND;
import static io.argosy.broker.leader.topic.TopicPlan.Cause.PRECONDITION;

import io.argosy.broker.leader.cluster.TopicCopies;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.topic.TopicChange.Alter;
import io.argosy.broker.leader.topic.TopicChange.Create;
import io.argosy.broker.leader.topic.TopicChange.Source;
import io.argosy.broker.leader.topic.TopicPlan.Accepted;
import io.argosy.broker.leader.topic.TopicPlan.Step;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.PartTable;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicSettingsCheck;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.OutageRemedy;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.text.SizeLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Decides a change of a topic. The appliers repeat the checks that a concurrent command can invalidate. */
public final class TopicRules {
    private final String name;
    private final Optional<TopicView> local;
    private final TopicCopies others;
    private final HostLimits limits;
    private final List<Step> steps = new ArrayList<>();

    private TopicRules(String name, Optional<TopicView> local, TopicCopies others, HostLimits limits) {
        this.name = name;
        this.local = local;
        this.others = others;
        this.limits = limits;
    }

    /**
     * Returns why the change is rejected, or how it is made. It changes nothing.
     *
     * @param local the topic of that name in this broker group
     * @param others only the broker groups that are down, unless the change has a {@linkplain TopicChange#claim claim}
     */
    public static TopicPlan plan(TopicChange change, Optional<TopicView> local, TopicCopies others, HostLimits limits) {
        var rules = new TopicRules(change.name(), local, others, limits);
        try {
            return rules.decide(change);
        } catch (Rejection rejection) {
            return rejection.plan;
        }
    }

    private Accepted decide(TopicChange change) {
        if (change instanceof Create creation) {
            return create(creation);
        }
        if (change instanceof Alter alteration) {
            return alter(alteration);
        }
        if (change instanceof TopicChange.Restore restore) {
            restore(restore);
        } else {
            steps.addAll(copyRules().deleteCopies((TopicChange.Delete) change));
        }
        return accept(TopicSettings.NONE, Optional.empty());
    }

    private void restore(TopicChange.Restore change) {
        if (!change.isFirstStep()) {
            copyRules().admit(change.copy());
            return;
        }
        if (!change.deleted().isImporting()) {
            copyRules().requireNoImport();
        }
        copyRules().requireSameQueueList(change.copy(), /* extendsUnusedList= */ true);
        copyRules().admit(change.copy());
        if (!change.replaces()) {
            copyRules().requireNoOlderSettings(change.deleted());
        } else if (change.deleted().changedMillis() == 0) {
            copyRules().requireNoLongerRetention(change.deleted());
        }
    }

    public static String noSuchTopicText(String name) {
        return "there is no topic " + name + "; run 'argosy topic list' to list the topics";
    }

    /** Also applies to the reserve of a namespace. */
    public static Optional<String> reserveRangeProblem(long bytes) {
        return bytes < 0 || bytes > TopicLimits.RESERVE_BYTES_MAX
                ? Optional.of("a reserve must be at most " + SizeLimits.format(TopicLimits.RESERVE_BYTES_MAX) + ", not "
                        + Long.toUnsignedString(bytes) + " bytes")
                : Optional.empty();
    }

    private Accepted create(Create change) {
        TopicCopy copy = change.copy();
        TopicCopies rivals = change.source() == Source.OPERATOR ? others.withoutAbsentHost() : others;
        if (change.source() == Source.AUTOMATIC) {
            copyRules().requireUnusedName();
        } else if (change.claim(local).isPresent()) {
            if (local.isEmpty()) {
                copyRules().requireSameQueueList(copy, change.source() != Source.SPREAD);
            }
            // A migration creates its own copies as an operator.
            if (local.isEmpty() && change.source() != Source.OPERATOR) {
                copyRules().requireNoImport();
            }
            if (change.source() == Source.BROADCAST && limits.isDraining()) {
                copyRules().requireNoObstacleToDrain(copy);
            }
            new CopyRules(name, local, rivals).admit(copy);
        }
        throwIfPresent(INVALID, ResourceNames.topicNameError(name));
        if (change.source() == Source.SPREAD) {
            requireFeature(Feature.SETTINGS_SYNC);
            throwIfPresent(INVALID, copyRules().singleHostReason(copy));
        }
        TopicSettings settings = change.settings();
        if (settings.whenFull().orElse(FullLogPolicy.DELETE_OLDEST) != FullLogPolicy.DELETE_OLDEST) {
            requireFeature(Feature.SETTINGS);
        }
        if (copy.type() != TopicType.NORMAL) {
            requireFeature(Feature.ORDER);
        }
        if (copy.pinned()) {
            requireFeature(Feature.KAFKA_PROTOCOL);
        }
        requireValid(settings, Optional.empty());
        if (!change.partitionGroups().isEmpty()) {
            // Each part checks its own capacity.
            requireFeature(Feature.PARTITION_MAPS);
            if (local.isEmpty() && limits.isDraining()) {
                copyRules().requireNoObstacleToDrain(change.pinned().copy());
            }
        } else if (local.isEmpty() && isFurtherCopy(change)) {
            return addCopy(settings);
        } else if (local.isEmpty()) {
            requireCapacity(settings, 0, 0);
        }
        if (change.source() == Source.SPREAD) {
            settings = withPartialChangesOfHosts(settings);
        }
        return accept(settings, others.absentHost().map(this::replacementWarning));
    }

    /** A new copy has the values of the partial changes, and must pass them on if it outlasts the other copies. */
    private TopicSettings withPartialChangesOfHosts(TopicSettings settings) {
        TopicSettings changes = newestCopy().map(TopicView::partialChanges).orElse(TopicSettings.NONE);
        if (changes.equals(TopicSettings.NONE) || !limits.features().isOn(Feature.PARTIAL_CHANGES)) {
            return settings;
        }
        // With an earlier time, the synchronization starts the grace period of a retention that the copy still lacks.
        boolean lacksRetention =
                changes.retention().isPresent() && !changes.retention().equals(settings.retention());
        return settings.withPartialChanges(
                lacksRetention ? changes.withChangeTime(changes.changedMillis() - 1) : changes);
    }

    /** A spread brings its own settings and consumer groups, and a first send never adds a copy beside an available one. */
    private boolean isFurtherCopy(Create change) {
        return (change.source() == Source.OPERATOR || change.source() == Source.BROADCAST)
                && !change.copy().pinned()
                && limits.features().isOn(Feature.SETTINGS_SYNC)
                && (newestCopy().isPresent() || !others.downHosts().isEmpty());
    }

    /** The defaults of a retry or dead-letter topic were nobody's choice. */
    private Optional<TopicView> newestCopy() {
        return others.topics()
                .filter(topic -> topic.lastChangeMillis() != 0 || ResourceNames.creatableBySend(name))
                .max(Comparator.comparingLong(TopicView::changedMillis).thenComparingLong(TopicView::lastChangeMillis));
    }

    /**
     * Plans a creation like a spread. If the other hosts are down, the copy keeps the requested settings without a change time, so
     * that they override none.
     */
    private Accepted addCopy(TopicSettings requested) {
        TopicView model = newestCopy().orElse(null);
        TopicSettings settings = requested.withPermission(TopicPermission.READ_WRITE);
        Optional<String> warning = others.absentHost().map(this::replacementWarning);
        if (model == null) {
            warning = warning.or(() ->
                    Optional.of("broker group " + others.downHosts().getFirst() + " is down and may also host topic "
                            + name + ". If it does, its settings can replace those of this copy"));
        } else {
            // A report has only the grace periods that have not ended.
            settings = withPartialChangesOfHosts(model.settingsOfNewCopy(0))
                    .supportedAt(limits.features().current())
                    .withType(requested.type().orElse(TopicType.NORMAL))
                    .withQueueCount(requested.queueCount().orElse(0));
            requireValid(settings, Optional.empty());
        }
        requireCapacity(settings, 0, 0);
        return new Accepted(List.of(new TopicPlan.InheritReaders(readersOfOtherCopies())), settings, warning);
    }

    /** An import sets its own offsets, and each broker group reads its own retry and dead-letter topics. */
    private List<Subscriber> readersOfOtherCopies() {
        if (!ResourceNames.creatableBySend(name) || others.topics().anyMatch(TopicView::isImporting)) {
            return List.of();
        }
        return others.reports().values().stream()
                .flatMap(report -> report.readers().stream())
                .toList();
    }

    private String replacementWarning(String host) {
        return "topic " + name + " was last hosted on broker group " + host
                + ", which is down, so it exists twice if that broker group returns. Its settings can replace those of"
                + " this copy. " + OutageRemedy.of(host);
    }

    private Accepted alter(Alter requested) {
        requireFeature(Feature.SETTINGS);
        if (requested.pins()) {
            requireFeature(Feature.KAFKA_PROTOCOL);
        }
        if (requested.addsPartitions()
                && (requested.unpins() || requested.settings().queueCount().isPresent())) {
            throw new Rejection(
                    INVALID, "a request that adds partitions cannot also set the queue count or unpin the topic");
        }
        Alter change = withLocalPartitionsAsQueues(requested);
        requireValid(change.settings(), local);
        TopicSettings wanted = change.settings();
        if (wanted.type().isPresent()
                || wanted.permission().isPresent()
                || wanted.queueCount().isPresent()) {
            requireFeature(Feature.ORDER);
        }
        // At a lower feature level, a valid change can contain only defaults, which must not be written.
        TopicSettings settings = wanted.supportedAt(limits.features().current());
        TopicView topic = local.orElseThrow(() -> new Rejection(NOT_FOUND, noSuchTopicText(name)));
        if (topic.isImporting() && change.breaksImport(topic)) {
            throw new Rejection(
                    PRECONDITION,
                    TopicPlacementPolicy.importingText(name, "more queues, priority levels or compaction"));
        }

        boolean hasMapAfterwards = planPlacement(change, topic);
        if (change.movesKeys(topic)) {
            copyRules().requireAllHostsReachable();
        }
        if (change.needsListedHosts(topic)) {
            copyRules().requireAllHostsReachable();
            Map<String, TopicCopy> copies = others.byHost();
            throwIfPresent(PRECONDITION, topic.missingHostText(copies::containsKey));
        }
        if (hasMapAfterwards) {
            // The map includes the pin.
            settings = settings.withPinned(Optional.empty());
        }

        TopicView after = topic.withStorageSettings(settings);
        throwIfPresent(PRECONDITION, limits.backlogProblem(topic, after));
        requireCapacity(settings, topic.queueCount(), topic.reserveBytes());
        return accept(settings, changesSpace(settings) ? limits.spaceWarning(after) : Optional.empty());
    }

    /** A pinned topic needs no map while it grows only in this broker group. */
    private Alter withLocalPartitionsAsQueues(Alter change) {
        boolean isOnlyPinned = local.isPresent() && Placement.of(local.get(), others) instanceof Placement.Pinned;
        if (!isOnlyPinned
                || !change.addsPartitions()
                || !change.partitionGroups().stream().allMatch(others.ownGroup()::equals)) {
            return change;
        }
        return new Alter(name, change.settings().withQueueCount(change.partitionCount()), false, 0, List.of(), false);
    }

    /** Adds the steps that precede the new settings. Returns whether the topic has a partition map afterwards. */
    private boolean planPlacement(Alter change, TopicView topic) {
        Placement placement = Placement.of(topic, others);
        if (placement instanceof Placement.Mapped mapped && change.unpins()) {
            requireRemovableMap(topic, mapped.map());
            requireUnpinnable(change, topic);
            steps.add(new TopicPlan.RemoveMap(change.forcesUnpin()));
            planCopies(change, topic, others.after(copy -> copy.isPartOf(mapped.map()) ? copy.unpinned() : copy));
            return false;
        }
        boolean getsPin = (change.pins() || change.followsPin()) && limits.allStoreMaps();
        if (placement instanceof Placement.Mapped
                || change.addsPartitions()
                || (placement instanceof Placement.Spread && getsPin)) {
            planMap(change, topic, placement);
            return true;
        }
        if (placement instanceof Placement.Pinned && change.unpins()) {
            requireUnpinnable(change, topic);
        }
        if (placement instanceof Placement.Pinned && change.copy(topic).queueCount() > topic.queueCount()) {
            steps.add(new TopicPlan.RecoverMap());
        }
        planCopies(change, topic, others);
        return false;
    }

    /** A change of the map cannot be undone, so the settings must suit the map that results. */
    private void planMap(Alter change, TopicView topic, Placement placement) {
        if (change.pins()) {
            if (placement instanceof Placement.Spread spread) {
                copyRules().requireFirstHost(spread.otherHosts().getFirst());
            }
            steps.add(new TopicPlan.MapCopies(change.partitionCount(), change.partitionGroups()));
        }
        if (change.addsPartitions()) {
            steps.add(new TopicPlan.AddPartitions(change.partitionCount(), change.partitionGroups(), change.pins()));
        }
        List<String> hosts = new ArrayList<>(List.of(others.ownGroup()));
        hosts.addAll(change.partitionGroups());
        if (placement instanceof Placement.Spread spread) {
            hosts.addAll(spread.otherHosts());
        }
        if (placement instanceof Placement.Mapped) {
            throwIfPresent(INVALID, PartTable.conflictOf(topic, change.settings()));
        }
        // The rules only tell one broker group from several.
        List<String> twoHosts = hosts.stream().distinct().limit(2).toList();
        var planned = TopicSettings.NONE.withPartitionMap(PartitionMap.of(new UUID(0, 0), twoHosts));
        TopicView mapped = topic.withSettings(planned, topic.queueCount(), topic.changedMillis(), 0);
        throwIfPresent(PRECONDITION, PartTable.conflictOf(mapped, change.settings()));
    }

    private void planCopies(Alter change, TopicView topic, TopicCopies copies) {
        if (!change.changesHostRules(topic)) {
            return;
        }
        var rules = new CopyRules(name, local, copies);
        TopicCopy wanted = change.copy(topic);
        if (rules.singleHostReason(wanted).isPresent()) {
            rules.admit(wanted);
        } else {
            steps.addAll(rules.changeTypeOfCopies(wanted, change.settings()));
        }
    }

    /** Nothing but an unpin keeps the messages of a part without an owner, or of a copy beside the map. */
    private void requireRemovableMap(TopicView part, PartitionMap map) {
        Map<String, TopicCopy> copies = others.byHost();
        boolean hasOwner = map.owner().equals(others.ownGroup())
                || copies.containsKey(map.owner())
                || others.unreachable().contains(map.owner());
        boolean isIntact = hasOwner && copies.values().stream().allMatch(copy -> copy.isPartOf(map));
        if (isIntact && part.isCompacted() && map.groups().size() > 1) {
            boolean hasLostPart = copies.size() + others.unreachable().size() + 1
                    < map.groups().size();
            throw new Rejection(
                    PRECONDITION,
                    "a compacted topic with partitions on several broker groups cannot be unpinned"
                            + (hasLostPart
                                    ? "; to get its missing partitions back, start a new broker group with the name of the lost one"
                                    : ""));
        }
    }

    private void requireUnpinnable(Alter change, TopicView topic) {
        if (!change.forcesUnpin()) {
            throwIfPresent(PRECONDITION, limits.reasonNotToUnpin(topic));
        }
    }

    private void requireValid(TopicSettings settings, Optional<TopicView> current) {
        if (settings.reserve().isPresent()) {
            throwIfPresent(INVALID, reserveRangeProblem(settings.reserveBytesOr(0)));
            requireFeature(Feature.RESERVES);
        }
        var check = new TopicSettingsCheck(name, current, settings);
        throwIfPresent(INVALID, check.invalidReason());
        throwIfPresent(PRECONDITION, check.disabledReason(limits.features()));
    }

    private void requireCapacity(TopicSettings settings, int currentQueueCount, long currentReserveBytes) {
        long reserveBytes = settings.reserveBytesOr(currentReserveBytes);
        if (reserveBytes != currentReserveBytes) {
            throwIfPresent(PRECONDITION, limits.reserveProblem(name, currentReserveBytes, reserveBytes));
        }
        int addedQueues = settings.queueCount().orElse(0) - currentQueueCount;
        if (addedQueues > 0 && !limits.hasRoomForQueues(addedQueues)) {
            throw new Rejection(PRECONDITION, TopicLimits.TOO_MANY_QUEUES);
        }
    }

    private static boolean changesSpace(TopicSettings settings) {
        return settings.retention().isPresent()
                || settings.reserve().isPresent()
                || settings.compaction().givenCleanup().isPresent()
                || settings.whenFull().isPresent();
    }

    private void requireFeature(Feature feature) {
        throwIfPresent(PRECONDITION, limits.features().disabledReason(feature));
    }

    private CopyRules copyRules() {
        return new CopyRules(name, local, others);
    }

    private Accepted accept(TopicSettings settings, Optional<String> warning) {
        return new Accepted(List.copyOf(steps), settings, warning);
    }
}
