package io.argosy.chaos.run;

import io.argosy.chaos.NodeJsScriptRunner;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.HistoryEventWriter;
import io.argosy.chaos.load.LoadMain;
import io.argosy.chaos.load.StuckMain;
import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Controls the client processes of a chaos run. Each process, including a replacement, has a unique number. */
final class ChaosClientProcesses implements AutoCloseable {

    /** Lower numbers are reserved for producers in the runner's own JVM. */
    static final int FIRST_CLIENT_ID = 1;

    private static final long EXIT_TIMEOUT_SECONDS = 60;

    /**
     * The configuration of the client processes.
     *
     * @param messagesPerSecond the total number of messages per second
     * @param argosyClients the number of processes that use the Argosy client
     * @param withRocketMqClient whether an additional process uses the RocketMQ gRPC client
     * @param nodeJsRunner the Node.js client scripts, if a Node.js process consumes FIFO messages
     * @param messageGroups the number of message groups per producer
     * @param slowConsumers whether consumers process some FIFO messages very slowly
     */
    record WorkloadConfig(
            String endpoints,
            int messagesPerSecond,
            long seed,
            Set<ChaosMessageKind> kinds,
            Set<ChaosConsumerGroup> groups,
            int argosyClients,
            boolean withRocketMqClient,
            Optional<NodeJsScriptRunner> nodeJsRunner,
            int messageGroups,
            boolean slowConsumers) {}

    private static final class ClientProcess {
        private final IntFunction<Process> launcher;
        private int clientId;
        private Process process;
        private PrintStream commandStream;

        private ClientProcess(IntFunction<Process> launcher, int number) {
            this.launcher = launcher;
            start(number);
        }

        private void start(int newNumber) {
            clientId = newNumber;
            process = launcher.apply(newNumber);
            commandStream = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
        }
    }

    private final Path directory;
    private final WorkloadConfig work;
    private final HistoryFileTailer tailer;
    private final List<ClientProcess> clients = new ArrayList<>();
    private int nextClientId = FIRST_CLIENT_ID;

    /** @param directory the directory for the clients' history and log files */
    ChaosClientProcesses(Path directory, WorkloadConfig work, HistoryFileTailer tailer) {
        this.directory = directory;
        this.work = work;
        this.tailer = tailer;
        int shares = work.argosyClients + (work.withRocketMqClient ? 1 : 0);
        Set<ChaosConsumerGroup> groups = EnumSet.copyOf(work.groups);
        for (int i = 0; i < work.argosyClients; i++) {
            addClient(ClientLibrary.ARGOSY, work.messagesPerSecond / shares, groups);
            // Only the first client process runs the consumer that seeks to random offsets. Two such consumers with the
            // same group name would make the report confusing.
            groups = EnumSet.copyOf(groups);
            groups.remove(ChaosConsumerGroup.SEEKING);
        }
        if (work.withRocketMqClient) {
            addClient(ClientLibrary.OFFICIAL, work.messagesPerSecond / shares, work.groups);
        }
        work.nodeJsRunner.ifPresent(scripts -> addClient(number -> startNodeJsClient(scripts, number)));
    }

    private void addClient(ClientLibrary library, int rate, Set<ChaosConsumerGroup> groups) {
        addClient(number -> startLoadProcess(library, rate, groups, number));
    }

    private void addClient(IntFunction<Process> launcher) {
        clients.add(new ClientProcess(launcher, newClientId()));
    }

    /** Allocates a number for a new producer or consumer process. */
    int newClientId() {
        return nextClientId++;
    }

    /** Returns the path of a client's history or log file. */
    Path clientFile(int number, String ending) {
        return directory.resolve("client-" + number + ending);
    }

    private static <E extends Enum<E>> String joinNames(Set<E> values) {
        return values.stream().map(Enum::name).collect(Collectors.joining(","));
    }

    private Process startLoadProcess(ClientLibrary library, int rate, Set<ChaosConsumerGroup> groups, int number) {
        List<String> options = new ArrayList<>(List.of(
                "--rate=" + Math.max(1, rate),
                "--seed=" + (work.seed + number),
                "--message-groups=" + work.messageGroups));
        options.addAll(List.of("--sorts", joinNames(work.kinds), "--groups", joinNames(groups)));
        if (library == ClientLibrary.OFFICIAL) {
            options.add("--official");
        }
        if (work.slowConsumers) {
            options.add("--patient");
        }
        return start(LoadMain.class, library, number, options);
    }

