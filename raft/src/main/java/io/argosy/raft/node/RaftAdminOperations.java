package io.argosy.raft.node;

import io.argosy.raft.Membership;
import io.argosy.raft.MembershipChange;
import io.argosy.raft.RaftAdminRejection;
import io.argosy.raft.RaftAdminRejection.Reason;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode.AdminOperations;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.transport.PeerTransport;
import io.argosy.raft.transport.PeerTransport.StoreDescription;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements the administrative Raft operations, which may be called from any thread.
 *
 * <p>Adding a replica takes two steps. First its empty data directory is assigned to this Raft group, so that it
 * accepts the leader's messages. Then it is added to the membership. If the second step never happens, the replica
 * waits harmlessly as a non-member.
 */
final class RaftAdminOperations implements AdminOperations {

    private final RaftConfig config;
    private final ReplicaStore store;
    private final PeerTransport transport;
    private final Supplier<RaftStatus> status;
    private final Consumer<RaftLoopEvent> inbox;

    RaftAdminOperations(
            RaftConfig config,
            ReplicaStore store,
            PeerTransport transport,
            Supplier<RaftStatus> status,
            Consumer<RaftLoopEvent> inbox) {
        this.config = config;
        this.store = store;
        this.transport = transport;
        this.status = status;
        this.inbox = inbox;
    }

    @Override
    public CompletableFuture<RaftAdminResult> addLearner(ReplicaId id, String peerAddress, String services) {
        RaftStatus now = status.get();
        Optional<Membership> founding = store.initialMembership();
        if (!now.isLeader() || now.membership().isEmpty() || founding.isEmpty()) {
            return CompletableFuture.completedFuture(new RaftAdminResult.NotLeader(now.leader()));
        }
        Membership members = now.membership().get();
        if (members.isRetired(id) || members.member(id).isPresent()) {
            // The replica ID is taken or was used before. Submit the change anyway, without contacting the new replica,
            // so that RaftCore produces the rejection. The all-zero UUID is a placeholder.
            return changeMembership(
                    new MembershipChange.AddLearner(members.member(id).orElse(new RaftMember(id, new UUID(0, 0)))));
        }
        try {
            transport.setAddress(id, peerAddress);
        } catch (IllegalArgumentException e) {
            return rejected(Reason.WRONG_STORE, String.valueOf(e.getMessage()));
        }
        return transport
                .describeStore(id)
                .thenCompose(found -> joinLearner(id, peerAddress, services, found, members, founding.get()))
                .exceptionallyCompose(failure -> rejected(
                        Reason.UNREACHABLE,
                        "cannot reach replica " + id + " at " + peerAddress + " (" + describeFailure(failure)
                                + "): check that it is running and that this is its peer address"));
    }

    private static String describeFailure(Throwable failure) {
        Throwable last = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return "no process listens there";
            }
            if (cause instanceof UnknownHostException) {
                return "the host name cannot be resolved";
            }
            last = cause;
        }
        return String.valueOf(last.getMessage());
    }

    private CompletableFuture<RaftAdminResult> joinLearner(
            ReplicaId id,
            String peerAddress,
            String services,
            StoreDescription found,
            Membership members,
            Membership founding) {
        String where = "the process at " + peerAddress;
        ReplicaId actual = found.member().id();
        if (!actual.equals(id)) {
            return rejected(
                    Reason.WRONG_STORE,
                    where + " is replica " + actual + ", not " + id + ": specify the peer address of replica " + id);
        }
        Optional<UUID> group = found.membership().map(Membership::groupUuid);
        if (group.isPresent() && !group.get().equals(members.groupUuid())) {
            return rejected(
                    Reason.WRONG_STORE,
                    where + " already belongs to group UUID " + group.get()
                            + ": only a replica with an empty data directory can be added");
        }
        RaftMember member =
                new RaftMember(id, found.member().storeUuid(), peerAddress, services, RaftMember.PRIORITY_DEFAULT);
        CompletableFuture<Void> adopted = group.isPresent()
                ? CompletableFuture.completedFuture(null)
                : transport.requestPeerToJoinGroup(id, config.groupName(), founding);
        return adopted.thenCompose(done -> changeMembership(new MembershipChange.AddLearner(member)));
    }

    @Override
    public CompletableFuture<RaftAdminResult> promote(ReplicaId id) {
        return changeMembership(new MembershipChange.Promote(id));
    }

    @Override
    public CompletableFuture<RaftAdminResult> remove(ReplicaId id) {
        return changeMembership(new MembershipChange.Remove(id));
    }

    @Override
    public CompletableFuture<RaftAdminResult> checkRemoval(ReplicaId id) {
        return submit(response -> new RaftLoopEvent.Judge(new MembershipChange.Remove(id), response));
    }

    @Override
    public CompletableFuture<RaftAdminResult> changeFlushMode(RaftConfig.FlushMode flush) {
        return changeMembership(new MembershipChange.ChangeFlush(flush));
    }

    @Override
    public CompletableFuture<RaftAdminResult> setPriority(ReplicaId id, int priority) {
        return changeMembership(new MembershipChange.SetPriority(id, priority));
    }

    @Override
    public CompletableFuture<RaftAdminResult> transferLeadership(Optional<ReplicaId> to) {
        return submit(response -> new RaftLoopEvent.Transfer(to, response));
    }

    @Override
    public void skipToTerm(long term) {
        inbox.accept(new RaftLoopEvent.SkipToTerm(term));
    }

    private CompletableFuture<RaftAdminResult> changeMembership(MembershipChange change) {
        return submit(response -> new RaftLoopEvent.Change(change, response));
    }

    private CompletableFuture<RaftAdminResult> submit(
            Function<CompletableFuture<RaftAdminResult>, RaftLoopEvent> request) {
        CompletableFuture<RaftAdminResult> response = new CompletableFuture<>();
        inbox.accept(request.apply(response));
        return response;
    }

    private static CompletableFuture<RaftAdminResult> rejected(Reason reason, String text) {
        return CompletableFuture.completedFuture(new RaftAdminResult.Rejected(new RaftAdminRejection(reason, text)));
    }
}
