package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.leader.cluster.TopicLocator;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One attempt to make the hosts of a member's topics store where its share group starts (docs/adr/0149). It first asks all broker
 * groups for conflicts, so that a rejected member creates nothing. Event loop only.
 *
 * <p>A consumer group that starts at the latest message starts at one time in all hosts. The coordinator replicates that time until
 * every host has stored it. Any later part of the topic has only newer messages, and starts at its first.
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
        Optional<OffsetForwarder> forwarder = coordinator.active.forwarder();
        for (Peer peer : view.peers()) {
            if (forwarder.isPresent()
                    && peer.responsive()
                    && peer.report().orElseThrow().featureLevel() >= Feature.SHARE_GROUPS.level()) {
                UUID uuid = peer.listing().uuid();
                hosts.add(new Host(forwarder.get().link(uuid)::send, partsIn(Optional.of(uuid))));
            }
        }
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
        List<CompletableFuture<Result>> checks = new ArrayList<>();
        for (Host host : hosts) {
            checks.add(send(host, Kind.SHARE_CHECK, topic -> 0));
        }
        return allOf(checks).thenCompose(checked -> {
            List<Result> results = checks.stream().map(CompletableFuture::join).toList();
            results.forEach(ShareGroupStart::throwIfConflict);
            return ensureGroup(results).thenCompose(exists -> startHosts(results, onStarted));
        });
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
    private CompletableFuture<?> ensureGroup(List<Result> checks) {
        if (context.groupTable().exists(group)) {
            return CompletableFuture.completedFuture(null);
        }
        long nowMillis = context.clock().millis();
        boolean exists = checks.stream().anyMatch(result -> result.rejection().isEmpty());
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

    private CompletableFuture<Void> startHosts(List<Result> checks, BiConsumer<String, Part> onStarted) {
        coordinator.local.registry().setShareGroup(caller, group, true);
        boolean startsAtLatest = context.deliverySettings().startsAtLatest(group);
        subscribedMillis.forEach((topic, millis) -> {
            boolean isNew =
                    checks.stream().noneMatch(result -> result.offsets().containsKey(new PartitionName(topic, 0)));
            if (startsAtLatest && isNew && coordinator.records.get(startKey(topic)) == 0) {
                coordinator.records.put(caller.identity().user(), startKey(topic), millis);
            }
        });
        List<CompletableFuture<?>> starts = new ArrayList<>();
        for (int i = 0; i < hosts.size(); i++) {
            Host host = hosts.get(i);
            Optional<BrokerError> rejection =
                    checks.get(i).rejection().filter(error -> error.code() != ErrorCode.NOT_FOUND);
            if (rejection.isPresent()) {
                logRejection(rejection.get());
            } else if (!host.parts.isEmpty()) {
                ToLongFunction<String> sinceMillis =
                        topic -> startsAtLatest ? coordinator.records.get(startKey(topic)) : 0;
                starts.add(send(host, Kind.SHARE_START, sinceMillis).thenAccept(result -> {
                    throwIfConflict(result);
                    result.rejection().ifPresentOrElse(this::logRejection, () -> host.parts.forEach(onStarted));
                }));
            }
        }
        return allOf(starts);
    }

    private void logRejection(BrokerError error) {
        log.atLevel(HostLink.isTemporary(error) ? Level.DEBUG : Level.WARN)
                .log(
                        "a broker group has not admitted a share consumer, which waits for its partitions group={} reason={}",
                        group,
                        error.text());
    }

    /** Discards the start time of a topic whose hosts have all stored it. */
    void onAllHostsStarted(String topic) {
        coordinator.records.remove(startKey(topic));
    }

    /** A later consumer group of the same name must not use the time. */
    private UUID startKey(String topic) {
        return PerUserLruCache.key(
                        "share start", group, Long.toString(context.groupTable().createdMillis(group)), topic)
                .digest();
    }
}
