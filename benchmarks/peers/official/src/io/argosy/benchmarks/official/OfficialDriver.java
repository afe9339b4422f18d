package io.argosy.benchmarks.official;

import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.InFlightSendCounter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientConfigurationBuilder;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;

/**
 * The benchmark driver for the RocketMQ gRPC client. It connects without TLS, authenticates as {@code ARGOSY_USER} if
 * that is set, and creates topics through the control program. Options:
 * <ul>
 *   <li>{@code connect}: leader or follower. Each producer and consumer is recreated until it connects to such a node.
 *   <li>{@code clientPorts}: the nodes' client ports in node order, or empty if all nodes share one endpoint.
 *   <li>{@code kind}: normal, fifo or transaction. A transaction is counted when it commits. The client has no
 *       asynchronous transactions, so the driver sends them from many threads.
 *   <li>{@code messageGroups}: the number of message groups of FIFO messages (1,000).
 * </ul>
 */
public final class OfficialDriver implements Driver {

    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();
    private static final int ATTEMPTS_MAX = 40;
    private static final Duration FLUSH_MAX = Duration.ofMinutes(1);
    private static final String ESTABLISHED = "01";

    private static final int TRANSACTION_THREADS = 256;

    private enum Kind {
        NORMAL,
        FIFO,
        TRANSACTION
    }

    private final Setup setup;
    private final Kind kind;
    private final Path control;
    private final ClientConfiguration configuration;
    private String topic = "";

    OfficialDriver(Setup setup) {
        this.setup = setup;
        this.kind = Kind.valueOf(setup.option("kind", "normal").toUpperCase(Locale.ROOT));
        this.control = setup.control()
                .orElseThrow(() -> new IllegalArgumentException("this driver needs --control to make topics"));
        ClientConfigurationBuilder builder = ClientConfiguration.newBuilder()
                .setEndpoints(setup.endpoints())
                .enableSsl(false)
                .setRequestTimeout(Duration.ofSeconds(3));
        String user = System.getenv("ARGOSY_USER");
        String secretFile = System.getenv("ARGOSY_USER_SECRET_FILE");
        if (user != null && secretFile != null) {
            builder.setCredentialProvider(new StaticSessionCredentialsProvider(user, secretOf(Path.of(secretFile))));
        }
        this.configuration = builder.build();
    }

    private static String secretOf(Path file) {
        try {
            return Files.readString(file).strip();
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read " + file, e);
        }
    }

    /** Provides this driver under the name {@code official}. */
    public static final class Found implements Provider {

        public Found() {}

        @Override
        public String name() {
            return "official";
        }

        @Override
        public Driver open(Setup setup) {
            return new OfficialDriver(setup);
        }
    }

