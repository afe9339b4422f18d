package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.OffsetPage;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.offsetcopy.CopyOrigin;
import io.argosy.broker.state.offsetcopy.CopyStatus;
import io.argosy.broker.state.offsetcopy.HostedOffsets;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable.Host;
import io.argosy.wire.route.HistoryTerms;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the offset copy of one host equal to the host, one page of consumer groups at a time. It reads all pages at once when the copy
 * is new or has served an outage. Otherwise it reads one every few seconds, to follow the changes that bypass the coordinator, such as
 * transactions, resets and deletions. The link sends nothing else from the request for a page until the page is stored. Event loop only.
 */
final class OffsetCopyLoader {

    private static final Logger log = LoggerFactory.getLogger(OffsetCopyLoader.class);

    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final String FIRST_PAGE = "";

    private final UUID host;
    private final OffsetCopyContext context;
    private final OffsetCopyTable table;
    private final HostLink link;
    private final OffsetCopyWriter writer;

    /** The name after which the next page begins. */
    private String cursor = FIRST_PAGE;

    /** Whether a consumer group was left unsettled since {@link #loadAll} began. */
    private boolean hasPostponed;

    private long refreshNanos;

    /** Completes on the event loop, and never fails. */
    private CompletableFuture<?> latestRun = CompletableFuture.completedFuture(null);

    OffsetCopyLoader(UUID host, OffsetCopyContext context, HostLink link, OffsetCopyWriter writer) {
        this.host = host;
        this.context = context;
        this.table = context.table();
        this.link = link;
        this.writer = writer;
        this.refreshNanos = context.nanoTime();
    }

    /** Returns whether the copy is changing. No request may use it meanwhile. */
    boolean isRunning() {
        return !latestRun.isDone();
    }

    /** Returns a future that completes when every page that was requested so far is stored, or has failed. The next poll reads another. */
    CompletableFuture<Void> finishAndRefreshSoon() {
        return latestRun.thenRun(() -> refreshNanos = context.nanoTime());
    }

    /** Starts the work that is due for a responsive host. Call it only while neither the loader nor a request uses the copy. */
    void update(Peer peer) {
        String name = peer.listing().name();
        CopyOrigin origin = context.originOf(name, HistoryTerms.historyOf(HostLink.termOf(peer)));
        Host stored = table.host(host).orElse(null);
        if (stored != null && stored.origin().hostHistory() != origin.hostHistory()) {
            discard(/* replaced= */ false);
        } else if (stored == null || !stored.origin().equals(origin)) {
            if (context.cluster().isOnWith(Feature.OFFSET_COPY, name::equals)) {
                run(writer.write(List.of(new OffsetCopyChange.Begin(origin))).thenCompose(begun -> loadAll(peer)));
            }
        } else if (!stored.loaded() || table.hasUnsettledGroups(host)) {
            run(loadAll(peer));
        } else if (context.nanoTime() - refreshNanos >= 0) {
            run(loadPage(peer));
        }
    }

    /**
     * Deletes the stored copy with its pending commits, after it has removed the members that got offsets from it.
     *
     * @param replaced whether another broker group has the host's name now, which makes the positions of all members wrong
     */
    void discard(boolean replaced) {
        CopyOrigin origin = table.host(host).orElseThrow().origin();
        List<String> affected = new ArrayList<>();
        // The members of an earlier epoch have ended already.
        if (context.isCurrent(origin)) {
            for (String group : table.groups(host, FIRST_PAGE, Optional.empty())) {
                if (replaced || table.status(host, group).orElse(CopyStatus.NEW).marked()) {
                    affected.add(group);
                }
            }
        }
        run(context.members()
                .removeAll(affected, "broker group " + origin.hostName() + " was replaced, restored or removed")
                .thenCompose(removed -> writer.write(List.of(new OffsetCopyChange.Drop()))));
    }

    private void run(CompletableFuture<?> work) {
        latestRun = work.handleAsync(
                (done, failure) -> {
                    refreshNanos = context.nanoTime() + REFRESH_NANOS;
                    if (failure != null) {
                        logFailure(failure);
                    }
                    return null;
                },
                context.loop());
    }

