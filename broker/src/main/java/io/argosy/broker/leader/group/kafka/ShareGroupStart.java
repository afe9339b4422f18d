package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.leader.cluster.TopicLocator;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One attempt to make the hosts of a member's topics store where its share group starts (docs/adr/0149). It first asks all broker
 * groups for conflicts, so that a rejected member creates nothing. Event loop only.
 *
 * <p>A consumer group that starts at the latest message starts at one time in all hosts. That time is a
 * {@link ShareStartTime}. Any later part of the topic has only newer messages, and starts at its first.
 */
final class ShareGroupStart {

    private static final Logger log = LoggerFactory.getLogger(ShareGroupStart.class);

    private static final ConsumerGroupSettings KAFKA_DEFAULTS = new ConsumerGroupSettings(
            Optional.of(ShareGroupApi.DELIVERY_ATTEMPTS_DEFAULT),
            Optional.of(List.of(Duration.ZERO)),
            Optional.of(ConsumerGroupSettings.StartPosition.LATEST),
            Optional.empty());

    /** The parts of the coordinator that an attempt uses. */
    record Dependencies(
            ActiveGroups active, LocalOffsetService local, ShareHost ownHost, ConsumerMetadataReplicator records) {}

    /** A broker group that can be asked, with its parts by topic. */
    private record Host(Function<Operation, CompletableFuture<Result>> link, Map<String, Part> parts) {}

    /**
     * A host's response to the check.
     *
     * @param confirmedMillis by topic, the start time that the host had confirmed before it was asked
     */
    private record Check(Host host, Map<String, Long> confirmedMillis, Result result) {

        Optional<BrokerError> failure() {
            return result.rejection().filter(error -> error.code() != ErrorCode.NOT_FOUND);
        }

        Optional<CommittedOffset> positionIn(String topic) {
            return Optional.ofNullable(result.offsets().get(new PartitionName(topic, 0)));
        }

        boolean hasStarted(String topic) {
            return positionIn(topic).filter(ShareHost.STARTED::equals).isPresent();
        }

        boolean hasLostStart(String topic, long startMillis) {
            return confirmedMillis.getOrDefault(topic, 0L) == startMillis
                    && failure().isEmpty()
                    && positionIn(topic).isEmpty();
        }
    }

    private final Dependencies coordinator;
    private final LeaseContext context;
    private final Caller caller;
    private final String group;
    private final Map<String, Long> subscribedMillis;
    private final List<TopicLocation> locations;
    private final List<Host> hosts = new ArrayList<>();

    /** @param subscribedMillis when the member subscribed to each topic */
    ShareGroupStart(
            Dependencies coordinator,
            Caller caller,
            String group,
            Map<String, Long> subscribedMillis,
            ClusterView view) {
        this.coordinator = coordinator;
        this.context = coordinator.local.progress().context();
        this.caller = caller;
        this.group = group;
        this.subscribedMillis = Map.copyOf(subscribedMillis);
        TopicLocator locator = coordinator.local.groupOffsets().locator(view);
        this.locations = subscribedMillis.keySet().stream().map(locator::locate).toList();
        hosts.add(new Host(coordinator.ownHost::execute, partsIn(Optional.empty())));
        new SharePeers(coordinator.active, coordinator.local)
                .links(view)
                .forEach((uuid, link) -> hosts.add(new Host(link::send, partsIn(Optional.of(uuid)))));
    }

    private Map<String, Part> partsIn(Optional<UUID> peer) {
        Map<String, Part> parts = new TreeMap<>();
        for (TopicLocation location : locations) {
            for (Part part : location.parts()) {
                if (part.peerUuid().equals(peer)) {
                    parts.put(location.name(), part);
                }
            }
        }
        return parts;
    }

    List<TopicLocation> locations() {
        return locations;
    }

    /** Returns whether a host that can be asked has a part that the member does not know to be started. */
    boolean isNeededBy(ShareMembers.Member member) {
        return hosts.stream()
                .flatMap(host -> host.parts.entrySet().stream())
                .anyMatch(part -> !member.hasStarted(part.getKey(), part.getValue()));
    }

    /**
     * Runs the attempt. A host that fails is left out.
     *
     * @param onStarted gets each part whose host has confirmed the start, with its topic
     * @return a future that completes on the event loop, and fails with a {@link BrokerError}
     */
    CompletableFuture<Void> run(BiConsumer<String, Part> onStarted) {
        List<CompletableFuture<Check>> pending = hosts.stream().map(this::check).toList();
        return allOf(pending).thenCompose(checked -> {
            List<Check> checks = pending.stream().map(CompletableFuture::join).toList();
            checks.forEach(check -> throwIfConflict(check.result));
            return ensureGroup(checks).thenCompose(exists -> startHosts(checks, onStarted));
        });
    }

    private CompletableFuture<Check> check(Host host) {
        Map<String, Long> confirmedMillis = new HashMap<>();
        host.parts.forEach(
                (topic, part) -> confirmedMillis.put(topic, startTimeOf(topic).confirmedMillis(part)));
        return send(host, Kind.SHARE_CHECK, topic -> 0).thenApply(result -> new Check(host, confirmedMillis, result));
    }

