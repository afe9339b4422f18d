package io.argosy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.admin.health.NoLeaderDiagnosis;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Refused;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.DamageReport;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.proto.v1.FullTopic;
import io.argosy.proto.v1.GaugeValue;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.NameServerInfo;
import io.argosy.proto.v1.PeerProgress;
import io.argosy.proto.v1.StoppedReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.Test;

/** The health issues and advice that {@code argosy cluster status} derives from the replicas' statuses. */
final class ClusterHealthTest {

    private static final Group GROUP =
            new Group("g1", "00", 7, Optional.of(1), List.of(replica(1), replica(2), replica(3)));

    private static Replica replica(int id) {
        return new Replica(id, "127.0.0.1:1", "127.0.0.1:3", true);
    }

    private static final EncryptionInfo ENCRYPTED = EncryptionInfo.newBuilder()
            .setPeersRequired(true)
            .setClientsRequired(true)
            .build();

    private static final ObservedReplica LEADER = observedReplica(leader());
    private static final ObservedReplica FOLLOWER_2 = observedReplica(follower(2));
    private static final ObservedReplica FOLLOWER_3 = observedReplica(follower(3));

    private static DescribeReplicaResponse.Builder replicaStatus(int id, String role) {
        DescribeReplicaResponse.Builder response = DescribeReplicaResponse.newBuilder()
                .setReplicaId(id)
                .setRole(role)
                .setLeaderId(1)
                .setDiskState("OK")
                .setStoreUuid(storeUuid(id))
                .setEncryption(ENCRYPTED);
        for (int member = 1; member <= 3; member++) {
            response.addMembers(
                    MemberInfo.newBuilder().setReplicaId(member).setVoter(true).setStoreUuid(storeUuid(member)));
        }
        return response;
    }

    private static DescribeReplicaResponse.Builder leader() {
        return replicaStatus(1, "LEADER");
    }

    private static DescribeReplicaResponse.Builder follower(int id) {
        return replicaStatus(id, "FOLLOWER");
    }

    private static DescribeReplicaResponse.Builder emptyReplica(int id) {
        return DescribeReplicaResponse.newBuilder().setReplicaId(id).setRole("UNBORN");
    }

    private static ByteString storeUuid(int number) {
        return ByteString.copyFromUtf8("store " + number);
    }

    private static ObservedReplica observedReplica(DescribeReplicaResponse.Builder own) {
        return new ObservedReplica(GROUP, replica(own.getReplicaId()), Optional.of(own.build()), "", false);
    }

    private static ObservedReplica unresponsive(int id, String problem) {
        return new ObservedReplica(GROUP, replica(id), Optional.empty(), problem, false);
    }

    private static ClusterHealth health(ObservedReplica... seen) {
        return ClusterHealth.of(new ClusterDescription(List.of(GROUP)), List.of(seen));
    }

    private static List<String> problems(ObservedReplica... seen) {
        return health(seen).problems();
    }

    private static AbstractStringAssert<?> assertThatSingleLine(List<String> lines) {
        return assertThat(lines).singleElement().asString();
    }

    @Test
    void healthyGroupHasNoProblems() {
        assertThat(problems(LEADER, FOLLOWER_2, FOLLOWER_3)).isEmpty();
    }

    @Test
    void openPortWithoutAccessControlIsReported() {
        ClusterHealth health = health(observedReplica(leader().setOpenToAll(true)), FOLLOWER_2);

        assertThatSingleLine(health.notes()).contains("reach g1/1 over the network", "argosy cluster access log");
    }

    @Test
    void serversThatAllowPlaintextAreReported() {
        var older = nameServer(8082, "REGISTERED");
        var upgraded = nameServer(8092, "REGISTERED").setEncryption(ENCRYPTED);
        ClusterHealth health = health(
                observedReplica(leader().addNameServers(older).addNameServers(upgraded)),
                observedReplica(
                        follower(2).clearEncryption().addNameServers(older).addNameServers(upgraded)));

        assertThatSingleLine(health.notes())
                .contains("g1/2, name server 127.0.0.1:8082 still accepts", "'peer.tls: required'");
    }

