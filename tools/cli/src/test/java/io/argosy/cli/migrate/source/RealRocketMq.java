package io.argosy.cli.migrate.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * A cluster of real RocketMQ processes: one name server, and the brokers {@code broker-a}, {@code broker-b} and so on.
 * It has fixed ports, so a test needs {@link NetworkNamespace}, and can run one cluster at a time.
 */
public final class RealRocketMq implements AutoCloseable {

    public static final String CLUSTER = "DefaultCluster";
    public static final String NAME_SERVER = "127.0.0.1:9876";
    public static final String ADMIN = "rocketadmin";
    public static final String ADMIN_SECRET = "admin-secret-0123456789";

    private static final String CONTROLLER = "127.0.0.1:9878";
    private static final Duration START_TIME = Duration.ofMinutes(4);

    public enum Version {
        V4("4.9.7"),
        V5("5.5.1");

        private final String number;

        Version(String number) {
            this.number = number;
        }

        private Path libraries() {
            return Path.of("../../target/tools/rocketmq-" + number + "/lib").toAbsolutePath();
        }
    }

    public enum Mode {
        /** The first replica is always the master. */
        MASTER_SLAVE,
        DLEDGER,
        CONTROLLER
    }

    /**
     * @param settings lines for each broker's configuration, which replace the fixture's
     * @param plainAccounts turns access control on, with the administrator {@link #ADMIN}. On RocketMQ 4, the text
     *     lists further accounts of {@code plain_acl.yml}.
     */
    public record Layout(
            Version version,
            Mode mode,
            int brokers,
            int replicas,
            List<String> settings,
            Optional<String> plainAccounts) {

        public static Layout of(Version version, Mode mode, int brokers, int replicas) {
            return new Layout(version, mode, brokers, replicas, List.of(), Optional.empty());
        }

        public Layout with(String... lines) {
            return new Layout(version, mode, brokers, replicas, List.of(lines), plainAccounts);
        }

        public Layout withAccessControl(String accounts) {
            return new Layout(version, mode, brokers, replicas, settings, Optional.of(accounts));
        }
    }

    /** A broker process. */
    public final class Replica {

        private final String broker;
        private final int index;
        private final int port;
        private Optional<Process> process = Optional.empty();

        private Replica(String broker, int index, int port) {
            this.broker = broker;
            this.index = index;
            this.port = port;
        }

        public String address() {
            return "127.0.0.1:" + port;
        }

        /** Returns the {@code storePathRootDir}. */
        public Path store() {
            return directory.resolve(broker + '-' + index).resolve("store");
        }

        public void kill() {
            process.ifPresent(RealRocketMq::stop);
            process = Optional.empty();
            if (layout.mode() == Mode.DLEDGER) {
                skipCrashRecovery();
            }
        }

