package io.argosy.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.cli.ArgosyMain;
import io.argosy.cli.connection.ResolvedSubcommand;
import io.argosy.client.ArgosyClient;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/**
 * Controls a cluster of real processes on loopback through {@code scripts/cluster.sh}, as a user would. Each method
 * waits for the script to finish, and throws with the script's output if it fails.
 */
public class ProcessCluster implements AutoCloseable {

    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private static final long SCRIPT_SECONDS_MAX = 120;

    /** The timeout for adding a replica, which must copy the whole log. */
    private static final long CATCH_UP_SECONDS_MAX = 1800;

    /**
     * Runs a command in its own session, and stops it when its standard input is closed, as when this JVM exits. Linux
     * divides the CPU among sessions, so a script would take minutes in the session of the busy clients.
     */
    private static final List<String> OWN_SESSION_PREFIX =
            List.of("setsid", "bash", "-c", "exec 3<&0 </dev/null; { read -r _ <&3; kill 0; } & exec \"$@\" 3<&-", "-");

    private final Path argosyHome;
    private final Path directory;
    private final int basePort;
    private final int replicaCount;
    private final Map<String, String> environment;
    private final HttpClient http = HttpClient.newHttpClient();

    /**
     * @param argosyHome the source checkout or an unpacked distribution
     * @param directory the directory for the cluster's data, logs and PID files
     * @param basePort the first port, or 0 for the default ports
     * @param environment the {@code ARGOSY_...} environment variables for all processes
     */
    public ProcessCluster(
            Path argosyHome, Path directory, int basePort, int replicaCount, Map<String, String> environment) {
        this.argosyHome = argosyHome;
        this.directory = directory;
        this.basePort = basePort;
        this.replicaCount = replicaCount;
        this.environment = new HashMap<>(environment);
    }

    /** Returns a handle to the same cluster that starts processes with different environment variables. */
    public ProcessCluster withEnvironment(Map<String, String> otherEnvironment) {
        return new ProcessCluster(argosyHome, directory, basePort, replicaCount, otherEnvironment);
    }

    /**
     * Returns a handle to a second broker group with the same number of replicas, not yet started. The new group uses a
     * subdirectory of this cluster's directory and the ports after this cluster's ports.
     */
    public ProcessCluster additionalGroup(String name) {
        return new ProcessCluster(
                argosyHome, directory.resolve(name), replicaPort(replicaCount), replicaCount, environment);
    }

    /** Returns the scripts directory: {@code scripts} in a checkout, {@code bin} in a distribution. */
    private Path scriptsDirectory() {
        Path inSources = argosyHome.resolve("scripts");
        return Files.isDirectory(inSources) ? inSources : argosyHome.resolve("bin");
    }

    public Path directory() {
        return directory;
    }

    public Path replicaDirectory(int replica) {
        return directory.resolve("broker-" + replica);
    }

    public int replicaCount() {
        return replicaCount;
    }

    /** Returns the address of the name server, to which clients connect. */
    public String endpoints() {
        return "127.0.0.1:" + (basePort == 0 ? 8081 : basePort);
    }

    public String replicaAddress(int replica) {
        return "127.0.0.1:" + replicaPort(replica);
    }

    String peerAddress(int replica) {
        return "127.0.0.1:" + (replicaPort(replica) + 1);
    }

    public Path secretFile() {
        return directory.resolve("cluster.secret");
    }

    public int replicaPort(int replica) {
        return (basePort == 0 ? 10901 : basePort) + 10 * replica;
    }

    public void start() {
        runScript("start", "--nodes", Integer.toString(replicaCount));
    }

    public void stop() {
        runScript("stop");
    }

    /** Deletes the data of a stopped cluster. */
    public void wipeData() {
        runScript("wipe");
    }

    /** Deletes the data of a stopped replica. */
    public void wipeData(int replica) {
        runScript("wipe", Integer.toString(replica));
    }

    /** Starts a new replica and makes it a voter of the Raft group. */
    public void addReplica(int replica) {
        runScript("add", Integer.toString(replica));
    }

    /** Removes a replica from the Raft group and stops it. */
    public void removeReplica(int replica) {
        runScript("remove", Integer.toString(replica));
    }

    /** Replaces a replica, which may be down, with a new replica. */
    public void replaceReplica(int replica, int with) {
        runScript("replace", Integer.toString(replica), Integer.toString(with));
    }

