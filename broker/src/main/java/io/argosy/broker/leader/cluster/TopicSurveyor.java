package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.Members.Member;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other leaders about one topic, and responds to them (ADR 95). A leader claims the result of its change before it
 * asks, so at least one of two concurrent changes sees the other. Thread-safe.
 */
public final class TopicSurveyor {
    private static final Logger log = LoggerFactory.getLogger(TopicSurveyor.class);

    /**
     * A topic in one broker group.
     *
     * @param claims the copies that the changes in progress would produce
     * @param reasonNotToSpread names the unread records that a second host would hide from Kafka consumers
     * @param otherHostQueues the queue count of each other broker group in the queue list of an ordered copy
     * @param isUsed whether an ordered copy has ever stored a message, or has a pending one
     * @param topic the copy's settings, and whether it is being imported
     * @param readers the copy's consumer groups; an older broker reports none
     */
    public record TopicReport(
            Optional<TopicCopy> copy,
            List<TopicCopy> claims,
            Optional<String> reasonNotToSpread,
            Map<String, Integer> otherHostQueues,
            boolean isUsed,
            Optional<TopicView> topic,
            List<Subscriber> readers) {

        /** Creates a report without facts about the topic's messages and settings. */
        public TopicReport(Optional<TopicCopy> copy, List<TopicCopy> claims) {
            this(copy, claims, Optional.empty(), Map.of(), false, Optional.empty(), List.of());
        }
    }

    /**
     * The other copies of a topic, with their settings.
     *
     * @param isComplete whether every host has responded, and no other broker group is down. Its last report can lack a new topic
     */
    public record HostSettings(List<TopicView> copies, boolean isComplete) {}

    /** A change in progress. Release it once it has been applied or rejected. */
    public final class Claim {
        private final String topic;

        private Claim(String topic) {
            this.topic = topic;
        }

        public void release() {
            claims.remove(this);
        }
    }

    private final Members members;
    private final BrokerGroupCluster.Dependencies broker;
    private final Map<Claim, TopicCopy> claims = new ConcurrentHashMap<>();

    TopicSurveyor(Members members, BrokerGroupCluster.Dependencies broker) {
        this.members = members;
        this.broker = broker;
    }

    public Claim claim(String topic, TopicCopy result) {
        Claim claim = new Claim(topic);
        claims.put(claim, result);
        return claim;
    }

    /** Asks each other broker group once. Never fails. */
    public CompletableFuture<TopicCopies> survey(String topic, Optional<String> immovableHost) {
        return members.refresh().thenCompose(others -> survey(topic, others, immovableHost, /* isHurried= */ false));
    }

    /** Like {@link #survey}, but waits only briefly for a broker group that is already known not to respond. */
    public CompletableFuture<TopicCopies> surveyForSend(String topic, Optional<String> immovableHost) {
        return members.refresh().thenCompose(others -> survey(topic, others, immovableHost, /* isHurried= */ true));
    }

    /**
     * Asks the broker groups that may host the topic. It does not wait for those that are known to be down.
     *
     * @param asksAll whether a copy counts that is too new for the routes and the reports
     */
    public CompletableFuture<HostSettings> surveyHosts(String topic, boolean asksAll) {
        Set<String> routed = new HashSet<>();
        Set<String> available = new HashSet<>();
        for (TopicQueues route : members.nameServers().placements(topic)) {
            routed.add(route.group().name());
            if (route.group().available()) {
                available.add(route.group().name());
            }
        }
        ClusterView view = members.view();
        List<Member> hosts = members.list().stream()
                .filter(member -> asksAll || routed.contains(member.name()) || view.mayHost(member.name(), topic))
                .toList();
        List<Member> running = hosts.stream()
                .filter(member -> available.contains(member.name()) || !view.isUnresponsive(member.name()))
                .toList();
        boolean allRun = members.list().stream()
                .allMatch(member -> member.address().isPresent() && !view.isUnresponsive(member.name()));
        return survey(topic, running, Optional.empty(), /* isHurried= */ true)
                .thenApply(copies -> new HostSettings(
                        copies.topics().toList(), allRun && copies.reports().size() == hosts.size()));
    }