    private static CompletableFuture<Void> allOf(List<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Result> send(Host host, Kind kind, ToLongFunction<String> sinceMillis) {
        Map<PartitionName, CommittedOffset> queues = new LinkedHashMap<>();
        host.parts
                .keySet()
                .forEach(topic -> queues.put(
                        new PartitionName(topic, 0), new CommittedOffset(sinceMillis.applyAsLong(topic), "")));
        ConsumerGroupSettings settings =
                kind == Kind.SHARE_START ? context.groupTable().settings(group) : ConsumerGroupSettings.NONE;
        return host.link.apply(new Operation(
                kind,
                ForwardedCaller.of(caller),
                group,
                queues,
                GroupGeneration.NONE,
                Optional.empty(),
                Map.of(),
                settings));
    }

    private static void throwIfConflict(Result result) {
        if (result.conflict().isPresent()) {
            throw new BrokerError(ErrorCode.BAD_REQUEST, result.conflict().get());
        }
    }

    /** A consumer group that exists in any broker group keeps its settings. */
    private CompletableFuture<?> ensureGroup(List<Check> checks) {
        if (context.groupTable().exists(group)) {
            return CompletableFuture.completedFuture(null);
        }
        long nowMillis = context.clock().millis();
        boolean exists =
                checks.stream().anyMatch(check -> check.result.rejection().isEmpty());
        var settings = exists ? ConsumerGroupSettings.NONE : KAFKA_DEFAULTS.withChangeTime(nowMillis);
        return coordinator
                .ownHost
                .propose(new ConfigureConsumerGroup(nowMillis, group, settings))
                .thenAccept(isCreated -> {
                    if (!isCreated) {
                        throw BrokerError.retryLater("the consumer group could not be created");
                    }
                });
    }

    /** A broker group without a part is included, because it needs the mark of the share group if it becomes the coordinator. */
    private CompletableFuture<Void> startHosts(List<Check> checks, BiConsumer<String, Part> onStarted) {
        coordinator.local.registry().setShareGroup(caller, group, true);
        Map<String, Long> sinceMillis = new HashMap<>();
        locations.forEach(location -> sinceMillis.put(location.name(), chooseStartMillis(location, checks)));
        Map<String, List<Part>> confirmed = new HashMap<>();
        List<CompletableFuture<?>> starts = new ArrayList<>();
        for (Check check : checks) {
            if (check.failure().isPresent()) {
                logRejection(check.failure().get());
                continue;
            }
            Runnable confirm = () -> check.host.parts.forEach((topic, part) -> {
                confirmed.computeIfAbsent(topic, absent -> new ArrayList<>()).add(part);
                onStarted.accept(topic, part);
            });
            starts.add(send(check.host, Kind.SHARE_START, topic -> sinceMillis.getOrDefault(topic, 0L))
                    .thenAccept(result -> {
                        throwIfConflict(result);
                        result.rejection().ifPresentOrElse(this::logRejection, confirm);
                    }));
        }
        return allOf(starts)
                .thenRun(() -> locations.forEach(location -> recordConfirmations(
                        location,
                        confirmed.getOrDefault(location.name(), List.of()),
                        sinceMillis.getOrDefault(location.name(), 0L))));
    }

    /** Returns the time at which the hosts without a position start; 0 for their first message. */
    private long chooseStartMillis(TopicLocation location, List<Check> checks) {
        String topic = location.name();
        if (!context.deliverySettings().startsAtLatest(group)) {
            return 0;
        }
        ShareStartTime time = startTimeOf(topic);
        long storedMillis = time.millis();
        if (checks.stream().anyMatch(check -> check.hasStarted(topic))) {
            return storedMillis;
        }
        if (storedMillis != 0 && checks.stream().noneMatch(check -> check.hasLostStart(topic, storedMillis))) {
            return storedMillis;
        }
        List<Part> checked = checks.stream()
                .filter(check -> check.failure().isEmpty())
                .flatMap(check -> Stream.ofNullable(check.host.parts.get(topic)))
                .toList();
        if (storedMillis == 0 && time.wasCompleted() && !coversTopic(location, checked)) {
            return 0; // The host that has started is down, so the others have later parts.
        }
        long subscribedAtMillis = subscribedMillis.getOrDefault(topic, 0L);
        time.set(caller.identity().user(), subscribedAtMillis);
        return subscribedAtMillis;
    }

    private void recordConfirmations(TopicLocation location, List<Part> confirmed, long sinceMillis) {
        ShareStartTime time = startTimeOf(location.name());
        if (coversTopic(location, confirmed)) {
            time.complete(caller.identity().user(), confirmed);
        } else {
            confirmed.forEach(part -> time.setConfirmed(caller.identity().user(), part, sinceMillis));
        }
    }

    private static boolean coversTopic(TopicLocation location, List<Part> parts) {
        OptionalInt count = location.partitionCount(/* isReplicaCurrent= */ true);
        List<String> hosts = parts.stream().map(Part::brokerGroup).toList();
        return count.isPresent()
                && IntStream.range(0, count.getAsInt())
                        .allMatch(index -> location.partOf(index)
                                .filter(part -> hosts.contains(part.brokerGroup()))
                                .isPresent());
    }

    private ShareStartTime startTimeOf(String topic) {
        return new ShareStartTime(
                coordinator.records, group, context.groupTable().createdMillis(group), topic);
    }

    private void logRejection(BrokerError error) {
        log.atLevel(HostLink.isTemporary(error) ? Level.DEBUG : Level.WARN)
                .log(
                        "a broker group has not admitted a share consumer, which waits for its partitions group={} reason={}",
                        group,
                        error.text());
    }
}