    @Test
    void plaintextReplicationAndDifferingSettingsAreReported() {
        var allowed =
                GaugeValue.newBuilder().setName("argosy_raft_plaintext_allowed").setValue(1);
        ObservedReplica first = observedReplica(leader().addGauges(allowed));
        ObservedReplica second = observedReplica(follower(2).addGauges(allowed));

        assertThatSingleLine(notes(first, second)).contains("broker group g1 replicates its messages without TLS");
        assertThatSingleLine(notes(first, second, FOLLOWER_3)).contains("is set on g1/1, g1/2 but not on g1/3");
    }

    @Test
    void plaintextClientsAreReportedOnceAccessControlIsOn() {
        EncryptionInfo open = ENCRYPTED.toBuilder().setClientsRequired(false).build();

        assertThat(leaderNotes(leader().setEncryption(open))).isEmpty();
        assertThat(leaderNotes(leader().setChecksUsers(true))).isEmpty();
        assertThatSingleLine(leaderNotes(leader().setEncryption(open).setChecksUsers(true)))
                .contains("connect to g1/1", "'client.tls: required'");
    }

    @Test
    void resourcesThatEveryUserMayManageAreReportedOnce() {
        DescribeReplicaResponse.Builder first = leader().addManagedByAll("topic:*");
        DescribeReplicaResponse.Builder second = follower(2).addManagedByAll("topic:*");

        assertThat(notes(observedReplica(first), observedReplica(second)))
                .containsExactly(
                        "every user may manage topic:*; to undo this, run \"argosy acl revoke '*' manage 'topic:*'\"");
    }

    @Test
    void kafkaAclWithWhichEveryUserMayChangeTopicsIsReported() {
        assertThatSingleLine(leaderNotes(leader().addKafkaChangesByAll("kafka-all topic:shop*")))
                .contains("every user has the permission 'kafka-all topic:shop*'");
    }

    @Test
    void expiringCertificateIsReported() {
        EncryptionInfo.Builder ends = ENCRYPTED.toBuilder();
        long day = 86_400;

        assertThat(leaderNotes(leader().setEncryption(ends.setCertificateSeconds(14 * day))))
                .isEmpty();
        assertThat(leaderNotes(leader().setEncryption(ends.setCertificateSeconds(14 * day - 1))))
                .containsExactly(
                        "the certificate that g1/1 presents to clients expires in 13 days: replace its files; no restart is"
                                + " needed");
        assertThatSingleLine(leaderNotes(leader().setEncryption(ends.setCertificateSeconds(-1))))
                .contains("has expired");
        assertThat(leaderNotes(
                        leader().setEncryption(ends.setCertificateSeconds(day).setRenewSeconds(1))))
                .as("a short-lived certificate that is not due for renewal")
                .isEmpty();
        assertThatSingleLine(leaderNotes(leader().setEncryption(ends.setRenewSeconds(-1))))
                .contains("expires in 24 hours");
    }

    private static List<String> notes(ObservedReplica... seen) {
        return health(seen).notes();
    }

    private static List<String> leaderNotes(DescribeReplicaResponse.Builder leader) {
        return notes(observedReplica(leader));
    }

    private static EncryptionInfo encryptionWith(String secrets) {
        EncryptionInfo.Builder info = ENCRYPTED.toBuilder();
        for (String secret : secrets.split(",", -1)) {
            info.addClusterSecrets(ByteString.copyFromUtf8(secret));
        }
        return info.build();
    }

    private static NameServerInfo.Builder nameServer(int port, String state) {
        return NameServerInfo.newBuilder().setAddress("127.0.0.1:" + port).setState(state);
    }

    /** Each argument lists the cluster secrets that one server accepts, separated by commas. */
    private static ObservedReplica[] replicasAcceptingSecrets(String ofLeader, String ofFollower, String ofNameServer) {
        var nameServer = nameServer(8082, "REGISTERED").setEncryption(encryptionWith(ofNameServer));
        return new ObservedReplica[] {
            observedReplica(leader().setEncryption(encryptionWith(ofLeader)).addNameServers(nameServer)),
            observedReplica(follower(2).setEncryption(encryptionWith(ofFollower)))
        };
    }

    @Test
    void serversThatStillAcceptTheOldSecretAreAProblem() {
        assertThatSingleLine(problems(replicasAcceptingSecrets("new", "old,new", "old,new")))
                .startsWith("the old cluster secret is still accepted by name server 127.0.0.1:8082, replica g1/2: ")
                .contains("only the new secret");
        assertThat(problems(replicasAcceptingSecrets("new", "new", "new"))).isEmpty();
    }