    /**
     * Returns what is known without a survey, which concerns only the broker groups that are down and may host the topic. A broker
     * group that has just joined looks absent until the cached routes include it, so they are refreshed before a rejection.
     */
    public CompletableFuture<TopicCopies> recall(
            String topic, Supplier<Optional<String>> absentHost, Predicate<TopicCopies> causesRejection) {
        TopicCopies known = recall(topic, absentHost.get());
        if (known.absent().isEmpty() || !causesRejection.test(known)) {
            return CompletableFuture.completedFuture(known);
        }
        return members.refresh().thenApply(refreshed -> recall(topic, absentHost.get()));
    }

    private TopicCopies recall(String topic, Optional<String> absentHost) {
        Set<String> unavailableHosts = new TreeSet<>();
        for (TopicQueues route : members.nameServers().placements(topic)) {
            if (!route.group().available()) {
                unavailableHosts.add(route.group().name());
            }
        }
        List<Member> down = members.list().stream()
                .filter(member -> unavailableHosts.contains(member.name())
                        || (member.address().isEmpty() && members.view().mayHost(member.name(), topic)))
                .toList();
        return copiesOf(topic, down, new TreeMap<>(), absentHost);
    }

    private CompletableFuture<TopicCopies> survey(
            String topic, List<Member> others, Optional<String> immovableHost, boolean isHurried) {
        Map<String, TopicReport> reports = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (Member member : others) {
            if (member.address().isPresent()) {
                CompletableFuture<Void> call =
                        ask(member.name(), member.address().get(), topic, reports);
                if (isHurried && members.view().isUnresponsive(member.name())) {
                    broker.timers().schedule(PeerSurveyor.PROBE_WAIT_MAX.toNanos(), () -> call.complete(null));
                }
                calls.add(call);
            }
        }
        return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
                .thenApply(done -> copiesOf(topic, others, new TreeMap<>(reports), immovableHost));
    }

    private CompletableFuture<Void> ask(String group, String address, String topic, Map<String, TopicReport> reports) {
        return broker.network()
                .describeTopic(address, topic)
                .thenAccept(report -> reports.put(group, report))
                .exceptionally(failure -> {
                    log.debug("a broker group has not described a topic group={} topic={}", group, topic, failure);
                    return null;
                });
    }

    private TopicCopies copiesOf(
            String topic, List<Member> others, SortedMap<String, TopicReport> reports, Optional<String> immovableHost) {
        // Below feature level 23, the host of an immovable topic need not be a member.
        Set<String> absent = new TreeSet<>(immovableHost.stream().toList());
        Set<String> unreachable = new TreeSet<>();
        for (Member member : others) {
            if (!member.isAbsent()) {
                absent.remove(member.name());
                unreachable.add(member.name());
            } else if (members.view().mayHost(member.name(), topic)) {
                absent.add(member.name());
            }
        }
        unreachable.removeAll(reports.keySet());
        unreachable.addAll(absent);
        List<TopicQueues> routes = members.nameServers().placements(topic);
        List<String> routedHosts =
                routes.stream().map(route -> route.group().name()).toList();
        List<String> downHosts = unreachable.stream()
                .filter(host -> routedHosts.contains(host)
                        || immovableHost.equals(Optional.of(host))
                        || members.view().mayHost(host, topic))
                .toList();
        return new TopicCopies(
                broker.ownGroup().get().name(),
                reports,
                List.copyOf(unreachable),
                routes,
                immovableHost,
                List.copyOf(absent),
                downHosts);
    }

    /** Responds to another leader. The future fails unless this replica is the leader. */
    public CompletableFuture<TopicReport> report(String topic) {
        // Claims are read first, because a claim ends after its change is applied.
        List<TopicCopy> claimed = claims.entrySet().stream()
                .filter(claim -> claim.getKey().topic.equals(topic))
                .map(Map.Entry::getValue)
                .toList();
        return broker.localLeader()
                .confirm()
                .thenApply(confirmed ->
                        new TopicReport(broker.state().topics().topic(topic).map(TopicCopy::of), claimed));
    }
}