    /** The usual cause is the host's outage, so only the debug level has the stack trace. */
    private void logFailure(Throwable failure) {
        if (!(failure instanceof CompletionException && failure.getCause() instanceof BrokerError)) {
            log.warn("cannot update the offset copy; retrying uuid={} reason={}", host, failure.toString());
        }
        log.debug("cannot update the offset copy uuid={}", host, failure);
    }

    private CompletableFuture<Void> loadAll(Peer peer) {
        cursor = FIRST_PAGE;
        hasPostponed = false;
        return loadRemainingPages(peer).thenCompose(done -> {
            boolean isLoaded = table.host(host).map(Host::loaded).orElse(false);
            return writer.write(isLoaded || hasPostponed ? List.of() : List.of(new OffsetCopyChange.Loaded()));
        });
    }

    private CompletableFuture<Void> loadRemainingPages(Peer peer) {
        return loadPage(peer)
                .thenCompose(done ->
                        cursor.equals(FIRST_PAGE) ? CompletableFuture.completedFuture(null) : loadRemainingPages(peer));
    }

    private CompletableFuture<Void> loadPage(Peer peer) {
        String after = cursor;
        var request = new Operation(Kind.COPY, HostLink.NO_CALLER, after, Map.of(), GroupGeneration.NONE);
        return link.runExclusively(() -> writer.write(List.of())
                .thenCompose(written -> link.sendNow(peer, List.of(request)))
                .thenCompose(results -> storePage(peer, after, results.get(0))));
    }

    private CompletableFuture<Void> storePage(Peer peer, String after, Result result) {
        result.throwIfRejected();
        OffsetPage page = result.page().orElseThrow();
        return CompletableFuture.supplyAsync(() -> compare(after, page), context.workers())
                .thenComposeAsync(
                        differences -> sendPending(peer, differences).thenCompose(sent -> settle(peer, differences)),
                        context.loop())
                .thenRun(() -> cursor = page.lastBeforeNext().orElse(FIRST_PAGE));
    }

    /** Returns the consumer groups in the range of the page that differ from the copy. Runs on a worker. */
    private List<GroupSettlement> compare(String after, OffsetPage page) {
        Map<String, Optional<HostedOffsets>> reports = new TreeMap<>();
        table.groups(host, after, page.lastBeforeNext()).forEach(group -> reports.put(group, Optional.empty()));
        page.groups().forEach(report -> reports.put(report.group(), Optional.of(report)));
        List<GroupSettlement> differences = new ArrayList<>();
        reports.forEach((group, report) -> {
            var settlement = new GroupSettlement(group, table.status(host, group), table.offsets(host, group), report);
            if (!settlement.isUnchanged()) {
                differences.add(settlement);
            }
        });
        return differences;
    }

    private CompletableFuture<Void> sendPending(Peer peer, List<GroupSettlement> differences) {
        Map<String, GroupSettlement> byGroup =
                differences.stream().collect(Collectors.toMap(each -> each.group, each -> each));
        List<Operation> commits =
                differences.stream().flatMap(each -> each.commits().stream()).toList();
        return link.sendNow(peer, commits).thenAccept(results -> {
            for (int i = 0; i < commits.size(); i++) {
                Operation commit = commits.get(i);
                Objects.requireNonNull(byGroup.get(commit.group())).onResult(commit, results.get(i));
            }
        });
    }

    private boolean lacksPart(Peer peer) {
        return context.topicsMappedTo(peer.listing().name())
                .anyMatch(topic -> !peer.topics().containsKey(topic));
    }

    /** The mark holds back the requests of a consumer group, so it is deleted only after the members. */
    private CompletableFuture<Void> settle(Peer peer, List<GroupSettlement> differences) {
        List<GroupSettlement> ready =
                differences.stream().filter(each -> !each.isPostponed()).toList();
        hasPostponed |= ready.size() < differences.size();
        List<String> invalidated = ready.stream()
                .filter(each -> each.invalidatesMembers(() -> lacksPart(peer)))
                .map(each -> each.group)
                .toList();
        return context.members()
                .removeAll(invalidated, "broker group " + peer.listing().name() + " has returned with other offsets")
                .thenCompose(removed -> CompletableFuture.allOf(ready.stream()
                        .map(each -> writer.write(List.of(each.change())))
                        .toArray(CompletableFuture<?>[]::new)));
    }
}