    @Test
    void serversWithoutTheNewSecretAreAProblem() {
        assertThatSingleLine(problems(replicasAcceptingSecrets("old,new", "old,new", "old")))
                .startsWith("the new cluster secret is missing on name server 127.0.0.1:8082: ");
        // The name server's connection was opened before the rotation.
        assertThat(problems(replicasAcceptingSecrets("new", "new", "old")))
                .containsExactly(
                        "name server 127.0.0.1:8082: its cluster secret differs from that of the other servers: correct the"
                                + " file named by its 'secretFile' setting. The server reloads the file within seconds");
    }

    @Test
    void nameServerThatRejectsTheSecretIsAProblem() {
        var rejects = nameServer(8082, "UNREACHABLE")
                .setDetail("UNAUTHENTICATED the cluster secrets of the two sides differ");

        ClusterHealth health = health(observedReplica(leader().addNameServers(rejects)));

        assertThatSingleLine(health.problems())
                .startsWith("name server 127.0.0.1:8082: its cluster secret differs from that of the other servers");
        assertThat(health.notes()).isEmpty();
    }

    @Test
    void clusterSecretThatCannotDecryptUserSecretsIsAProblem() {
        var locked = leader().setEncryption(EncryptionInfo.newBuilder().setUsersLocked(true));

        assertThatSingleLine(problems(observedReplica(locked))).startsWith("no user can log in at replica g1/1");
    }

    @Test
    void secretRotationInProgressIsReported() {
        ObservedReplica[] all = replicasAcceptingSecrets("old,new", "old,new", "old,new");

        assertThat(problems(all)).isEmpty();
        assertThatSingleLine(notes(all)).startsWith("all servers accept two cluster secrets");
    }

    @Test
    void clockSkewIsReported() {
        long hour = 3_600_000;
        var ahead = follower(2).setClockAheadMillis(26 * hour).setClocksCompared(3);
        var slightlyBehind = follower(3).setClockAheadMillis(-4_000).setClocksCompared(3);
        assertThat(problems(LEADER, observedReplica(ahead), observedReplica(slightlyBehind)))
                .containsExactly(
                        "replica g1/2: the clock of its machine is 26 hours ahead of those of the other replicas. Message"
                                + " timestamps use the other replicas' time, and this replica avoids becoming leader. Correct its clock");
        assertThat(problems(
                        observedReplica(leader().setClockAheadMillis(-90_000).setClocksCompared(2))))
                .containsExactly(
                        "replica g1/1: the clock of its machine is 90 seconds behind that of the other replica, so one of"
                                + " the two clocks is wrong. Check the clocks of both machines");
    }

    @Test
    void corruptRangesAreSummarizedInOneLine() {
        DescribeReplicaResponse.Builder damaged = follower(2).setHollow(true);
        for (int i = 0; i < 46; i++) {
            damaged.addDamage(DamageReport.newBuilder()
                    .setFile("f")
                    .setFromIndex(100 + 10 * i)
                    .setToIndex(102 + 10 * i));
        }

        assertThat(problems(LEADER, observedReplica(damaged), FOLLOWER_3))
                .containsExactly(
                        "replica g1/2 has CORRUPTION on its disk: 46 places in the log, between entries 100 and 552. The"
                                + " corrupted entries are not served from this replica, and are being repaired from the other"
                                + " replicas; no action is needed");
    }

    @Test
    void wipedReplicaGetsAdviceToReplaceItInsteadOfAddingItAgain() {
        var emptied = emptyReplica(3).setStoreUuid(storeUuid(9));

        assertThatSingleLine(problems(LEADER, FOLLOWER_2, observedReplica(emptied)))
                .contains("replica g1/3 has lost its data")
                .contains("Its ID cannot be reused")
                .contains("'argosy raft replace --replica 3 --with N --peer HOST:PORT'");
    }

    @Test
    void fullDiskIsAProblem() {
        assertThat(problems(LEADER, observedReplica(follower(2).setDiskState("FULL")), FOLLOWER_3))
                .containsExactly(
                        "replica g1/2 rejects new messages for all topics: its log has reached raft.maxBytes, or its disk is"
                                + " full. It recovers automatically once there is free space");
    }

