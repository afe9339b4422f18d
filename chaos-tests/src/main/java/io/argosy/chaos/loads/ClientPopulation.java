package io.argosy.chaos.loads;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.RawGrpcClient;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Many clients, each with its own connection and heartbeats. Half are producers, and half are in 50 consumer groups. */
final class ClientPopulation implements AutoCloseable {

    static final String TOPIC = "connections";

    private static final int CONSUMER_GROUPS = 50;
    private static final int TICK_MILLIS = 50;
    private static final int TICKS_PER_HEARTBEAT = 10_000 / TICK_MILLIS;

    private final int clientCount;
    private final String idPrefix = UUID.randomUUID() + "-";
    private final Map<Integer, RawTelemetrySession> sessions = new ConcurrentHashMap<>();
    private final Future<?> heartbeatTask;
    private int heartbeatTickCount;

    ClientPopulation(int clientCount, ScheduledExecutorService timer) {
        this.clientCount = clientCount;
        heartbeatTask =
                timer.scheduleAtFixedRate(this::sendHeartbeats, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void sendHeartbeats() {
        for (int i = heartbeatTickCount++ % TICKS_PER_HEARTBEAT; i < clientCount; i += TICKS_PER_HEARTBEAT) {
            RawTelemetrySession session = sessions.get(i);
            if (session != null) {
                session.heartbeat();
            }
        }
    }

    /** Connects the clients at an even rate, and waits until the server has accepted or rejected each. */
    void connect(String address, Duration over) {
        long startNanos = System.nanoTime();
        for (int i = 0; i < clientCount; i++) {
            while (System.nanoTime() - startNanos < over.toNanos() / clientCount * i) {
                PollingWaiter.pause(TICK_MILLIS);
            }
            connect(i, address);
        }
        PollingWaiter.await(
                "a response to every client",
                () -> sessions.values().stream().noneMatch(RawTelemetrySession::isConnecting));
    }

    private RawTelemetrySession connect(int client, String address) {
        RawTelemetrySession session = new RawTelemetrySession(address, idPrefix + client, settings(client));
        RawTelemetrySession previous = sessions.put(client, session);
        if (previous != null) {
            previous.close();
        }
        return session;
    }

    /** Reconnects all clients at once, and returns how many have sent a message within a minute. */
    long reconnectAndSend(List<String> addresses) throws InterruptedException {
        CountDownLatch unsent = new CountDownLatch(clientCount);
        for (int i = 0; i < clientCount; i++) {
            connect(i, addresses.get(i / 2 % addresses.size()))
                    .sendUntilStored(
                            RawGrpcClient.message(TOPIC, "id-" + i, "x").build(), unsent::countDown);
        }
        return unsent.await(1, TimeUnit.MINUTES) ? clientCount : clientCount - unsent.getCount();
    }

    long connectedCount() {
        return sessions.values().stream().filter(RawTelemetrySession::isOpen).count();
    }

    private static Settings settings(int client) {
        Resource topic = Resource.newBuilder().setName(TOPIC).build();
        Settings.Builder settings = Settings.newBuilder();
        if (client % 2 == 0) {
            settings.setClientType(ClientType.PRODUCER).getPublishingBuilder().addTopics(topic);
        } else {
            settings.setClientType(ClientType.PUSH_CONSUMER)
                    .getSubscriptionBuilder()
                    .setGroup(Resource.newBuilder().setName("group-" + client / 2 % CONSUMER_GROUPS))
                    .addSubscriptionsBuilder()
                    .setTopic(topic)
                    .setExpression(FilterExpression.newBuilder()
                            .setType(FilterType.TAG)
                            .setExpression("*"));
        }
        return settings.build();
    }

    @Override
    public void close() {
        heartbeatTask.cancel(false);
        sessions.values().forEach(RawTelemetrySession::close);
    }
}
