package io.argosy.broker.leader.sync;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.Members;
import io.argosy.broker.leader.cluster.Members.Member;
import io.argosy.broker.state.command.SettingsVersion;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the leader copy newer settings from each member in turn, and the cluster settings also from their owner. In a new broker
 * group, every replica polls until it accepts clients. A member's turn is skipped while {@link PeerSettingsCopier} copies from it.
 */
public final class SettingsPoller {

    private static final Logger log = LoggerFactory.getLogger(SettingsPoller.class);

    /** After this many polls (10 s at two a second), a new broker accepts clients and copies the settings later. */
    private static final int STARTUP_WAIT_POLLS_MAX = 20;

    private record Copy(String subject, String member) {}

    private final Members members;
    private final SettingsSyncStartupGate startupGate;
    private final ClusterSettingsSync users;
    private final TopicAndGroupSettingsSync topics;
    private final Set<Copy> inFlight = ConcurrentHashMap.newKeySet();
    private final Set<Copy> failing = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> pollsAtLastCopy = new ConcurrentHashMap<>();
    private final AtomicInteger pollCount = new AtomicInteger();
    private volatile boolean hasStartupWaitEnded;

    public SettingsPoller(BrokerGroupCluster cluster) {
        var broker = cluster.dependencies();
        this.members = cluster.members();
        this.startupGate = new SettingsSyncStartupGate(
                broker.state().settings(),
                broker.state().topics(),
                members.nameServers()::possibleClusterSettingsSources,
                this::isStartupWaitOver);
        this.users = new ClusterSettingsSync(broker, startupGate);
        this.topics = new TopicAndGroupSettingsSync(broker);
    }

    public SettingsSyncStartupGate startupGate() {
        return startupGate;
    }

    /** Call it about twice a second, from one thread. */
    public void poll() {
        startupGate.poll();
        boolean isStarting = !startupGate.isOpen();
        List<Member> reachable = isStarting || users.mayPropose() ? reachableMembers() : List.of();
        if (reachable.isEmpty()) {
            return;
        }
        int poll = pollCount.incrementAndGet();
        if (poll == STARTUP_WAIT_POLLS_MAX) {
            hasStartupWaitEnded = true;
        }
        Member next = reachable.get(Math.floorMod(poll, reachable.size()));
        Integer copiedAt = pollsAtLastCopy.get(next.name());
        int pollsCoveredByCopy = PeerSettingsCopier.pollsPerAttempt(reachable.size()) + 1;
        boolean takesTurn = isStarting || copiedAt == null || poll - copiedAt > pollsCoveredByCopy;
        String owner = users.ownVersion().map(SettingsVersion::ownerGroup).orElse("");
        for (Member member : reachable) {
            if ((takesTurn && member.equals(next)) || member.name().equals(owner)) {
                start("the users and permissions", member, users::copyFrom);
            }
        }
        if (takesTurn && (isStarting || topics.mayPropose())) {
            start("the settings of topics and consumer groups", next, this::copyTopicSettings);
        }
    }

    /** Implements {@link PeerSettingsCopier.Source}. It shares no request with a poll, which may have missed a change. */
    public CompletableFuture<Boolean> copyFromAll(List<Peer> peers) {
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (Peer peer : peers) {
            all = all.thenCombine(copyFrom(peer), Boolean::logicalAnd);
        }
        return all;
    }

    private CompletableFuture<Boolean> copyFrom(Peer peer) {
        int poll = pollCount.get();
        return topics.copyFrom(peer.address())
                .thenCombine(users.copyFrom(peer.address()), Boolean::logicalAnd)
                .thenApply(copied -> {
                    if (copied) {
                        pollsAtLastCopy.put(peer.listing().name(), poll);
                    }
                    return copied;
                });
    }

    /** A new broker group waits only for members that a name server has introduced. */
    private boolean isStartupWaitOver() {
        return hasStartupWaitEnded
                || members.nameServers().groups().isEmpty()
                || reachableMembers().isEmpty();
    }

    private List<Member> reachableMembers() {
        return members.list().stream()
                .filter(member -> member.address().isPresent())
                .toList();
    }

    private CompletableFuture<Boolean> copyTopicSettings(String address) {
        return topics.copyFrom(address).whenComplete((copied, failure) -> {
            if (failure != null || copied) {
                hasStartupWaitEnded = true;
            }
        });
    }

    /** An unresponsive member delays no other. A failure is logged only if the previous copy succeeded. */
    private void start(String subject, Member member, Function<String, CompletableFuture<Boolean>> copyFrom) {
        var copy = new Copy(subject, member.name());
        if (!inFlight.add(copy)) {
            return;
        }
        var _ = copyFrom.apply(member.address().orElseThrow()).whenComplete((copied, failure) -> {
            inFlight.remove(copy);
            if (failure == null) {
                failing.remove(copy);
            } else if (failing.add(copy)) {
                log.warn(
                        "cannot copy {}; the local ones still apply from={} reason={}",
                        subject,
                        member.name(),
                        failure.getMessage());
            }
        });
    }
}