    @Test
    void exhaustedResourceIsReported() {
        DescribeReplicaResponse.Builder full =
                leader().setDiskState("FULL").setDiskBytes(1_000_000).setLogBytes(5_000);

        assertThatSingleLine(
                        problems(observedReplica(full.setDiskFreeBytes(900_000).setLogMaxBytes(5_010))))
                .contains("its log and history files have reached raft.maxBytes (5010 bytes)");
        assertThatSingleLine(problems(observedReplica(full.setDiskFreeBytes(100).setLogMaxBytes(0))))
                .contains("its disk is full, with 100 bytes left");
        assertThatSingleLine(problems(observedReplica(full.setDiskFreeBytes(100).setLogMaxBytes(500_000))))
                .contains("its disk is full");
    }

    @Test
    void replicaThatStoppedItselfGetsRestartAdvice() {
        DescribeReplicaResponse.Builder leader = leader().addStopped(StoppedReplica.newBuilder()
                .setReplicaId(3)
                .setExitCode(65)
                .setReason("files of its state are damaged")
                .setAgeMillis(12_300));

        assertThat(problems(observedReplica(leader), FOLLOWER_2, unresponsive(3, "connection refused")))
                .containsExactly(
                        "replica g1/3 shut itself down 12 seconds ago, exit code 65: files of its state are damaged. Start"
                                + " it again");
        // Once the replica runs again, its stop reason is obsolete.
        assertThat(problems(observedReplica(leader), FOLLOWER_2, FOLLOWER_3)).isEmpty();
    }

    @Test
    void staleLeaderAtTheNameServerIsNotShownAsLeader() {
        ObservedReplica gone = unresponsive(1, "connection refused");
        List<ObservedReplica> all =
                List.of(gone, observedReplica(replicaStatus(2, "PRE_CANDIDATE").setLeaderId(0)));

        assertThat(ObservedReplica.leaderId(GROUP, all)).isEmpty();
        assertThat(gone.role(all)).isEqualTo("?");
        assertThat(ObservedReplica.leaderId(GROUP, List.of(gone, observedReplica(replicaStatus(2, "LEADER")))))
                .hasValue(2);
        assertThat(ObservedReplica.leaderId(GROUP, List.of(gone))).hasValue(1);
    }

    @Test
    void deadReplicaIsReportedInOneLineWithTheRemainingFaultTolerance() {
        DescribeReplicaResponse.Builder leader = leader().addPeers(PeerProgress.newBuilder()
                .setReplicaId(3)
                .setSilent(true)
                .setSilentMillis(52_900));
        ObservedReplica[] all = {observedReplica(leader), FOLLOWER_2, unresponsive(3, "connection refused")};

        assertThat(problems(all))
                .containsExactly(
                        "replica g1/3 has been unresponsive for 53 seconds. No data is lost; if one more replica fails,"
                                + " writes stop. Start it, or check its machine.");

        for (int id = 4; id <= 5; id++) {
            leader.addMembers(MemberInfo.newBuilder().setReplicaId(id).setVoter(true));
        }
        assertThatSingleLine(problems(observedReplica(leader), FOLLOWER_3))
                .contains("1 more can fail", "It is running");
    }

    @Test
    void unreachableBrokerGroupIsReportedInOneLine() {
        Replica gone = new Replica(1, "127.0.0.1:1", "127.0.0.1:3", false);
        ObservedReplica down = new ObservedReplica(GROUP, gone, Optional.empty(), "refused", false);

        assertThatSingleLine(problems(down, down, down)).contains("none of its replicas responds");
        assertThat(problems(unresponsive(1, "no route"), unresponsive(2, "no route")))
                .as("the replicas are connected to the name server")
                .containsExactly("replica g1/1: no route", "replica g1/2: no route");
    }

    @Test
    void rejectedReplicasAreReportedWithTheReason() {
        ClusterDescription cluster = new ClusterDescription(
                List.of(GROUP), List.of(new Refused("g1", 1, "127.0.0.1:24110", "another group has this name")));

        assertThat(ClusterHealth.of(cluster, List.of(LEADER)).problems())
                .containsExactly("rejected: g1/1 at 127.0.0.1:24110: another group has this name");
    }

    @Test
    void clonedReplicaIsReportedOnce() {
        String copy = "two processes run with the data of replica 2";

        assertThat(problems(
                        observedReplica(leader().addCopies(copy)),
                        FOLLOWER_2,
                        observedReplica(follower(3).addCopies(copy))))
                .containsExactly(copy);
    }

    @Test
    void frequentLeaderChangesAreOnlyInformational() {
        ClusterHealth health = health(observedReplica(leader().setRecentLeaderChanges(9)));

        assertThat(health.problems()).isEmpty();
        assertThatSingleLine(health.notes()).contains("broker group g1 had 9 leader changes in 10 minutes");
    }

