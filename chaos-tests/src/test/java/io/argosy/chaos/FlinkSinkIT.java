package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A program that makes the calls of Apache Flink's RocketMQ sink with exactly-once delivery. */
@ExtendWith(SharedCluster.class)
@LongRun
class FlinkSinkIT {

    private static final String TOPIC = "flink-sink";
    private static final Duration HALF_CHECKPOINT_INTERVAL = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<String> writtenRecords = new ArrayList<>();

    @Test
    void noRecordIsLostInACheckpointIntervalOf60SecondsWithAFailover(TestCluster cluster) {
        cluster.runCli("topic", "create", TOPIC, "--queues", "4");
        try (RemotingClientProcess sink = cluster.remotingClient(RemotingClientProcess.FLINK_SINK);
                RemotingClientProcess reader = cluster.remotingClient("4.9.8", "poll=2000")) {
            reader.request("consuming", "consume", TOPIC, TOPIC);
            writeForHalfCheckpointInterval(sink, "control of the first leader");
            cluster.killAndRestartLeader();
            writeForHalfCheckpointInterval(sink, "control after the failover");
            assertThat(reader.linesStartingWith("got")).isEmpty();

            sink.request("done", "checkpoint");

            await().untilAsserted(() ->
                    assertThat(outputFields(reader, "got", 2)).containsExactlyInAnyOrderElementsOf(writtenRecords));
            assertThat(outputFields(sink, "checked", 1)).allMatch(body -> body.startsWith("control"));
        }
    }

    /** The control message has no check immunity. Its check shows that the broker could have checked the records. */
    private void writeForHalfCheckpointInterval(RemotingClientProcess sink, String control) {
        long endNanos = System.nanoTime() + HALF_CHECKPOINT_INTERVAL.toNanos();
        sink.request("done", "unprotected", TOPIC, control);
        await().atMost(HALF_CHECKPOINT_INTERVAL.plus(TIMEOUT))
                .pollInSameThread()
                .until(() -> {
                    String body = "record " + writtenRecords.size();
                    sink.request("done", "write", TOPIC, body);
                    writtenRecords.add(body);
                    return System.nanoTime() - endNanos >= 0
                            && !sink.linesStartingWith("checked", control).isEmpty();
                });
    }

    private static List<String> outputFields(RemotingClientProcess client, String first, int at) {
        return client.linesStartingWith(first).stream()
                .map(line -> line.field(at))
                .toList();
    }
}
