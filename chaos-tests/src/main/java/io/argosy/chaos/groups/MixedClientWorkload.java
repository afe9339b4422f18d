package io.argosy.chaos.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.chaos.ClientProgram;
import io.argosy.chaos.NodeJsScriptRunner;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.RemotingProgramCommand;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.groups.BrokerGroupHistoryChecker.ConsumerType;
import io.argosy.chaos.load.ClientStartupRetrier;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.rocketmq.client.apis.ClientException;

/**
 * Runs clients that continuously send to and consume one topic. The Argosy client and the RocketMQ gRPC Java client run
 * in this process; the Node.js client and the remoting client run in child processes. Failed sends are not retried
 * beyond the client library's own retries.
 */
final class MixedClientWorkload implements AutoCloseable {
    static final String TOPIC = "load";

    /** The maximum number of in-flight sends of each producer that runs inside this JVM. */
    private static final int IN_FLIGHT_MAX = 5_000;

    private final BrokerGroupHistoryChecker checker;
    private final String endpoints;
    private final Path directory;
    private final long sendIntervalMillis;
    private final AtomicBoolean stopping = new AtomicBoolean();
    private final List<Thread> senders = new ArrayList<>();
    private final List<ClientProgram> clientProcesses = new ArrayList<>();
    private final List<Closeable> grpcClients = new ArrayList<>();
    private Optional<ClientProgram> nodeJsClient = Optional.empty();

    /** @param rate the maximum number of messages per second for each client */
    MixedClientWorkload(BrokerGroupHistoryChecker checker, String endpoints, Path directory, int rate) {
        this.checker = checker;
        this.endpoints = endpoints;
        this.directory = directory;
        this.sendIntervalMillis = Math.max(1, 1000 / rate);
    }

    int senders() {
        return senders.size() + clientProcesses.size();
    }

    /** Starts a push consumer, which runs until {@code client} is closed. */
    static void startConsumer(ArgosyClient client, String group, String topic, BrokerGroupHistoryChecker checker) {
        client.pushConsumer(group)
                .subscribe(topic)
                .concurrency(2)
                .listener(message -> {
                    checker.onConsumed(
                            new String(message.body(), UTF_8),
                            new BrokerGroupHistoryChecker.StoredLocation(
                                    message.queue().group().intern(),
                                    message.queue().queueId(),
                                    message.queueOffset(),
                                    message.messageId()),
                            System.currentTimeMillis());
                    return ConsumeResult.SUCCESS;
                })
                .build();
    }

    void startArgosyClients(ArgosyClient client) {
        startConsumer(client, "own", TOPIC, checker);
        Producer producer = client.producer().build();
        startSender("own", body -> producer.sendAsync(Message.of(TOPIC, body.getBytes(UTF_8))));
    }

    void startGrpcClients() throws ClientException {
        RocketMqClientFactory client = new RocketMqClientFactory(endpoints, false);
        grpcClients.add(ClientStartupRetrier.retry(() -> client.pushConsumer("official", TOPIC, message -> {
            checker.onConsumed(
                    ConsumerType.OFFICIAL, UTF_8.decode(message.getBody()).toString());
            return org.apache.rocketmq.client.apis.consumer.ConsumeResult.SUCCESS;
        })));
        var producer = ClientStartupRetrier.retry(() -> client.producer(TOPIC));
        grpcClients.add(producer);
        startSender("java", body -> producer.sendAsync(RocketMqClientFactory.message(TOPIC, body)));
    }

    private void startSender(String name, Function<String, CompletableFuture<?>> send) {
        Semaphore room = new Semaphore(IN_FLIGHT_MAX);
        Thread thread = new Thread(
                () -> {
                    for (int number = 0; !stopping.get(); number++) {
                        String body = name + "-" + number;
                        room.acquireUninterruptibly();
                        var _ = send.apply(body).whenComplete((receipt, failure) -> {
                            if (failure == null) {
                                checker.onSendAcked(name, body, System.currentTimeMillis());
                            } else {
                                checker.onSendFailed(name, failure.toString());
                            }
                            room.release();
                        });
                        PollingWaiter.pause(sendIntervalMillis);
                    }
                    room.acquireUninterruptibly(IN_FLIGHT_MAX);
                },
                "sends of " + name);
        thread.setDaemon(true);
        thread.start();
        senders.add(thread);
    }

    void startNodeJsSender(Path home) throws IOException {
        nodeJsClient = Optional.of(start(
                "node",
                NodeJsScriptRunner.install(home)
                        .command(directory, "send.js", endpoints, TOPIC, "" + sendIntervalMillis)));
    }

    /**
     * Restarts the Node.js client so that it learns the current routes, because that client never refreshes a topic's
     * route. Operators must also restart such clients before they remove a broker group.
     */
    void restartNodeJsClient(Path home) throws IOException {
        if (nodeJsClient.isPresent()) {
            ClientProgram old = nodeJsClient.get();
            old.sendCommand("stop");
            PollingWaiter.await("the Node.js client stops sending", old::hasStoppedSending);
            old.close();
            clientProcesses.remove(old);
            startNodeJsSender(home);
        }
    }

    void startRemotingClients(Path home) throws IOException {
        ClientProgram program = start(
                "classic",
                RemotingProgramCommand.processBuilder(home, directory, endpoints, "-Dpause=" + sendIntervalMillis));
        program.sendCommand("consume", "classic", TOPIC);
        program.sendCommand("load", "plain", "senders", TOPIC);
    }

    private ClientProgram start(String name, ProcessBuilder command) throws IOException {
        ClientProgram program = new ClientProgram(command, directory.resolve("logs/" + name + ".log"), words -> {
            switch (words[0]) {
                case "> acked" -> checker.onSendAcked(name, words[2], System.currentTimeMillis());
                case "> refused", "> failed" -> checker.onSendFailed(name, String.join(" ", words));
                case "> got" -> checker.onConsumed(ConsumerType.CLASSIC, words[2]);
                default -> {}
            }
        });
        var _ = program.output().whenComplete((nothing, failure) -> {
            if (!program.hasStoppedSending()) {
                checker.onSendFailed(name, Objects.toString(failure, "the client has exited"));
            }
        });
        clientProcesses.add(program);
        return program;
    }

    /** Stops the producers and waits until every send has completed. Consumers keep running. */
    void stopSending() throws InterruptedException {
        stopping.set(true);
        for (ClientProgram program : clientProcesses) {
            program.sendCommand("stop");
        }
        PollingWaiter.await(
                "clients stop sending", () -> clientProcesses.stream().allMatch(ClientProgram::hasStoppedSending));
        for (Thread sender : senders) {
            sender.join();
        }
    }

    @Override
    public void close() throws IOException {
        stopping.set(true);
        clientProcesses.forEach(ClientProgram::close);
        for (Closeable client : grpcClients) {
            client.close();
        }
    }
}