    @Test
    void oneMessageThatWasDeletedUnreadIsReportedInTheSingular() {
        var lost = DeletedUnread.newBuilder().setGroup("slow").setTopic("load").setMessages(1);

        ClusterHealth health = health(observedReplica(leader().addDeletedUnread(lost)));

        assertThatSingleLine(health.notes()).contains("1 unread message was deleted from topic load");
    }

    @Test
    void messagesThatWereDeletedUnreadAreReportedOncePerGroupAndTopic() {
        DeletedUnread lost = DeletedUnread.newBuilder()
                .setGroup("slow")
                .setTopic("load")
                .setMessages(9820)
                .build();
        ClusterHealth health = health(
                observedReplica(leader().addDeletedUnread(lost.toBuilder().setMessages(40))),
                observedReplica(follower(2).addDeletedUnread(lost)));

        assertThat(health.problems()).isEmpty();
        assertThat(health.notes())
                .containsExactly("consumer group slow: 9,820 unread messages were deleted from topic load. argosy"
                        + " group describe slow shows its offsets.");
    }

    @Test
    void fewerThanThreeVotersIsOnlyInformational() {
        List<List<String>> notes = new ArrayList<>();
        for (int voters = 1; voters <= 3; voters++) {
            DescribeReplicaResponse.Builder leader = leader();
            leader.getMembersBuilderList().stream().skip(voters).forEach(member -> member.setVoter(false));
            ClusterHealth health = health(observedReplica(leader));
            assertThat(health.problems()).isEmpty();
            notes.add(health.notes());
        }

        assertThatSingleLine(notes.get(0))
                .startsWith("broker group g1 has one replica, so its disk holds the only copy of the data");
        assertThatSingleLine(notes.get(1))
                .startsWith("broker group g1 has two replicas, so it is unavailable if either stops");
        assertThat(notes.get(2)).isEmpty();
    }

    @Test
    void topicThatRejectsSendsIsAProblem() {
        var payments = FullTopic.newBuilder().setTopic("payments").setGroup("settle");
        assertThat(problems(observedReplica(leader().addFullTopics(payments))))
                .containsExactly(
                        "topic payments rejects new messages, because it must keep the messages that consumer group settle has not"
                                + " read; start more consumers of settle");
    }

    @Test
    void replicaWithSpaceIsNotBlamedForTheDisksOfTheMajority() {
        var full = leader().setDiskState("FULL")
                .setDiskBytes(2000)
                .setDiskFreeBytes(550)
                .addGauges(GaugeValue.newBuilder()
                        .setName("argosy_log_capacity_bytes")
                        .setValue(1000));
        assertThatSingleLine(problems(observedReplica(full.setLogBytes(500)))).contains("most replicas");
        assertThatSingleLine(problems(observedReplica(full.setLogBytes(900)))).contains("its disk is full");
        assertThatSingleLine(problems(observedReplica(full.setLogBytes(1).setDiskFreeBytes(100))))
                .contains("its disk is full");
    }

    @Test
    void topicThatWaitsForATransactionCoordinatorIsNotBlamedOnItsConsumers() {
        var orders = FullTopic.newBuilder().setTopic("orders").setIsShare(true).setAwaitsCoordinator(true);
        assertThatSingleLine(problems(observedReplica(leader().addFullTopics(orders))))
                .contains("Kafka transaction", "argosy txn list")
                .doesNotContain("consumer");
    }

    @Test
    void topicThatIsFilledByOtherMessagesThanItsUnreadOnesGetsTheAdviceOfTheRejectedSend() {
        var ledger = FullTopic.newBuilder()
                .setTopic("ledger")
                .setGroup("settle")
                .setIsShare(true)
                .setReserveBytes(1024)
                .setRemedy("do this");

        assertThatSingleLine(problems(
                        observedReplica(leader().addFullTopics(ledger.clone().setFailedMessageTopic("%RETRY%settle")))))
                .contains("retries in %RETRY%settle fill its share", "Do this");
        assertThatSingleLine(problems(
                        observedReplica(leader().addFullTopics(ledger.clone().setFailedMessageTopic("%DLQ%settle")))))
                .contains("dead letters in %DLQ%settle fill its share", "Do this");
        assertThatSingleLine(problems(observedReplica(leader().addFullTopics(ledger.setMostlyPending(true)))))
                .contains("delayed and transactional messages fill its share", "Do this")
                .doesNotContain("settle");
    }

