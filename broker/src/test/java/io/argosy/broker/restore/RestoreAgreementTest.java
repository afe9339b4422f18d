package io.argosy.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.restore.RestorePeers.Peer;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreRecord;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets three replicas exchange their records on the test's thread. */
final class RestoreAgreementTest {

    @TempDir
    private Path directory;

    private final List<RestoreFile> files = new ArrayList<>();
    private final List<RestoreAgreement> agreements = new ArrayList<>();

    @BeforeEach
    void agreeOnTheMembership() throws IOException {
        for (int id = 1; id <= 3; id++) {
            RaftConfig raft = config(id, "replica" + id);
            RestoreFile file = RestoreFile.open(new FileSystemDisk(), raft.dataDir());
            files.add(file);
            agreements.add(new RestoreAgreement(raft, file, UUID::randomUUID));
        }
        pollReplicasInOrder(1, 2, 3);
    }

    private RaftConfig config(int id, String dataDirectory) {
        InetSocketAddress unused = InetSocketAddress.createUnresolved("localhost", 1);
        return new RaftConfig(
                "g1",
                new ReplicaId(id),
                Map.of(new ReplicaId(1), unused, new ReplicaId(2), unused, new ReplicaId(3), unused),
                unused,
                directory.resolve(dataDirectory),
                RaftConfig.ElectionTiming.DEFAULT,
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 0));
    }

    /** Lets the given replicas poll in this order. The other replicas are unreachable. */
    private void pollReplicasInOrder(Integer... running) throws IOException {
        for (int self : running) {
            agreements
                    .get(self - 1)
                    .applyPeerResponses(IntStream.rangeClosed(1, 3)
                            .filter(id -> id != self)
                            .mapToObj(id -> peer(id, List.of(running).contains(id)))
                            .toList());
        }
    }

    private Peer peer(int id, boolean reachable) {
        SyncStandbyResponse response = SyncStandbyResponse.newBuilder()
                .setGroupName("g1")
                .setReplicaId(id)
                .setRecord(files.get(id - 1).record())
                .build();
        return new Peer(
                id,
                HostPort.parse("localhost:1"),
                reachable ? Optional.of(response) : Optional.empty(),
                Optional.empty(),
                reachable ? "" : "does not respond");
    }

    /** Lets a replica accept a promotion whose ID is that of the replica. */
    private void promoteAtReplica(int id, boolean takeOver, long endIndex) throws IOException {
        agreements
                .get(id - 1)
                .acceptPromotion(Promotion.newBuilder()
                        .setId(id)
                        .setTakeOver(takeOver)
                        .setEndIndex(endIndex)
                        .build());
    }

    private List<Long> decidedPromotionIds() {
        return files.stream()
                .map(RestoreFile::record)
                .filter(RestoreRecord::getDecided)
                .map(record -> record.getPromotion().getId())
                .toList();
    }

    /** Returns replica 2 as an ordinary broker with the data of an existing broker group. */
    private static Peer runningBroker(int leaderId) {
        var broker = DescribeReplicaResponse.newBuilder()
                .setGroupName("g1")
                .setGroupUuid(ByteString.copyFromUtf8("an earlier group"))
                .setLeaderId(leaderId);
        return new Peer(2, HostPort.parse("localhost:1"), Optional.empty(), Optional.of(broker.build()), "");
    }

    @Test
    void leftoverDataDirectoryIsReportedAndOnlyDelaysTheRestore() throws IOException {
        RaftConfig raft = config(1, "empty");
        RestoreFile file = RestoreFile.open(new FileSystemDisk(), raft.dataDir());
        RestoreAgreement agreement = new RestoreAgreement(raft, file, UUID::randomUUID);

        agreement.applyPeerResponses(List.of(runningBroker(0), peer(3, true)));
        assertThat(agreement.brokerGroupExists()).isFalse();
        assertThat(agreement.waitReason()).contains("replica 2", "move its data directory aside");
        assertThat(file.membership()).isEmpty();

        agreement.applyPeerResponses(List.of(peer(2, true), peer(3, true)));
        assertThat(file.membership()).isPresent();
    }

    @Test
    void emptyReplicaOfAGroupWithALeaderRestoresNothing() throws IOException {
        RaftConfig raft = config(1, "empty");
        RestoreFile file = RestoreFile.open(new FileSystemDisk(), raft.dataDir());
        RestoreAgreement agreement = new RestoreAgreement(raft, file, UUID::randomUUID);

        agreement.applyPeerResponses(List.of(runningBroker(3), peer(3, false)));

        assertThat(agreement.brokerGroupExists()).isTrue();
    }

    @Test
    void takeOverProposalWithTheMostEntriesWinsIfNoProposalHasAMajority() throws IOException {
        promoteAtReplica(1, false, 12);
        promoteAtReplica(2, true, 11);
        promoteAtReplica(3, true, 10);

        pollReplicasInOrder(1, 2, 3);

        assertThat(decidedPromotionIds()).containsExactly(2L, 2L, 2L);
    }

    @Test
    void nothingIsDecidedWhileAnUnreachableReplicaMayCompleteAMajority() throws IOException {
        promoteAtReplica(1, true, 10);
        promoteAtReplica(2, true, 11);

        pollReplicasInOrder(1, 2);
        List<Long> early = decidedPromotionIds();
        pollReplicasInOrder(3, 2, 1);

        assertThat(early).isEmpty();
        assertThat(decidedPromotionIds()).containsExactly(1L, 1L, 1L);
    }

    @Test
    void promotionAcceptedByAMajorityWinsOverAMinorityProposal() throws IOException {
        promoteAtReplica(1, true, 11);
        promoteAtReplica(2, false, 10);
        agreements.get(2).acceptPromotion(files.get(1).record().getPromotion());

        pollReplicasInOrder(1, 2, 3);
        pollReplicasInOrder(1, 2, 3);

        assertThat(decidedPromotionIds()).containsExactly(2L, 2L, 2L);
    }
}
