package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Filter;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.FilterExpressionType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The ordinary run tests {@code TAGS MATCHES} with the Argosy Java client, in {@code MessageCommandsTest}. */
@ExtendWith(SharedCluster.class)
@LongRun
class TagPatternsIT {

    private static final String TOPIC = "patterns";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofSeconds(1);

    @Test
    void everyClientFamilyReceivesOnlyTheMatchingMessages(TestCluster cluster) throws Exception {
        cluster.runCli("topic", "create", TOPIC, "--queues", "1");
        for (String tag : List.of("orders.eu", "orders.new.us", "orders.new.eu", "refunds")) {
            cluster.runCli("produce", TOPIC, "--tag", tag, "-m", tag);
        }
        Filter filter = Filter.tagPattern("orders.*.eu", "refunds.#");
        FilterExpression expression = new FilterExpression(filter.toString(), FilterExpressionType.SQL92);
        List<String> byArgosy = new CopyOnWriteArrayList<>();
        List<String> byGrpc = new CopyOnWriteArrayList<>();

        try (ArgosyClient client = cluster.newClient();
                SimpleConsumer argosy = client.simpleConsumer("patterns-argosy")
                        .subscribe(TOPIC, filter)
                        .awaitDuration(POLL)
                        .build();
                var grpc = cluster.grpcClient().simpleConsumer("patterns-grpc", TOPIC, expression, POLL);
                RemotingClientProcess remoting = cluster.remotingClient("5.3.3")) {
            remoting.request("consuming", "consume", "patterns-remoting", TOPIC, "sql:" + filter);

            await().atMost(TIMEOUT).untilAsserted(() -> {
                argosy.receive(4, TIMEOUT).forEach(message -> byArgosy.add(new String(message.body(), UTF_8)));
                grpc.receive(4, TIMEOUT)
                        .forEach(view -> byGrpc.add(UTF_8.decode(view.getBody()).toString()));
                assertThat(List.of(byArgosy, byGrpc, remoting.receivedBodies("patterns-remoting")))
                        .allSatisfy(bodies -> assertThat(bodies).containsOnly("orders.new.eu", "refunds"));
            });
        }
    }
}