    @Test
    void fullForeverTopicIsNotBlamedOnItsConsumers() {
        var events = FullTopic.newBuilder()
                .setTopic("events")
                .setGroup("settle")
                .setReserveBytes(1024)
                .setIsShare(true)
                .setKeepsForever(true)
                .setIsNamespaceLimit(true);
        assertThatSingleLine(problems(observedReplica(leader().addFullTopics(events))))
                .contains("forever", "--storage of its namespace")
                .doesNotContain("settle", "truncate");
        assertThatSingleLine(problems(observedReplica(leader().addFullTopics(events.setCompacted(true)))))
                .contains("compacted", "--storage of its namespace")
                .doesNotContain("tombstone", "truncate");
    }

    @Test
    void missingHistoryFilesAreCorruptionOnlyIfNoReplicaHasAllFiles() {
        ObservedReplica lacking = observedReplica(leader().setHollow(true).setMissingHistoryFiles(2));
        assertThatSingleLine(problems(lacking, FOLLOWER_2))
                .contains("2 missing or corrupt history files, which it downloads");
        assertThatSingleLine(problems(lacking)).contains("no running replica has all files");
    }

    @Test
    void topicThatBlocksSendsToAllTopicsIsReportedWithItsSlowConsumerGroup() {
        var payments = FullTopic.newBuilder().setTopic("payments").setGroup("settle");
        assertThat(problems(observedReplica(leader().setDiskState("FULL").addFullTopics(payments))))
                .hasSize(2)
                .anySatisfy(problem -> assertThat(problem)
                        .startsWith("topic payments rejects new messages")
                        .contains("consumer group settle has not read", "blocks all topics"));
    }

    @Test
    void nameServerIsNotBlamedForAReplicaThatLostItsData() {
        var unreachable = nameServer(9, "UNREACHABLE");
        ObservedReplica emptied = observedReplica(emptyReplica(3)
                .setStoreUuid(storeUuid(9))
                .setEncryption(ENCRYPTED)
                .addNameServers(unreachable));
        ObservedReplica follower = observedReplica(follower(2).addNameServers(unreachable));

        assertThat(notes(LEADER, emptied)).isEmpty();
        assertThat(notes(LEADER, follower, emptied))
                .containsExactly(
                        "name server 127.0.0.1:9 is unreachable from g1/2: check that the name server is running");
    }

    @Test
    void leaderThatOnlyTheNameServerLacksIsNoProblem() {
        Group leaderless = new Group("g1", "00", 7, Optional.empty(), GROUP.replicas());
        var leader = new ObservedReplica(leaderless, replica(1), LEADER.status(), "", false);

        assertThat(ClusterHealth.of(new ClusterDescription(List.of(leaderless)), List.of(leader))
                        .problems())
                .isEmpty();
    }

    @Test
    void machineThatZonesOmitsIsReportedOnce() {
        assertThatSingleLine(notes(
                        observedReplica(leader().setMachine("node4").setOmittedFromZones(true)),
                        observedReplica(follower(2).setMachine("node4").setOmittedFromZones(true)),
                        FOLLOWER_3))
                .contains("add node4=ZONE");
    }

    @Test
    void lostMajorityGetsRecoveryAdvice() {
        List<String> problems =
                problems(unresponsive(1, "down"), observedReplica(follower(2).setLeaderId(0)), unresponsive(3, "down"));

        assertThat(problems.get(0))
                .isEqualTo(
                        "broker group g1 has no leader: 1 of 3 voters respond, 2 needed; start 1, 3. Only if too many disks are"
                                + " permanently lost, use 'argosy raft recover' to continue with the surviving replicas");
    }

    @Test
    void restartIsNotSuggestedForReplicasThatLostTheirData() {
        List<DescribeReplicaResponse> responses = List.of(
                follower(1).setLeaderId(0).build(),
                emptyReplica(2).build(),
                emptyReplica(3).build());

        assertThat(NoLeaderDiagnosis.explainMissingLeader(responses.get(0), responses))
                .isEqualTo(
                        "no leader: 1 of 3 voters respond, 2 needed; 2, 3 lost all data and can no longer vote. Because too"
                                + " many disks are lost, use 'argosy raft recover' to continue with the surviving replicas");
    }
}