    /** Starts a client process, waits until it has created its history file, and starts tailing that file. */
    Process start(Class<?> main, ClientLibrary library, int number, List<String> options) {
        Path facts = clientFile(number, ".facts");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:MetaspaceSize=128m",
                "-Xmx256m",
                "-Drocketmq.log.level=WARN",
                "-Duser.home=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        if (library == ClientLibrary.OFFICIAL) {
            // This client has one response thread per CPU, and a transaction status check can block one per session.
            command.add(1, "-XX:ActiveProcessorCount=8");
        }
        if (main == StuckMain.class) {
            // Linux divides the CPU among sessions. In the session of the busy clients, each start takes half a minute.
            command.add(0, "setsid");
        }
        command.addAll(List.of("--endpoints=" + work.endpoints, "--facts=" + facts, "--number=" + number));
        command.addAll(options);
        return start(new ProcessBuilder(command), library, number);
    }

    private Process startNodeJsClient(NodeJsScriptRunner scripts, int number) {
        Path facts = clientFile(number, ".facts");
        String numbers = String.format(
                Locale.ROOT,
                "{\"topic\": \"%s\", \"awaitMillis\": 2000, %s, %s, %s}",
                ChaosTopic.SEQUENCES.topicName(),
                consumerGroupJson("push", ChaosConsumerGroup.NODE_ORDERED),
                consumerGroupJson("simple", ChaosConsumerGroup.NODE_SIMPLE),
                HistoryEventWriter.formatAsJsonFields());
        return start(
                scripts.command(
                        directory, "ordered.js", work.endpoints, facts.toString(), Integer.toString(number), numbers),
                ClientLibrary.OFFICIAL,
                number);
    }

    @SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
    private static String consumerGroupJson(String way, ChaosConsumerGroup group) {
        return String.format(
                Locale.ROOT, "\"%s\": {\"title\": \"%s\", \"number\": %d}", way, group.groupName(), group.ordinal());
    }

    private Process start(ProcessBuilder builder, ClientLibrary library, int number) {
        Path facts = clientFile(number, ".facts");
        try {
            Process process = builder.redirectError(
                            Redirect.to(clientFile(number, ".log").toFile()))
                    .start();
            while (!Files.exists(facts)) {
                if (process.waitFor(10, TimeUnit.MILLISECONDS)) {
                    throw new IllegalStateException("client " + number + " did not start; see " + directory);
                }
            }
            tailer.tailFile(facts, library);
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    boolean hasRocketMqClient() {
        return work.withRocketMqClient;
    }

    int count() {
        return clients.size();
    }

    /** Throws if a client has exited on its own, which indicates an error that no injected fault explains. */
    void requireAlive() {
        for (ClientProcess client : clients) {
            if (!client.process.isAlive()) {
                throw new IllegalStateException("a client ended by itself with " + client.process.exitValue()
                        + "; see its log in " + directory);
            }
        }
    }

    /** Kills a client with SIGKILL and starts a replacement. */
    void kill(int index) {
        ClientProcess client = clients.get(index);
        client.process.destroyForcibly();
        try {
            client.process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        tailer.history().onClientExit(client.clientId, System.nanoTime());
        client.start(newClientId());
    }

    /** Suspends a client with SIGSTOP for as long as the action runs. */
    void runWhileClientPaused(int index, Runnable action) {
        ClientProcess client = clients.get(index);
        long pausedNanos = System.nanoTime();
        signal("STOP", client.process);
        try {
            action.run();
        } finally {
            signal("CONT", client.process);
            tailer.history().onClientPaused(client.clientId, pausedNanos, System.nanoTime());
        }
    }

    private static void signal(String name, Process process) {
        try {
            int code = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                    .start()
                    .waitFor();
            if (code != 0) {
                throw new IllegalStateException("kill -" + name + " exited with " + code);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Pauses or resumes sending in all clients. */
    void setPaused(boolean on) {
        clients.forEach(client -> client.commandStream.println(on ? "silence" : "speak"));
    }

    /** Stops sending in all clients and waits until all sends have completed. */
    void stopAndAwait() {
        clients.forEach(client -> client.commandStream.println("settle"));
        for (ClientProcess client : clients) {
            // Skip any output from the client libraries.
            if (client.process.inputReader(StandardCharsets.UTF_8).lines().noneMatch("settled"::equals)) {
                throw new IllegalStateException(
                        "a client ended before its sends had an outcome; see its log in " + directory);
            }
        }
    }

    /** Stops the clients by closing their standard input. */
    @Override
    public void close() {
        tailer.history().onConsumersStopping(System.nanoTime());
        clients.forEach(client -> client.commandStream.close());
        for (ClientProcess client : clients) {
            try {
                if (!client.process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                    client.process.destroyForcibly();
                }
            } catch (InterruptedException e) {
                client.process.destroyForcibly();
                Thread.currentThread().interrupt();
            }
        }
    }
}