    private String control(String... arguments) throws IOException, InterruptedException {
        String[] command = new String[arguments.length + 1];
        command[0] = control.toString();
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        Process process =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        String output = new String(process.getInputStream().readAllBytes());
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + output);
        }
        return output.strip();
    }

    @Override
    public void createTopic(String name, int queues) throws Exception {
        control("create-topic", name, Integer.toString(queues), kind.name().toLowerCase(Locale.ROOT));
        topic = name;
    }

    @Override
    public void deleteTopic(String name) throws Exception {
        control("delete-topic", name);
    }

    @Override
    public int leader(String name) throws Exception {
        return Integer.parseInt(control("leader"));
    }

    @Override
    public Sender sender() throws Exception {
        return sender(connect(this::producer));
    }

    /** A client connects to a random node while it starts. */
    private <T extends Closeable> T connect(Callable<T> newClient) throws Exception {
        String wanted = setup.option("connect", "");
        if (wanted.isEmpty()) {
            return newClient.call();
        }
        List<String> ports = Arrays.asList(setup.option("clientPorts", "").split(","));
        int leaderPort = Integer.parseInt(ports.get(leader(topic) - 1));
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            Set<String> earlierSockets = socketInodes();
            T client = newClient.call();
            Set<Integer> connected = connectedPorts(earlierSockets);
            connected.retainAll(ports.stream().map(Integer::parseInt).toList());
            boolean leaderOnly = connected.equals(Set.of(leaderPort));
            boolean followerOnly = connected.size() == 1 && !leaderOnly;
            System.err.println("    connected to port " + connected + ", the leader's is " + leaderPort);
            if (wanted.equals("leader") ? leaderOnly : followerOnly) {
                return client;
            }
            client.close();
        }
        throw new IllegalStateException("no connection to a " + wanted + " in " + ATTEMPTS_MAX + " attempts");
    }

    private static Set<String> socketInodes() throws IOException {
        Set<String> inodes = new HashSet<>();
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            for (Path file : files.toList()) {
                try {
                    String link = Files.readSymbolicLink(file).toString();
                    if (link.startsWith("socket:[")) {
                        inodes.add(link.substring("socket:[".length(), link.length() - 1));
                    }
                } catch (IOException closed) {
                    // The file descriptor was closed after it was listed.
                }
            }
        }
        return inodes;
    }

    /** Returns the remote ports of this process's established TCP connections, except those of the given sockets. */
    private static Set<Integer> connectedPorts(Set<String> ignoredInodes) throws IOException {
        Set<String> inodes = socketInodes();
        inodes.removeAll(ignoredInodes);
        Set<Integer> ports = new HashSet<>();
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            for (String line : Files.readAllLines(Path.of(table))) {
                String[] fields = line.trim().split("\\s+");
                if (fields.length > 9 && fields[3].equals(ESTABLISHED) && inodes.contains(fields[9])) {
                    ports.add(Integer.parseInt(fields[2].substring(fields[2].indexOf(':') + 1), 16));
                }
            }
        }
        return ports;
    }

    private Producer producer() throws ClientException {
        return PROVIDER.newProducerBuilder()
                .setClientConfiguration(configuration)
                .setTopics(topic)
                .setTransactionChecker(message -> TransactionResolution.UNKNOWN)
                .build();
    }

    private Sender sender(Producer producer) {
        return kind == Kind.TRANSACTION ? new TransactionSender(producer) : new ProducerSender(producer);
    }

    private static final class TransactionSender implements Sender {
        private final Producer producer;
        private final InFlightSendCounter underWay = new InFlightSendCounter();
        private final ExecutorService threads = Executors.newFixedThreadPool(TRANSACTION_THREADS);

        TransactionSender(Producer producer) {
            this.producer = producer;
        }

        @Override
        public void send(String topic, int queue, byte[] body, Completion completion) {
            underWay.begin();
            threads.execute(() -> {
                Throwable failure = null;
                try {
                    sendAndWait(topic, body);
                } catch (ClientException e) {
                    failure = e;
                }
                underWay.end();
                completion.done(1, failure);
            });
        }

        @Override
        public void sendAndWait(String topic, byte[] body) throws ClientException {
            Transaction transaction = producer.beginTransaction();
            producer.send(
                    PROVIDER.newMessageBuilder().setTopic(topic).setBody(body).build(), transaction);
            transaction.commit();
        }

        @Override
        public void flush() throws Exception {
            underWay.awaitNone(FLUSH_MAX);
        }

        @Override
        public void close() throws IOException {
            threads.shutdown();
            try {
                threads.awaitTermination(FLUSH_MAX.toSeconds(), TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            producer.close();
        }
    }

    private final class ProducerSender implements Sender {
        private final Producer producer;
        private final int groups = setup.option("messageGroups", 1000);
        private final InFlightSendCounter underWay = new InFlightSendCounter();
        private final AtomicInteger sent = new AtomicInteger();

        ProducerSender(Producer producer) {
            this.producer = producer;
        }

        private Message message(String topic, byte[] body) {
            MessageBuilder message = PROVIDER.newMessageBuilder().setTopic(topic).setBody(body);
            if (kind == Kind.FIFO) {
                message.setMessageGroup("group-" + Math.floorMod(sent.getAndIncrement(), groups));
            }
            return message.build();
        }

        @Override
        public void send(String topic, int queue, byte[] body, Completion completion) {
            underWay.begin();
            producer.sendAsync(message(topic, body)).whenComplete((receipt, failure) -> {
                underWay.end();
                completion.done(1, failure);
            });
        }

        @Override
        public void sendAndWait(String topic, byte[] body) throws Exception {
            producer.send(message(topic, body));
        }

        @Override
        public void flush() throws Exception {
            underWay.awaitNone(FLUSH_MAX);
        }

        @Override
        public void close() throws IOException {
            producer.close();
        }
    }

    @Override
    public Closeable consumer(String name, boolean fromStart, Consumer<ByteBuffer> receiver) throws Exception {
        String group = "bench-" + UUID.randomUUID();
        return connect(() -> PROVIDER.newPushConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup(group)
                .setSubscriptionExpressions(Map.of(name, FilterExpression.SUB_ALL))
                .setMessageListener(message -> {
                    receiver.accept(message.getBody());
                    return ConsumeResult.SUCCESS;
                })
                .build());
    }

    /** Treats every failure as retryable, because the client's exceptions do not distinguish the cases. */
    @Override
    public boolean retryable(Throwable failure) {
        return true;
    }

    @Override
    public void close() {
        // There is nothing to close: producers and consumers own their connections.
    }
}