    /** Kills a replica with SIGKILL. */
    public void kill(int replica) {
        runScript("kill", Integer.toString(replica));
    }

    /** Kills all name servers with SIGKILL. */
    public void killNameServers() {
        runScript("kill", "namesrv");
    }

    /** Suspends a replica with SIGSTOP. */
    public void pause(int replica) {
        runScript("pause", Integer.toString(replica));
    }

    /** Resumes a suspended replica with SIGCONT. */
    public void resume(int replica) {
        runScript("resume", Integer.toString(replica));
    }

    /** Starts a replica, stopping it first if it is running, and waits until it is ready. */
    public void restart(int replica) {
        runScript("restart", Integer.toString(replica));
    }

    public void restartNameServers() {
        runScript("restart", "namesrv");
    }

    /** Returns the ID of the current leader, or empty if there is no leader. */
    public OptionalInt leader() {
        ScriptResult result = scriptResult("leader");
        return result.exitCode == 0 ? OptionalInt.of(Integer.parseInt(result.output.strip())) : OptionalInt.empty();
    }

    /** Waits until one of the replicas is the leader and is ready, and returns its ID. */
    public int awaitReadyLeader(List<Integer> replicas) {
        int[] leader = new int[1];
        PollingWaiter.await("a leader is elected", () -> {
            leader[0] = replicas.stream()
                    .filter(replica -> isLeader(replica) && isReady(replica))
                    .findFirst()
                    .orElse(0);
            return leader[0] != 0;
        });
        return leader[0];
    }

    /** Returns whether a replica knows a leader and has applied the entries committed before it started. */
    public boolean isReady(int replica) {
        return returnsHttpOk(replica, "/readyz");
    }

    /** Returns whether a replica responds to the liveness probe. */
    public boolean isAlive(int replica) {
        return returnsHttpOk(replica, "/livez");
    }

    private boolean returnsHttpOk(int replica, String path) {
        return httpGet(replica, path).map(HttpResponse::statusCode).orElse(0) == 200;
    }

    /** Asks only this replica, which is cheaper than {@link #leader}. */
    public boolean isLeader(int replica) {
        return metric(replica, "argosy_raft_leader").orElse(0) == 1;
    }

    /** Returns a replica's commit index, or 0 if the replica does not respond. */
    public long commitIndex(int replica) {
        return metric(replica, "argosy_raft_commit_index").orElse(0);
    }

    /** Returns a replica's current term, or 0 if the replica does not respond. */
    public long term(int replica) {
        return metric(replica, "argosy_raft_term").orElse(0);
    }

    /** Returns the first sample of a metric, or empty if there is none or the replica does not respond. */
    OptionalLong metric(int replica, String name) {
        return firstSample(metrics(replica), name);
    }

    static OptionalLong firstSample(String metrics, String name) {
        Matcher found =
                Pattern.compile("(?m)^" + name + "(?:\\{[^}]*\\})? (\\S+)$").matcher(metrics);
        return found.find() ? OptionalLong.of((long) Double.parseDouble(found.group(1))) : OptionalLong.empty();
    }

    /** Returns a replica's metrics in Prometheus text format, or an empty string if the replica does not respond. */
    public String metrics(int replica) {
        return httpGet(replica, "/metrics").map(HttpResponse::body).orElse("");
    }

