package io.argosy.broker.protocol.registration;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.settings.SettingsSynchronizer;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ListChangedSettingsRequest;
import io.argosy.proto.v1.ListChangedSettingsResponse;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies newer settings of topics and consumer groups from other broker groups. The leader polls those brokers in turn,
 * and proposes the newer settings to its own log. In a new broker group, every replica polls until it has the settings
 * of the consumer groups.
 */
public final class TopicAndGroupSettingsSync {
    private static final Logger log = LoggerFactory.getLogger(TopicAndGroupSettingsSync.class);

    /** After this many polls (10 s at two a second), a new broker accepts clients and copies the settings later. */
    private static final int STARTUP_WAIT_POLLS_MAX = 20;

    private final SettingsSynchronizer synchronizer;
    private final BooleanSupplier enabled;
    private final FeatureLevel features;
    private final CommandProposer proposer;
    private final BrokerGroupConnections connections;
    private final InstantSource clock;

    /** The polled replicas, by admin address. */
    private final Map<String, SourceReplica> sourceReplicasByAddress = new HashMap<>();

    /** The sources of {@link #copyFromAll}. They are separate, because a poll that is in flight may have missed a change. */
    private final Map<String, SourceReplica> leadersByAddress = new ConcurrentHashMap<>();

    private int roundRobinIndex;
    private volatile boolean initialSyncDone;

    /**
     * Creates the synchronizer.
     *
     * @param enabled whether this replica may propose copied settings: it is the leader, and the feature level allows
     *     them
     */
    public TopicAndGroupSettingsSync(
            SettingsSynchronizer synchronizer,
            BooleanSupplier enabled,
            FeatureLevel features,
            CommandProposer proposer,
            BrokerGroupConnections connections,
            InstantSource clock) {
        this.synchronizer = synchronizer;
        this.enabled = enabled;
        this.features = features;
        this.proposer = proposer;
        this.connections = connections;
        this.clock = clock;
    }

    /**
     * Returns whether a new broker group can stop waiting for topic and consumer group settings: it has copied them, or
     * no other broker group provides them. Callable from any thread.
     */
    public boolean isSynced() {
        return initialSyncDone || sourceAddresses().isEmpty();
    }

    private List<String> sourceAddresses() {
        return connections.reachableOtherGroups().stream()
                .map(BrokerGroupConnections.Target::address)
                .toList();
    }

    /** Asks the next broker group in turn for newer settings. Call it about twice a second, from one thread. */
    public void poll() {
        boolean isNew = !initialSyncDone && synchronizer.topics().version() == 0;
        List<String> addresses = enabled.getAsBoolean() || isNew ? sourceAddresses() : List.of();
        sourceReplicasByAddress.keySet().retainAll(addresses);
        if (addresses.isEmpty()) {
            return;
        }
        if (++roundRobinIndex == STARTUP_WAIT_POLLS_MAX) {
            initialSyncDone = true;
        }
        sourceReplicasByAddress
                .computeIfAbsent(addresses.get(Math.floorMod(roundRobinIndex, addresses.size())), SourceReplica::new)
                .requestSettings();
    }

    /** Implements {@link PeerSettingsCopier.Source}. Call it only after the previous call has completed. */
    public CompletableFuture<Boolean> copyFromAll(List<Peer> peers) {
        List<String> addresses = peers.stream().map(Peer::address).toList();
        leadersByAddress.keySet().retainAll(addresses);
        // The first pages of an interrupted copy may have changed since.
        leadersByAddress.values().removeIf(SourceReplica::hasMorePages);
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (String address : addresses) {
            SourceReplica leader = leadersByAddress.computeIfAbsent(address, SourceReplica::new);
            all = all.thenCombine(leader.copyRemainingPages(), Boolean::logicalAnd);
        }
        return all;
    }

    /**
     * The progress of copying another broker group's settings, which arrive in pages.
     *
     * @param revision the revision of those settings, as reported with the first page; 0 before that
     * @param topicsVersion the version of the local topic list at that time; if it changes, the settings are fetched
     *     again for the new topics
     * @param pageToken the token of the next page; empty after the last page
     */
    private record SyncProgress(long revision, long topicsVersion, String pageToken) {}

