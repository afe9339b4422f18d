package io.argosy.chaos;

import io.argosy.chaos.frames.FrameSuite;
import io.argosy.chaos.frames.Users;
import io.argosy.chaos.frames.Users.Permission;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs the {@link FrameSuite} against Argosy. {@link KafkaFramesRecordingIT} is the other half. */
@LongRun
class KafkaFramesIT {

    @Test
    void responsesMatchKafkaExceptForTheListedDifferences() throws Exception {
        Map<String, String> settings = Map.of("ARGOSY_TOPIC_QUEUES", String.valueOf(FrameSuite.PARTITIONS));
        try (TestCluster cluster = TestCluster.start("kafka-frames", 1, settings)) {
            List<String> observed = FrameSuite.run(
                    cluster.replicaPort(1), topic -> cluster.runCli("topic", "delete", topic, "--yes"), () -> {
                        enableAccessControl(cluster);
                        return cluster.replicaPort(1);
                    });
            Files.write(TestCluster.homePath("chaos-tests/target/kafka-frames-observed.txt"), observed);

            KafkaRecording.of("frames").assertArgosyMatches(Observations.parse(observed), FrameSuite::isSelected);
        }
    }

    private static void enableAccessControl(TestCluster cluster) throws IOException {
        String secret = Files.writeString(cluster.directory().resolve("password"), Users.PASSWORD)
                .toString();
        for (String user : Users.ALL) {
            cluster.runCli(
                    "user", "create", user, "--secret-from", secret, "--superuser=" + user.equals(Users.SUPERUSER));
        }
        for (Permission permission : Users.PERMISSIONS) {
            for (String type : permission.onGroups().isEmpty() ? List.of("topic:") : List.of("topic:", "group:")) {
                cluster.runCli("acl", "grant", Users.APPLICATION, permission.name(), type + permission.name() + '*');
            }
        }
        cluster.runCli("acl", "grant", Users.OPERATOR, "describe", "cluster");
        cluster.runCli("cluster", "access", "on", "--yes");
    }
}
