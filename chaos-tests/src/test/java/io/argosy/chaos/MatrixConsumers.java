package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts consumers of every kind for {@link OperatorMatrix}, records what they receive, and runs {@code runMqadmin}. */
final class MatrixConsumers implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MatrixConsumers.class);

    static final Duration TIMEOUT = Duration.ofSeconds(75);

    private static final String REMOTING_PROGRAM_NAME = "MatrixProgram";
    private static final String MQADMIN_VERSION = "4.9.8";

    enum Kind {
        ARGOSY_PUSH,
        ARGOSY_PULL,
        GRPC_PUSH,
        GRPC_SIMPLE,
        REMOTING_PUSH,
        ORDERLY,
        BROADCAST,
        LITE_PULL
    }

    private interface Poll {
        void pollOnce() throws ClientException;
    }

    private final TestCluster cluster;
    private final ArgosyClient client;
    private final String remotingVersion;
    private final Path home;
    private final Map<String, List<String>> bodiesByGroup = new ConcurrentHashMap<>();

    /** By role; each process starts on first use. */
    private final Map<String, RemotingClientProcess> processes = new ConcurrentHashMap<>();

    /** @param accessKey of a superuser, for {@code runMqadmin} */
    MatrixConsumers(TestCluster cluster, ArgosyClient client, String remotingVersion, String accessKey, String secret) {
        this.cluster = cluster;
        this.client = client;
        this.remotingVersion = remotingVersion;
        this.home = cluster.directory().resolve(accessKey);
        RemotingClientProcess.configureMqadmin(home, accessKey, '"' + secret + '"');
    }

    /** Returns the bodies that consumers of the group have received, with duplicates. */
    List<String> receivedBodies(String group) {
        List<String> bodies = new ArrayList<>(bodyCollectorOf(group));
        RemotingClientProcess remoting = processes.get("consumers");
        if (remoting != null) {
            bodies.addAll(remoting.receivedBodies(group));
        }
        return bodies;
    }

    private List<String> bodyCollectorOf(String group) {
        return bodiesByGroup.computeIfAbsent(group, first -> new CopyOnWriteArrayList<>());
    }

    AutoCloseable start(Kind kind, String group, String topic) throws ClientException {
        List<String> bodies = bodyCollectorOf(group);
        return switch (kind) {
            case ARGOSY_PUSH ->
                client.pushConsumer(group)
                        .subscribe(topic)
                        .concurrency(1)
                        .listener(message -> {
                            bodies.add(new String(message.body(), UTF_8));
                            return ConsumeResult.SUCCESS;
                        })
                        .build();
            case ARGOSY_PULL -> startPullConsumer(group, topic, bodies);
            case GRPC_PUSH ->
                TestCluster.grpcClient(cluster.endpoints(), false).pushConsumer(group, topic, message -> {
                    bodies.add(bodyOf(message));
                    return org.apache.rocketmq.client.apis.consumer.ConsumeResult.SUCCESS;
                });
            case GRPC_SIMPLE -> startSimpleConsumer(group, topic, bodies);
            case REMOTING_PUSH, ORDERLY, BROADCAST, LITE_PULL -> {
                RemotingClientProcess remoting = remotingProcessOf("consumers", remotingVersion);
                assertThat(request(remoting, List.of(kind.name(), group, topic)))
                        .isEmpty();
                yield () ->
                        assertThat(request(remoting, List.of("stop", group))).isEmpty();
            }
        };
    }

    /** A message counts as received once its offset is committed. */
    private AutoCloseable startPullConsumer(String group, String topic, List<String> bodies) {
        PullConsumer consumer = client.pullConsumer(group).build();
        consumer.subscribe(topic);
        return pollUntilClosed(consumer, () -> {
            List<ReceivedMessage> messages = consumer.poll(Duration.ofMillis(100));
            if (!messages.isEmpty()) {
                consumer.commit();
                messages.forEach(message -> bodies.add(new String(message.body(), UTF_8)));
            }
        });
    }

    private AutoCloseable startSimpleConsumer(String group, String topic, List<String> bodies) throws ClientException {
        SimpleConsumer consumer =
                TestCluster.grpcClient(cluster.endpoints(), false).simpleConsumer(group, topic, Duration.ofSeconds(1));
        return pollUntilClosed(consumer, () -> {
            for (MessageView message : consumer.receive(16, Duration.ofMinutes(5))) {
                bodies.add(bodyOf(message));
                consumer.ack(message);
            }
        });
    }

    private static AutoCloseable pollUntilClosed(AutoCloseable consumer, Poll poll) {
        AtomicBoolean stopping = new AtomicBoolean();
        Callable<Boolean> pollAndCheckStop = () -> {
            try {
                poll.pollOnce();
            } catch (ClientException | ArgosyException e) {
                log.debug("polling failed, as it does while the group is paused or the topic deleted", e);
            }
            return stopping.get();
        };
        var polling =
                await().pollInSameThread().pollInterval(Duration.ofMillis(50)).dontCatchUncaughtExceptions();
        Thread poller = new Thread(() -> polling.forever().until(pollAndCheckStop), "matrix consumer");
        poller.start();
        return () -> {
            stopping.set(true);
            poller.join();
            consumer.close();
        };
    }

    /** Returns what the tool printed. */
    String runMqadmin(String line) {
        return request(
                remotingProcessOf("tools", MQADMIN_VERSION),
                List.of(("mqadmin " + line + " -n " + cluster.replicaAddress(1)).split(" ")));
    }

    private RemotingClientProcess remotingProcessOf(String role, String version) {
        return processes.computeIfAbsent(
                role,
                first -> RemotingClientProcess.startProgram(
                        REMOTING_PROGRAM_NAME,
                        version,
                        cluster.endpoints(),
                        "rocketmq.home.dir=" + home,
                        "rocketmq.client.localOffsetStoreDir=" + home.resolve("offsets"),
                        "rocketmq.client.logLevel=ERROR"));
    }

    private static String request(RemotingClientProcess process, List<String> words) {
        String id = UUID.randomUUID().toString();
        synchronized (process) {
            process.sendCommand(id, String.join("\t", words));
        }
        return await().atMost(TIMEOUT)
                .dontCatchUncaughtExceptions()
                .until(() -> process.linesStartingWith("done", id), lines -> !lines.isEmpty())
                .get(0)
                .field(2);
    }

    @Override
    public void close() {
        processes.values().forEach(RemotingClientProcess::close);
    }
}