        /**
         * The crash recovery of 5.5.1 omits DLedger's entry headers from the length of the log. It therefore deletes the end of each
         * consume queue, and RocketMQ gives the offsets of acknowledged messages to new ones. A killed process needs no recovery,
         * because the page cache keeps its files.
         */
        private void skipCrashRecovery() {
            try {
                Files.deleteIfExists(store().resolve("abort"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Returns at once; see {@link #awaitReplicas}. */
        public void start() {
            process = Optional.of(launch(broker + '-' + index, "broker.BrokerStartup", "384m", settingsOf(this)));
        }
    }

    private final Path directory;
    private final Layout layout;
    private final List<Replica> replicas = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();
    private final NameServers nameServers;

    private RealRocketMq(Path directory, Layout layout) {
        this.directory = directory;
        this.layout = layout;
        this.nameServers = new NameServers(access(), new SourceSockets(Optional.empty()));
    }

    static boolean isInstalled() {
        return Files.isDirectory(Version.V4.libraries()) && Files.isDirectory(Version.V5.libraries());
    }

    /** Returns when all replicas have registered, and each broker has a master. */
    public static RealRocketMq start(Path directory, Layout layout) {
        assertThat(NetworkNamespace.isInside())
                .as("the test has @ExtendWith(NetworkNamespace.class)")
                .isTrue();
        RealRocketMq cluster = new RealRocketMq(directory, layout);
        cluster.startProcesses();
        return cluster;
    }

    private void startProcesses() {
        String logging = "<configuration><appender name='out' class='ch.qos.logback.core.ConsoleAppender'><encoder>"
                + "<pattern>%d %p %m%n</pattern></encoder></appender><root level='WARN'><appender-ref ref='out'/></root>"
                + "</configuration>";
        write(directory.resolve("conf/logback_namesrv.xml"), logging);
        write(directory.resolve("conf/logback_broker.xml"), logging);
        layout.plainAccounts()
                .ifPresent(accounts -> write(
                        directory.resolve("conf/plain_acl.yml"),
                        "accounts:\n- accessKey: " + ADMIN + "\n  secretKey: " + ADMIN_SECRET + "\n  admin: true\n"
                                + accounts));
        List<String> settings = new ArrayList<>(List.of("listenPort=9876", "orderMessageEnable=true"));
        if (layout.mode() == Mode.CONTROLLER) {
            settings.addAll(List.of(
                    "enableControllerInNamesrv=true",
                    "controllerDLegerGroup=controller",
                    "controllerDLegerPeers=n0-" + CONTROLLER,
                    "controllerDLegerSelfId=n0",
                    "controllerStorePath=" + directory.resolve("controller")));
        }
        launch("namesrv", "namesrv.NamesrvStartup", "192m", settings);
        awaitStart(() -> nameServers.allBrokers().isEmpty());
        for (int broker = 0; broker < layout.brokers(); broker++) {
            for (int index = 0; index < layout.replicas(); index++) {
                replicas.add(new Replica("broker-" + (char) ('a' + broker), index, 10_911 + 10 * replicas.size()));
            }
        }
        replicas.forEach(Replica::start);
        awaitReplicas();
    }

    private List<String> settingsOf(Replica replica) {
        List<String> settings = new ArrayList<>(List.of(
                "brokerClusterName=" + CLUSTER,
                "brokerName=" + replica.broker,
                "brokerIP1=127.0.0.1",
                "brokerIP2=127.0.0.1",
                "listenPort=" + replica.port,
                "haListenPort=" + (replica.port + 1),
                "namesrvAddr=" + NAME_SERVER,
                "storePathRootDir=" + replica.store(),
                "storePathCommitLog=" + replica.store().resolve("commitlog"),
                "mappedFileSizeCommitLog=67108864",
                "mappedFileSizeConsumeQueue=60000",
                "maxHashSlotNum=10000",
                "maxIndexNum=100000",
                "autoCreateTopicEnable=false",
                "recallMessageEnable=true",
                "registerNameServerPeriod=10000",
                // Limits that a busy or full machine would otherwise reach.
                "brokerFastFailureEnable=false",
                "osPageCacheBusyTimeOutMills=30000",
                "diskMaxUsedSpaceRatio=95"));
        settings.addAll(
                switch (layout.mode()) {
                    case MASTER_SLAVE ->
                        List.of(
                                "brokerId=" + replica.index,
                                "brokerRole=" + (replica.index == 0 ? "ASYNC_MASTER" : "SLAVE"));
                    case DLEDGER ->
                        List.of(
                                "enableDLegerCommitLog=true",
                                "enableBatchPush=true",
                                "dLegerGroup=" + replica.broker,
                                "dLegerSelfId=n" + replica.index,
                                "dLegerPeers="
                                        + String.join(
                                                ";",
                                                replicasOf(replica.broker).stream()
                                                        .map(peer -> "n" + peer.index + "-127.0.0.1:" + (peer.port + 5))
                                                        .toList()));
                    case CONTROLLER ->
                        List.of(
                                "enableControllerMode=true",
                                "controllerAddr=" + CONTROLLER,
                                "brokerId=-1",
                                "brokerRole=SLAVE",
                                "allAckInSyncStateSet=true");
                });
        if (layout.plainAccounts().isPresent()) {
            String providers = "MetadataProvider=org.apache.rocketmq.auth.";
            settings.addAll(List.of(
                    "aclEnable=" + (layout.version() == Version.V4),
                    "authenticationEnabled=true",
                    "authorizationEnabled=true",
                    "authentication" + providers + "authentication.provider.LocalAuthenticationMetadataProvider",
                    "authorization" + providers + "authorization.provider.LocalAuthorizationMetadataProvider",
                    "initAuthenticationUser={\"username\":\"" + ADMIN + "\",\"password\":\"" + ADMIN_SECRET + "\"}",
                    "innerClientAuthenticationCredentials={\"accessKey\":\"" + ADMIN + "\",\"secretKey\":\""
                            + ADMIN_SECRET + "\"}"));
        }
        settings.addAll(layout.settings());
        return settings;
    }

    private Process launch(String name, String mainClass, String heap, List<String> settings) {
        Path home = directory.resolve(name);
        write(home.resolve("server.conf"), String.join("\n", settings) + '\n');
        List<String> command = javaOfRocketMq(home, heap);
        command.addAll(List.of(
                "org.apache.rocketmq." + mainClass,
                "-c",
                home.resolve("server.conf").toString()));
        return run(command, home.resolve("output.log"));
    }

    private List<String> javaOfRocketMq(Path home, String heap) {
        List<String> command = NetworkNamespace.java(heap, layout.version().libraries() + "/*");
        for (String name : List.of("java.nio", "java.lang", "sun.nio.ch", "jdk.internal.ref", "jdk.internal.misc")) {
            command.add("--add-opens=java.base/" + name + "=ALL-UNNAMED");
        }
        command.addAll(List.of(
                "-XX:MaxDirectMemorySize=1g",
                "-Duser.home=" + home,
                "-Djava.io.tmpdir=" + home,
                "-Drocketmq.home.dir=" + directory));
        return command;
    }

    private synchronized Process run(List<String> command, Path output) {
        try {
            Files.createDirectories(output.getParent());
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
                    .start();
            processes.add(process);
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void write(Path file, String text) {
        try {
            Files.createDirectories(file.getParent());
            Files.writeString(file, text, UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void stop(Process process) {
        process.destroyForcibly().onExit().join();
    }

    private void awaitStart(Callable<Boolean> condition) {
        await("RocketMQ, whose logs are in " + directory)
                .atMost(START_TIME)
                .failFast(
                        "a broker has exited; see the logs in " + directory,
                        () -> replicas.stream()
                                .flatMap(replica -> replica.process.stream())
                                .anyMatch(process -> !process.isAlive()))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(condition);
    }

    /** Waits until the running replicas have registered, and each broker has a master. */
    public void awaitReplicas() {
        for (String broker : brokers()) {
            master(broker);
            awaitStart(() -> nameServers
                    .broker(broker)
                    .filter(registered -> replicasOf(broker).stream()
                            .filter(replica -> replica.process.isPresent())
                            .allMatch(replica -> registered.addresses().containsValue(replica.address())))
                    .isPresent());
        }
    }

    public List<String> brokers() {
        return replicas.stream().map(replica -> replica.broker).distinct().toList();
    }

    public List<Replica> replicasOf(String broker) {
        return replicas.stream()
                .filter(replica -> replica.broker.equals(broker))
                .toList();
    }

    /** Waits until a running replica is the broker's master. */
    public Replica master(String broker) {
        List<Replica> found = new ArrayList<>();
        awaitStart(() -> {
            Optional<String> address = nameServers.broker(broker).flatMap(NameServers.Registration::master);
            return found.addAll(replicasOf(broker).stream()
                    .filter(replica -> replica.process.isPresent() && address.equals(Optional.of(replica.address())))
                    .toList());
        });
        return found.get(0);
    }

    /** Returns the access of the administrator. */
    public SourceAccess access() {
        SourceAccess access = TestAccess.of(NAME_SERVER, Duration.ofMinutes(2));
        return layout.plainAccounts().isPresent() ? TestAccess.asUser(access, ADMIN, ADMIN_SECRET) : access;
    }

    /** Returns a new client for single requests to a broker's master. */
    public RocketMqRequests requests(String broker) {
        return new RocketMqRequests(
                new BrokerChannel(broker, access(), new SourceSockets(Optional.empty()), nameServers));
    }

    /**
     * Creates a topic on every broker, and waits for its route.
     *
     * @param attributes attributes of RocketMQ 5, such as {@code message.type=FIFO}
     */
    public void createTopic(String topic, int queuesPerBroker, String... attributes) {
        for (String broker : brokers()) {
            try (RocketMqRequests requests = requests(broker)) {
                requests.configureTopic(topic, queuesPerBroker, queuesPerBroker, 6, attributes);
            }
        }
        awaitStart(() -> nameServers.route(topic).getObjectList("queueDatas").size() == layout.brokers());
    }

    /** Stores the {@code orderTopicConf} of a topic, such as {@code broker-b:4;broker-a:4}. */
    public void setProducerOrder(String topic, String order) throws IOException {
        try (var connection =
                SourceConnection.open(NAME_SERVER, new SourceSockets(Optional.empty()), Optional.empty())) {
            assertThat(connection
                            .call(SourceRequest.of(
                                    100, "namespace", "ORDER_TOPIC_CONFIG", "key", topic, "value", order))
                            .code())
                    .isZero();
        }
    }

    /**
     * Starts a Java source file of {@code src/test/resources/migration} with the libraries of this RocketMQ version.
     *
     * @param arguments separated by spaces
     */
    public synchronized ClientProgram program(String sourceFile, String arguments) {
        Path home = directory.resolve("client-" + processes.size());
        List<String> command = javaOfRocketMq(home, "256m");
        command.add(Path.of("src/test/resources/migration", sourceFile).toString());
        command.addAll(List.of(arguments.split(" ", -1)));
        Path output = home.resolve("output.log");
        return new ClientProgram(run(command, output), output);
    }

    /** Starts RocketMQ's admin tool, with arguments that are separated by spaces. */
    public synchronized ClientProgram mqadmin(String arguments) {
        Path home = directory.resolve("mqadmin-" + processes.size());
        List<String> command = javaOfRocketMq(home, "256m");
        command.add("org.apache.rocketmq.tools.command.MQAdminStartup");
        command.addAll(List.of((arguments + " -n " + NAME_SERVER).split(" ", -1)));
        Path output = home.resolve("output.log");
        return new ClientProgram(run(command, output), output);
    }

    /** Starts {@code RocketMqClient.java}, which describes its arguments, for this cluster or for another one. */
    public ClientProgram client(String nameServer, String arguments) {
        return program("RocketMqClient.java", nameServer + ' ' + arguments);
    }

    @Override
    public synchronized void close() {
        nameServers.close();
        processes.forEach(RealRocketMq::stop);
    }
}
