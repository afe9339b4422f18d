package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Sends a message to one queue at a fixed interval, and records each outcome. */
final class SteadyLoad implements AutoCloseable {

    private static final long INTERVAL_MILLIS = LongRun.ENABLED ? 10 : 100;

    private final String topic;
    private final ArgosyClient client;
    private final Producer producer;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    private final List<String> ackedBodies = Collections.synchronizedList(new ArrayList<>());
    private final List<String> sendFailures = Collections.synchronizedList(new ArrayList<>());
    private int sentCount;

    SteadyLoad(TestCluster cluster, String topic) {
        this(cluster.endpoints(), topic);
    }

    SteadyLoad(String endpoints, String topic) {
        this.topic = topic;
        this.client = TestCluster.client(endpoints)
                .requestTimeout(TestCluster.DEFAULT_REQUEST_TIMEOUT)
                .build();
        this.producer = client.producer().build();
        var _ = scheduler.scheduleAtFixedRate(this::send, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        await().until(() -> !ackedBodies.isEmpty());
    }

    private void send() {
        String body = topic + "-" + sentCount++;
        var _ = producer.sendAsync(Message.builder(topic, body.getBytes(StandardCharsets.UTF_8))
                        .queueIndex(0)
                        .build())
                .whenComplete((receipt, failure) -> {
                    if (failure == null) {
                        ackedBodies.add(body);
                    } else {
                        sendFailures.add(body + ": " + failure);
                    }
                });
    }

    void awaitProgress() {
        int before = ackedBodies.size();
        await().until(() -> ackedBodies.size() > before + 10);
    }

    /** Ends the load, every message of which was acknowledged. */
    List<String> finish() throws InterruptedException {
        scheduler.shutdown();
        assertThat(scheduler.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        await().until(() -> ackedBodies.size() + sendFailures.size() == sentCount);
        assertThat(sendFailures).isEmpty();
        return List.copyOf(ackedBodies);
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
        client.close();
    }
}
