package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Survey;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.wire.route.OutageRemedy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the leaders of the other broker groups for their reports, and then the broker groups that those name. Requests share
 * calls, of which one per broker group runs at a time. After one request has waited in vain for a broker group, no other
 * waits for it until it responds again. Only if its calls fail quickly, as those to a stopped process do, requests wait for the
 * current call, so that they see its return. The state belongs to the timer thread.
 */
final class PeerSurveyor {

    private static final Logger log = LoggerFactory.getLogger(PeerSurveyor.class);

    /** Covers an election. */
    private static final Duration WAIT_MAX = Duration.ofMillis(2500);

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** Covers a new connection to a broker group that has returned. */
    static final Duration PROBE_WAIT_MAX = Duration.ofMillis(250);

    private record Request(long number, CompletableFuture<ClusterView> result, MonotonicScheduler.Handle timeout) {}

    private final Members members;
    private final BrokerGroupNetwork network;
    private final MonotonicScheduler timers;
    private final Map<UUID, Link> links = new TreeMap<>();
    private final Deque<Request> waiting = new ArrayDeque<>();
    private BrokerGroupDirectory known = BrokerGroupDirectory.EMPTY;
    private long requestCount;
    private volatile ClusterView view = ClusterView.ALONE;

    /** The reports from before a restart that no link has taken yet. Any thread may add to them. */
    private final Map<UUID, Report> recalled = new ConcurrentHashMap<>();

    PeerSurveyor(Members members, BrokerGroupNetwork network, MonotonicScheduler timers) {
        this.members = members;
        this.network = network;
        this.timers = timers;
    }

    ClusterView view() {
        return view;
    }

    void recall(Report report) {
        recalled.put(report.group().groupUuid().orElseThrow(), report);
    }

    CompletableFuture<ClusterView> survey() {
        CompletableFuture<ClusterView> result = new CompletableFuture<>();
        timers.schedule(0, () -> {
            long number = ++requestCount;
            waiting.add(new Request(number, result, timers.schedule(WAIT_MAX.toNanos(), () -> stopWaiting(number))));
            advance();
        });
        return result;
    }

    private void stopWaiting(long request) {
        links.values().stream().filter(link -> link.delays(request)).forEach(link -> {
            link.unresponsive = true;
            link.endProbe();
            String name = link.toPeer().listing().name();
            log.info(
                    "Kafka clients cannot use new topics, because a broker group does not respond on its admin ports."
                            + " {} group={} reason={}",
                    OutageRemedy.of(name),
                    name,
                    link.lastFailure);
        });
        advance();
    }

    private void advance() {
        known = members.withLocalKnowledge(known);
        for (Listing listing : known.listings()) {
            if (members.isPeer(listing)) {
                links.computeIfAbsent(listing.uuid(), Link::new).callIfDue();
            } else {
                links.remove(listing.uuid());
            }
        }
        view = new ClusterView(known, links.values().stream().map(Link::toPeer).toList());
        while (!waiting.isEmpty()
                && links.values().stream().noneMatch(link -> link.delays(waiting.getFirst().number))) {
            Request request = waiting.removeFirst();
            request.timeout.cancel();
            request.result.complete(view);
        }
    }

    private final class Link {

        private final UUID uuid;
        private Optional<Report> report;
        private Map<String, HostedTopic> topics;
        private String leaderAddress = "";
        private String lastFailure = "";
        private boolean calling;
        private boolean unresponsive;
        private long callStartNanos;
        private boolean failedQuickly;

        /** Present while requests wait for a call to an unresponsive broker group. */
        private Optional<MonotonicScheduler.Handle> probeTimeout = Optional.empty();

        /** The number of requests that had arrived when the latest call began. */
        private long attempted;

        /** The same for the latest successful call. */
        private long confirmed;

        Link(UUID uuid) {
            this.uuid = uuid;
            this.report = Optional.ofNullable(recalled.remove(uuid));
            this.topics = report.map(last -> last.topics().topics()).orElse(Map.of());
        }

        private boolean hasResponded() {
            return confirmed > 0;
        }

        Peer toPeer() {
            return new Peer(
                    known.find(uuid).orElseThrow(), hasResponded() && !unresponsive, leaderAddress, report, topics);
        }

        boolean delays(long request) {
            return (!unresponsive || probeTimeout.isPresent()) && confirmed < request;
        }

        void callIfDue() {
            if (!calling && (attempted < requestCount || (!waiting.isEmpty() && delays(requestCount)))) {
                calling = true;
                callStartNanos = timers.nanoTime();
                if (unresponsive && failedQuickly) {
                    probeTimeout = Optional.of(timers.schedule(PROBE_WAIT_MAX.toNanos(), this::abandonProbe));
                }
                call(members.addressesOf(known.find(uuid).orElseThrow())
                        .sorted(Comparator.comparing(address -> !address.equals(leaderAddress)))
                        .iterator());
            }
        }

        private void call(Iterator<String> addresses) {
            attempted = requestCount;
            if (!addresses.hasNext()) {
                failedQuickly = timers.nanoTime() - callStartNanos < PROBE_WAIT_MAX.toNanos();
                if (probeTimeout.isPresent()) {
                    timers.schedule(0, this::abandonProbe);
                }
                timers.schedule(RETRY_DELAY.toNanos(), this::endCall);
                return;
            }
            String address = addresses.next();
            Optional<Report> last = hasResponded() ? report : Optional.empty();
            Survey survey = new Survey(
                    uuid,
                    members.stored(),
                    last.map(latest -> latest.confirmation().term()).orElse(0L),
                    last.map(latest -> latest.confirmation().topicsVersion()).orElse(0L),
                    /* acceptsChanges= */ true);
            var _ = network.survey(address, survey)
                    .whenComplete((response, failure) -> timers.schedule(0, () -> {
                        if (failure == null) {
                            accept(address, response);
                        } else {
                            lastFailure = address + ": " + failure.getMessage();
                            call(addresses);
                        }
                    }));
        }

        private void accept(String address, Report response) {
            leaderAddress = address;
            report = Optional.of(response);
            topics = response.topics().appliedTo(topics);
            known = known.merge(response.directory());
            confirmed = attempted;
            unresponsive = false;
            endProbe();
            endCall();
        }

        private void abandonProbe() {
            endProbe();
            advance();
        }

        void endProbe() {
            probeTimeout.ifPresent(MonotonicScheduler.Handle::cancel);
            probeTimeout = Optional.empty();
        }

        private void endCall() {
            calling = false;
            advance();
        }
    }
}
