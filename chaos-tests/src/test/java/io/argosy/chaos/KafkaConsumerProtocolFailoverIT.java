package io.argosy.chaos;

import static org.apache.kafka.clients.consumer.GroupProtocol.CONSUMER;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.KafkaGroupWorkload.Member;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kills the leader {@code -Dargosy.kills} times under a large consumer group with {@code group.protocol=consumer}. */
@LongRun
class KafkaConsumerProtocolFailoverIT {
    private static final int MEMBERS = 20;
    private static final int PARTITIONS = 200;

    /** The owners learn of a new member in their next heartbeat, which is at most 5 seconds away. */
    private static final Duration JOIN_LIMIT = Duration.ofSeconds(7);

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void leaderKillsMoveNoPartitionAndANewMemberTakesOnlyItsShare() throws Exception {
        try (TestCluster cluster = TestCluster.start("kafka-consumer-protocol-failover", KafkaFailoverIT.SETTINGS);
                var workload = new KafkaGroupWorkload(cluster, "clicks", PARTITIONS)) {
            List<Member> members = new ArrayList<>();
            while (members.size() < MEMBERS) {
                members.add(workload.startMember(CONSUMER));
            }
            workload.awaitBalance(members);
            workload.awaitProgress();
            int assignments = workload.assignmentCount();

            for (int kill = 1; kill <= KafkaFailoverIT.KILLS; kill++) {
                int leader = cluster.awaitReadyLeader(List.of(1, 2, 3));
                cluster.kill(leader);
                workload.checkCommittedOffsets();
                workload.awaitProgress();
                cluster.restartWithoutWaiting(leader);
                PollingWaiter.await("the restarted replica is ready", () -> cluster.isReady(leader));
                workload.awaitProgress();
                assertThat(workload.assignmentCount() - assignments)
                        .as("partitions that have moved after %d kills", kill)
                        .isZero();
            }

            Member added = workload.startMember(CONSUMER);
            members.add(added);
            workload.awaitWithoutViolations("records of the new member")
                    .atMost(JOIN_LIMIT)
                    .until(added::hasReceived);
            workload.awaitBalance(members);
            workload.finish();
            assertThat(workload.assignmentCount() - assignments)
                    .as("partitions that have moved for the new member")
                    .isLessThanOrEqualTo(PARTITIONS / MEMBERS);
        }
    }
}
