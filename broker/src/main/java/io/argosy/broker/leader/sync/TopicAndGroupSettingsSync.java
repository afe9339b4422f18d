package io.argosy.broker.leader.sync;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.cluster.BrokerGroupCluster.Dependencies;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.SettingsPage;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.SettingsQuery;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.settings.SettingsSynchronizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies newer settings of topics and consumer groups from another broker group. Thread-safe. */
public final class TopicAndGroupSettingsSync {
    private static final Logger log = LoggerFactory.getLogger(TopicAndGroupSettingsSync.class);

    /**
     * A complete copy of one replica's settings.
     *
     * @param revision that of the first page
     * @param topicsVersion the version of the local topic list before the copy. New topics need the settings again
     */
    private record Copied(long revision, long topicsVersion) {}

    private final Dependencies broker;
    private final SettingsSynchronizer synchronizer;
    private final Map<String, Copied> copiedByAddress = new ConcurrentHashMap<>();

    TopicAndGroupSettingsSync(Dependencies broker) {
        this.broker = broker;
        this.synchronizer =
                new SettingsSynchronizer(broker.state().topics(), broker.state().consumerGroups());
    }

    /**
     * Returns what this replica responds to another broker group.
     *
     * @param revisionBase a random number of this process. Without it, two processes could report one revision for different settings
     */
    public static SettingsPage respond(ReplicatedState state, long revisionBase, SettingsQuery query) {
        var settings = new SettingsSynchronizer(state.topics(), state.consumerGroups());
        int sharedLevel = Math.min(query.featureLevel(), state.features().current());
        // The revision also changes when more settings are included, so that the caller fetches them.
        long revision = revisionBase + (Feature.LEVEL_SUPPORTED + 1) * settings.revision() + sharedLevel;
        if (query.knownRevision() == revision) {
            return new SettingsPage(revision, sharedLevel, List.of(), "");
        }
        SettingsSynchronizer.Page page = settings.readPage(query.after(), sharedLevel);
        List<ByteString> copies = page.settingsCommands().stream()
                .map(copy -> ByteString.copyFrom(copy.encode()))
                .toList();
        return new SettingsPage(revision, sharedLevel, copies, page.nextCursor());
    }

    boolean mayPropose() {
        return broker.leadership().view().isLeader()
                && broker.state().features().isOn(Feature.SETTINGS_SYNC);
    }

    /** Returns a future of whether this replica has applied all newer settings. Otherwise, the next copy begins at the first page. */
    CompletableFuture<Boolean> copyFrom(String address) {
        long topicsVersion = synchronizer.topics().version();
        Copied last = copiedByAddress.get(address);
        long knownRevision = last != null && last.topicsVersion == topicsVersion ? last.revision : 0;
        return request(address, knownRevision, "").thenCompose(first -> {
            if (first.revision() == knownRevision) {
                return CompletableFuture.completedFuture(true);
            }
            return copyPages(address, first).thenApply(applied -> {
                if (applied) {
                    copiedByAddress.put(address, new Copied(first.revision(), topicsVersion));
                }
                return applied;
            });
        });
    }

    private CompletableFuture<SettingsPage> request(String address, long knownRevision, String after) {
        var query = new SettingsQuery(
                knownRevision, after, broker.state().features().current());
        return broker.network().listSettings(address, query);
    }

    private CompletableFuture<Boolean> copyPages(String address, SettingsPage page) {
        return proposeNewerSettings(address, page).thenCompose(applied -> {
            if (applied && !page.next().isEmpty()) {
                return request(address, 0, page.next()).thenCompose(next -> copyPages(address, next));
            }
            return CompletableFuture.completedFuture(applied);
        });
    }

    /** Completes with true once this replica has applied all of the page's newer settings. */
    private CompletableFuture<Boolean> proposeNewerSettings(String address, SettingsPage page) {
        List<Command> news = new ArrayList<>();
        for (ByteString copy : page.copies()) {
            synchronizer
                    .toLocalCommand(
                            copy.asReadOnlyByteBuffer(),
                            page.sharedLevel(),
                            broker.clock().millis())
                    .ifPresent(news::add);
        }
        if (news.isEmpty() || !mayPropose()) {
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
            broker.proposer().propose(copy, outcome -> done.complete(outcome.isDone()));
            all = all.thenCombine(done, Boolean::logicalAnd);
        }
        return all;
    }
}