    private Optional<HttpResponse<String>> httpGet(int replica, String path) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + (replicaPort(replica) + 3) + path))
                .timeout(Duration.ofSeconds(2))
                .build();
        try {
            return Optional.of(http.send(request, BodyHandlers.ofString()));
        } catch (IOException down) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /** Returns a builder for a client whose requests must succeed, however busy the machine is. */
    public static ArgosyClient.Builder client(String endpoints) {
        return ArgosyClient.builder().endpoints(endpoints).requestTimeout(REQUEST_TIMEOUT);
    }

    /** Runs a CLI command that must succeed, with a long timeout unless it has its own, and returns its output. */
    public String runCli(String... arguments) {
        CommandLine line = ArgosyMain.commandLineFor(arguments);
        ResolvedSubcommand called = ResolvedSubcommand.of(line, List.of(arguments));
        boolean needsTimeout =
                called.connectsToCluster() && Arrays.stream(arguments).noneMatch(each -> each.startsWith("--timeout"));
        String[] words = needsTimeout
                ? called.withOptions(List.of("--timeout=" + REQUEST_TIMEOUT.toSeconds() + "s"))
                : arguments;
        return requireSuccess("argosy", arguments, execute(line, words));
    }

    public JsonNode cliJson(String... arguments) throws IOException {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("-o", "json"));
        return new ObjectMapper().readTree(runCli(all.toArray(String[]::new)));
    }

    public int openTransactionCount() throws IOException {
        return cliJson("txn", "list").get("items").size();
    }

    private static String requireSuccess(String program, String[] arguments, ScriptResult result) {
        if (result.exitCode != 0) {
            throw new IllegalStateException(program + " " + String.join(" ", arguments) + " exited with "
                    + result.exitCode + ":\n" + result.output);
        }
        return result.output;
    }

    /** Runs a CLI command in this process, because a new JVM for each command costs seconds. */
    public ScriptResult cliResult(String... arguments) {
        return execute(ArgosyMain.commandLineFor(arguments), arguments);
    }

    public boolean cliSucceeds(String... arguments) {
        return cliResult(arguments).exitCode == 0;
    }

    private ScriptResult execute(CommandLine line, String[] arguments) {
        ResolvedSubcommand called = ResolvedSubcommand.of(line, List.of(arguments));
        List<String> where = List.of("--endpoints=" + endpoints(), "--secret-file=" + secretFile());
        StringWriter output = new StringWriter();
        PrintWriter both = new PrintWriter(output, true);
        String[] words = called.connectsToCluster() ? called.withOptions(where) : arguments;
        int exitCode = CompletableFuture.supplyAsync(
                        () -> line.setOut(both).setErr(both).execute(words),
                        task -> DaemonThreads.named("argosy-command")
                                .newThread(task)
                                .start())
                .orTimeout(SCRIPT_SECONDS_MAX, TimeUnit.SECONDS)
                .join();
        return new ScriptResult(exitCode, output.toString());
    }

    /** Returns the contents of a replica's current server log file. */
    public String readLog(int replica) {
        try {
            return Files.readString(directory.resolve("logs/broker-" + replica + ".log"));
        } catch (IOException e) {
            throw new IllegalStateException("no log of replica " + replica, e);
        }
    }

    @Override
    public void close() {
        // cluster.env is missing if the cluster failed to start the first time. There is then nothing to stop.
        if (Files.exists(directory.resolve("cluster.env"))) {
            stop();
        }
    }

    /** Runs {@code cluster.sh} with the given arguments and returns its output. */
    public String runScript(String... arguments) {
        return requireSuccess("cluster.sh", arguments, scriptResult(arguments));
    }

    /** Like {@link #runScript}, but does not throw on a nonzero exit code. */
    public ScriptResult scriptResult(String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(scriptsDirectory().resolve("cluster.sh").toString());
        command.addAll(Arrays.asList(arguments));
        command.addAll(List.of("--dir", directory.toString()));
        if (basePort != 0) {
            command.addAll(List.of("--base-port", Integer.toString(basePort)));
        }
        boolean copies = arguments[0].equals("add") || arguments[0].equals("replace");
        return execute(command, copies ? CATCH_UP_SECONDS_MAX : SCRIPT_SECONDS_MAX);
    }

    private ScriptResult execute(List<String> command, long secondsMax) {
        try {
            // Capture the script's output in a file, because servers that the script starts could keep a pipe open
            // after the script exits. The file is in the cluster directory so that it is cleaned up even if this
            // process is killed.
            Files.createDirectories(directory);
            Path output = Files.createTempFile(directory, "script", ".out");
            try {
                var builder = new ProcessBuilder(new ArrayList<>(OWN_SESSION_PREFIX));
                builder.command().addAll(command);
                builder.redirectErrorStream(true).redirectOutput(output.toFile());
                builder.environment().put("ARGOSY_PROFILE", "none");
                builder.environment().putAll(environment);
                Process process = builder.start();
                if (!process.waitFor(secondsMax, TimeUnit.SECONDS)) {
                    process.destroyForcibly();
                    throw new IllegalStateException(String.join(" ", command) + " took longer than " + secondsMax
                            + " s:\n" + Files.readString(output));
                }
                return new ScriptResult(process.exitValue(), Files.readString(output, StandardCharsets.UTF_8));
            } finally {
                Files.deleteIfExists(output);
            }
        } catch (IOException e) {
            throw new IllegalStateException("cannot run " + command.get(0), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while running " + command.get(0), e);
        }
    }

    /** @param output the script's standard output and standard error, interleaved */
    public record ScriptResult(int exitCode, String output) {}
}
