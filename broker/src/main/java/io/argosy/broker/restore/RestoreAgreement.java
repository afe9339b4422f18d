package io.argosy.broker.restore;

import com.google.protobuf.ByteString;
import io.argosy.broker.restore.RestorePeers.Peer;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreRecord;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.route.DescribeClusterService;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the replicas of a restore agree on two things: first the membership of the new broker group, and later the
 * <i>promotion</i>, which ends the replay and starts Raft. Each replica polls the others and applies the rules in the
 * package documentation. Thread-safe.
 *
 * <p>Before the promotion, an empty disk can replace a lost disk without a membership change. It takes the lost disk's
 * store UUID from the agreed membership. This is safe if all other replicas confirm that there is no promotion, because
 * the lost disk then cannot have voted.
 */
final class RestoreAgreement {

    private static final Logger log = LoggerFactory.getLogger(RestoreAgreement.class);

    private final RaftConfig config;
    private final RestoreFile file;
    private final Supplier<UUID> uuids;
    private volatile String waitReason = "the other replicas have not responded yet";
    private volatile boolean brokerGroupExists;

    RestoreAgreement(RaftConfig config, RestoreFile file, Supplier<UUID> uuids) {
        this.config = config;
        this.file = file;
        this.uuids = uuids;
    }

    /** Returns why this replica does not know the members of the restored broker group yet. */
    String waitReason() {
        return waitReason;
    }

    /** Returns whether this replica is empty and its broker group exists already, so that there is nothing to restore. */
    boolean brokerGroupExists() {
        return brokerGroupExists;
    }

    /** Applies the responses of all other replicas. */
    synchronized void applyPeerResponses(List<Peer> peers) throws IOException {
        if (file.membership().isEmpty()) {
            join(peers);
        } else if (!file.record().getDecided()) {
            agreeOnPromotion(peers);
        }
    }

    private void join(List<Peer> peers) throws IOException {
        Optional<Peer> member = peers.stream().filter(this::hasRunningGroup).findFirst();
        if (member.isPresent()) {
            log.warn(
                    "no restore begins, because the broker group exists at {}. restore.from only supplies offloaded"
                            + " files. To restore the group, stop all its replicas first",
                    member.get().name());
            brokerGroupExists = true;
            return;
        }
        String missing = peers.stream()
                .flatMap(peer -> notRestoringReason(peer).map(reason -> peer.name() + " " + reason).stream())
                .collect(Collectors.joining("; "));
        Optional<Membership> existing = peers.stream()
                .flatMap(peer -> peer.restoreState().stream())
                .flatMap(response -> RestoreFile.membershipOf(response.getRecord()).stream())
                .findFirst();
        ReplicaId first = Collections.min(config.peers().keySet());
        if (!missing.isEmpty()) {
            setWaitReason("a restore begins when all replicas run with restore.from: " + missing);
        } else if (existing.isPresent() && existing.get().voter(config.self()).isEmpty()) {
            setWaitReason("the restore began without this replica: it can be added after the promotion");
        } else if (existing.isPresent() || first.equals(config.self())) {
            Membership membership = existing.orElseGet(this::newMembership);
            file.update(record -> record.setMembership(ByteString.copyFrom(membership.encode())));
            log.info("restoring broker group name={} groupUuid={}", config.groupName(), membership.groupUuid());
        } else {
            setWaitReason("replica " + first + " has not created the broker group yet");
        }
    }

    private void setWaitReason(String reason) {
        if (!reason.equals(waitReason)) {
            waitReason = reason;
            log.info("the restore waits: {}", reason);
        }
    }

    /** Returns the peer's status if the peer runs as an ordinary broker with the data of this broker group. */
    private Optional<DescribeReplicaResponse> statusIfHasData(Peer peer) {
        return peer.brokerStatus()
                .filter(broker -> broker.getGroupName().equals(config.groupName()))
                .filter(broker -> !broker.getGroupUuid().isEmpty());
    }

    /**
     * Returns whether the peer belongs to a working broker group, or to one that is being promoted. Data without a
     * leader does not count, because that is what a forgotten data directory looks like.
     */
    private boolean hasRunningGroup(Peer peer) {
        return statusIfHasData(peer).filter(broker -> broker.getLeaderId() != 0).isPresent()
                || peer.restoreState()
                        .filter(response -> response.getGroupName().equals(config.groupName()))
                        .filter(response -> response.getRecord().hasPromotion())
                        .isPresent();
    }