    /** A replica of another broker group from which settings are copied. */
    private final class SourceReplica {
        private final String address;
        private final AtomicBoolean requestInFlight = new AtomicBoolean();

        private volatile SyncProgress progress = new SyncProgress(0, 0, "");
        private volatile String lastIssue = "";

        SourceReplica(String address) {
            this.address = address;
        }

        void requestSettings() {
            if (!requestInFlight.compareAndSet(false, true)) {
                return;
            }
            var unused = copyNextPage().whenComplete((copied, failure) -> {
                if (failure != null) {
                    onSyncFailed(String.valueOf(failure.getMessage()));
                }
                requestInFlight.set(false);
            });
        }

        boolean hasMorePages() {
            return !progress.pageToken.isEmpty();
        }

        CompletableFuture<Boolean> copyRemainingPages() {
            return copyNextPage().thenCompose(copied -> {
                if (copied && hasMorePages()) {
                    return copyRemainingPages();
                }
                return CompletableFuture.completedFuture(copied);
            });
        }

        /** Returns a future of whether the page is copied. Otherwise, the next call requests it again. */
        private CompletableFuture<Boolean> copyNextPage() {
            SyncProgress before = progress;
            long topicsVersion = synchronizer.topics().version();
            boolean first = before.pageToken.isEmpty();
            ListChangedSettingsRequest request = ListChangedSettingsRequest.newBuilder()
                    .setKnownRevision(first && before.topicsVersion == topicsVersion ? before.revision : 0)
                    .setAfter(before.pageToken)
                    .setWithReserves(features.isOn(Feature.RESERVES))
                    .setFeatureLevel(features.current())
                    .build();
            return connections
                    .send(address, AdminGrpc.getListChangedSettingsMethod(), request)
                    .thenCompose(page -> proposeNewerSettings(page).thenApply(all -> {
                        if (all) {
                            progress = first
                                    ? new SyncProgress(page.getRevision(), topicsVersion, page.getNext())
                                    : new SyncProgress(before.revision, before.topicsVersion, page.getNext());
                            if (page.getNext().isEmpty()) {
                                initialSyncDone = true;
                            }
                        }
                        return all;
                    }));
        }

        /** Completes with true once this replica has applied all of the page's newer settings. */
        private CompletableFuture<Boolean> proposeNewerSettings(ListChangedSettingsResponse page) {
            List<Command> news = new ArrayList<>();
            for (ByteString copy : page.getCopiesList()) {
                synchronizer
                        .toLocalCommand(copy.asReadOnlyByteBuffer(), page.getFeatureLevel(), clock.millis())
                        .ifPresent(news::add);
            }
            if (news.isEmpty() || !enabled.getAsBoolean()) {
                return CompletableFuture.completedFuture(news.isEmpty());
            }
            // Leave out the settings that this broker group's feature level does not support yet. The page then counts
            // as incomplete, and is requested again until the level has risen.
            boolean complete = !news.removeIf(copy -> !synchronizer.isSupported(copy));
            if (news.isEmpty()) {
                return CompletableFuture.completedFuture(false);
            }
            log.info("copying newer settings of topics and consumer groups from={} count={}", address, news.size());
            CompletableFuture<Boolean> all = CompletableFuture.completedFuture(complete);
            for (Command copy : news) {
                CompletableFuture<Boolean> done = new CompletableFuture<>();
                proposer.propose(copy, outcome -> done.complete(outcome.isDone()));
                all = all.thenCombine(done, Boolean::logicalAnd);
            }
            return all;
        }

        /** Logs a failure only if it differs from the previous one. */
        private void onSyncFailed(String reason) {
            initialSyncDone = true;
            if (!reason.equals(lastIssue)) {
                lastIssue = reason;
                log.warn("settings of topics and consumer groups were not copied from={} reason={}", address, reason);
            }
        }
    }
}
