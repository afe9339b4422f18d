package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.Faults;
import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A producer whose requests hold small batches for hundreds of queues, in virtual time. */
class ManyQueuesTest {

    private static final int QUEUES = 400;
    private static final int ROUNDS = 5;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void eachMessageIsStoredOnceAndInOrderWhenSomeBatchesOfARequestFail(long seed) {
        VirtualTime time = new VirtualTime();
        Random random = new Random(seed);
        SimulatedNetwork network = new SimulatedNetwork(time, random);
        SimulatedCluster cluster = new SimulatedCluster(network);
        SimulatedGroup group = cluster.createBrokerGroup("g1", 3);
        cluster.createTopic("t", QUEUES);
        ArgosyClient client = SimulatedClients.connect("t", time, network, random);
        Producer producer = client.producer().inFlight(2, 4 << 20).build();
        network.faults(new Faults(0, 0, 0, 0, 0, 0.02, 0.02));

        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 0; i < QUEUES * ROUNDS; i++) {
            byte[] body = (i + " " + "x".repeat(1000)).getBytes(UTF_8);
            sends.add(producer.sendAsync(
                    Message.builder("t", body).queueIndex(i % QUEUES).build()));
            if (i % QUEUES == QUEUES - 1) {
                time.advance(Duration.ofMillis(random.nextInt(20)));
            }
        }
        time.await(CompletableFuture.allOf(sends.toArray(CompletableFuture[]::new)));

        for (int i = 0; i < sends.size(); i++) {
            assertThat(sends.get(i).join().queueOffset()).isEqualTo(i / QUEUES);
            assertThat(group.log().queueMessages("t", i % QUEUES)).hasSize(ROUNDS);
            assertThat(group.log()
                            .queueMessages("t", i % QUEUES)
                            .get(i / QUEUES)
                            .body())
                    .startsWith(i + " ");
        }
        assertThat(group.largestRequestBytes()).isBetween(256 << 10, 520 << 10);
    }
}