    private Optional<String> notRestoringReason(Peer peer) {
        if (statusIfHasData(peer).isPresent()) {
            return Optional.of(
                    "still has the data of the broker group, which has no leader (to restore, stop that"
                            + " replica, move its data directory aside with 'argosy backup prepare-restore', and start it again)");
        }
        if (peer.restoreState().isEmpty()) {
            return Optional.of(peer.brokerStatus().isPresent() ? "runs without restore.from" : peer.failure());
        }
        SyncStandbyResponse response = peer.restoreState().get();
        return response.getGroupName().equals(config.groupName()) && response.getReplicaId() == peer.id()
                ? Optional.empty()
                : Optional.of("is replica " + response.getReplicaId() + " of broker group " + response.getGroupName());
    }

    private Membership newMembership() {
        List<RaftMember> voters = config.peers().keySet().stream()
                .map(id -> new RaftMember(id, uuids.get()))
                .toList();
        return new Membership(uuids.get(), voters)
                .withFlushMode(config.storage().flush());
    }

    /** Returns the responses of the replicas that take part in the same restore as this one. */
    List<SyncStandbyResponse> memberStates(List<Peer> peers) {
        return peers.stream()
                .filter(peer -> notRestoringReason(peer).isEmpty())
                .flatMap(peer -> peer.restoreState().stream())
                .filter(response -> response.getRecord()
                        .getMembership()
                        .equals(file.record().getMembership()))
                .toList();
    }

    /**
     * Durably accepts a proposal to end the restore (a promotion), unless this replica has already accepted one.
     *
     * @return the promotion that this replica has accepted, which may be the earlier one
     */
    synchronized Promotion acceptPromotion(Promotion promotion) throws IOException {
        if (!file.record().hasPromotion()) {
            file.update(record -> record.setPromotion(promotion));
        }
        return file.record().getPromotion();
    }

    private void agreeOnPromotion(List<Peer> peers) throws IOException {
        Membership membership = file.membership().orElseThrow();
        List<RestoreRecord> promoting = memberStates(peers).stream()
                .map(SyncStandbyResponse::getRecord)
                .filter(RestoreRecord::hasPromotion)
                .toList();
        Optional<Promotion> decided = promoting.stream()
                .filter(RestoreRecord::getDecided)
                .map(RestoreRecord::getPromotion)
                .findFirst()
                .or(() -> peers.stream()
                        .flatMap(peer -> peer.brokerStatus().stream())
                        .filter(broker -> broker.getGroupUuid()
                                .equals(DescribeClusterService.uuidToBytes(membership.groupUuid())))
                        .map(DescribeReplicaResponse::getRestore)
                        .filter(restore -> restore.hasPromotion())
                        .map(restore -> restore.getPromotion())
                        .findFirst());
        if (decided.isPresent()) {
            recordDecidedPromotion(decided.get());
        } else if (file.record().hasPromotion() || !promoting.isEmpty()) {
            Promotion own = acceptPromotion(
                    promoting.isEmpty()
                            ? file.record().getPromotion()
                            : promoting.get(0).getPromotion());
            long others = promoting.stream()
                    .filter(record -> record.getPromotion().getId() == own.getId())
                    .count();
            if (others + 1 >= membership.majority()) {
                recordDecidedPromotion(own);
            } else if (promoting.size() + 1 == membership.voters().size()) {
                List<Promotion> all = Stream.concat(
                                Stream.of(own), promoting.stream().map(RestoreRecord::getPromotion))
                        .toList();
                recordDecidedPromotion(choosePromotion(all, membership.majority()));
            }
        }
    }

    /**
     * Chooses among the promotions that all replicas have accepted, which no longer change. If simultaneous promotions
     * have left each one without a majority, a take-over comes first, because it has sealed the backup.
     */
    private static Promotion choosePromotion(List<Promotion> all, int majority) {
        Map<Long, Long> accepted = all.stream().collect(Collectors.groupingBy(Promotion::getId, Collectors.counting()));
        return Collections.max(
                all,
                Comparator.comparing((Promotion promotion) -> accepted.getOrDefault(promotion.getId(), 0L) >= majority)
                        .thenComparing(Promotion::getTakeOver)
                        .thenComparingLong(Promotion::getEndIndex)
                        .thenComparingLong(Promotion::getId));
    }

    private void recordDecidedPromotion(Promotion promotion) throws IOException {
        // If this replica has accepted the same promotion, keep its own copy. The copy that a running broker reports
        // lacks the commands that must be appended to the log.
        boolean accepted =
                file.record().hasPromotion() && file.record().getPromotion().getId() == promotion.getId();
        file.update(record -> (accepted ? record : record.setPromotion(promotion)).setDecided(true));
        log.info(
                "the broker group is promoted endIndex={} takeOver={}",
                promotion.getEndIndex(),
                promotion.getTakeOver());
    }
}
