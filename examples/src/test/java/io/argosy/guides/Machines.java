package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.BrokerMain;
import io.argosy.cli.ArgosyMain;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.examples.ExamplesCluster;
import io.argosy.examples.ExamplesCluster.Outcome;
import io.argosy.namesrv.NamesrvMain;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.process.ServerLauncher;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Simulates the machines of the operations pages, so that their shell blocks run as printed. A machine is a directory
 * and a block of loopback ports. Shell functions replace {@code sudo}, {@code ssh} and {@code systemctl}. Paths and
 * host names are translated in the arguments of {@code sudo} and {@code argosy}, and in a copy of each
 * configuration file, which every command refreshes. All machines share {@code /mnt/backup}. Servers are real processes in the long run, and otherwise run
 * in this JVM.
 */
final class Machines implements AutoCloseable {

    /** The machine that runs {@code argosy dev}. */
    static final String DEV_MACHINE = "laptop";

    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** Options with which a short-lived server uses little CPU time. */
    static final List<String> JVM_OPTIONS = List.of(
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote",
            "-Dkeystore.pkcs12.keyPbeIterationCount=1",
            "-Xmx768m");

    private static final String SHELL_FUNCTIONS = """
            sudo() {
              local words=()
              if [ "$1" = -u ]; then shift 2; fi
              if [ "$1" = argosy ]; then "$@"; return; fi
              while [ $# -gt 0 ]; do
                case $1 in
                  -g) shift ;;
                  /etc/argosy* | /var/lib/argosy*) words+=("$PWD$1") ;;
                  /*/d) words+=("$1") ;;
                  /*) echo "the simulated machine has no $1" >&2; return 1 ;;
                  *) words+=("$1") ;;
                esac
                shift
              done
              "${words[@]}"
            }
            ssh() { [ ! -d "../$1" ] || (cd "../$1"; shift; "$@"); }
            systemctl() { argosy systemctl "$@"; }
            """;

    private static final Pattern ADDRESS = Pattern.compile("\\b((?:mq|dr|drill)\\d)(?::(\\d+))?\\b");

    private static final int MACHINE_ADMIN_PORT = 10903;
    private static final int MACHINE_OPS_PORT = 10904;
    private static final String BROKERS_FILE = "brokers.yaml";

    private final Path directory;
    private final Map<String, PortBlockReservation> ports = new LinkedHashMap<>();
    private final Map<String, Process> servers = new ConcurrentHashMap<>();
    private final Map<String, AutoCloseable> serversInThisJvm = new ConcurrentHashMap<>();
    private final Bash bash;

    Machines(Path dir, List<String> names) throws IOException {
        this.directory = dir.toRealPath();
        bash = new Bash((directory, words) -> execute(directory.getFileName().toString(), words), this.directory);
        Files.createDirectories(this.directory.resolve("backup"));
        for (String name : names) {
            Files.createDirectories(homeDirectory(name).resolve("etc/argosy"));
            Files.createDirectories(homeDirectory(name).resolve("var/lib/argosy"));
            ports.put(name, PortBlockReservation.take(1));
        }
    }

    boolean hasMachine(String machine) {
        return ports.containsKey(machine);
    }

    /** Returns whether the text names only machines that exist. */
    boolean hasAllMachinesIn(String text) {
        return ADDRESS.matcher(text).results().allMatch(address -> hasMachine(address.group(1)));
    }

    /** Returns the working directory of the machine's user, which is also the machine's root directory. */
    Path homeDirectory(String machine) {
        return directory.resolve(machine);
    }

    /** Runs a script on a machine, and returns its output with the paths and addresses that the pages use. */
    Outcome run(String machine, String script, String where) throws IOException, InterruptedException {
        Outcome outcome = bash.run(SHELL_FUNCTIONS + script + "\n", homeDirectory(machine), where);
        String printed = outcome.out().replace(directory.resolve("backup").toString(), "/mnt/backup");
        for (String name : ports.keySet()) {
            for (int adminPort : List.of(10913, 10923, 10933)) {
                printed = printed.replace(toLoopbackAddress(name, adminPort), name + ":" + adminPort);
            }
        }
        return new Outcome(outcome.exitCode(), printed, "");
    }

    /** Runs a script that must succeed, and returns its output. */
    String run(String machine, String script) throws IOException, InterruptedException {
        Outcome outcome = run(machine, script, script);
        assertThat(outcome.exitCode())
                .as("%s on %s: %s", script, machine, outcome.out())
                .isZero();
        return outcome.out();
    }

    /** Kills the server processes of all machines whose names start with the prefix. */
    void powerOff(String prefix) {
        servers.forEach((name, server) -> {
            if (name.startsWith(prefix)) {
                server.destroyForcibly().onExit().join();
            }
        });
    }

    /** Returns the end of each server's log, for a failure message. */
    String logs() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String name : servers.keySet()) {
            List<String> lines = Files.readAllLines(directory.resolve(name + ".log"));
            text.append("\n== ").append(name).append('\n');
            text.append(String.join("\n", lines.subList(Math.max(0, lines.size() - 12), lines.size())));
        }
        return text.toString();
    }

    private Outcome execute(String machine, List<String> words) {
        try {
            for (String name : ports.keySet()) {
                if (Files.exists(homeDirectory(name).resolve("etc/argosy").resolve(BROKERS_FILE))) {
                    var _ = writeLocalConfigCopy(name, BROKERS_FILE);
                }
            }
            return switch (words.get(0)) {
                case "systemctl" -> systemctl(machine, words.get(1), words.subList(2, words.size()));
                case "dev" -> restartDevCluster(machine, words);
                default -> runCli(machine, words);
            };
        } catch (IOException | UncheckedIOException | IllegalStateException e) {
            return new Outcome(1, "", e.toString());
        }
    }

    /** Runs a CLI command as if the machine had a profile for its own name server. */
    private Outcome runCli(String machine, List<String> words) throws IOException {
        List<String> profile = new ArrayList<>();
        if (!words.contains("--endpoints")) {
            profile.add("--endpoints=" + toLoopbackAddress(machine, 8081));
        }
        if (!words.contains("--secret-file")) {
            String secret = machine.equals(DEV_MACHINE) ? "argosy-dev/cluster.secret" : "etc/argosy/cluster.secret";
            profile.add("--secret-file=" + homeDirectory(machine).resolve(secret));
        }
        List<String> arguments = new ArrayList<>();
        String option = "";
        for (String word : words) {
            arguments.add(localizeArgument(machine, option, word));
            option = word;
        }
        if (words.contains("prepare-restore")) {
            arguments.add(selfOption(machine));
        }
        return ExamplesCluster.run(arguments, profile);
    }

    private String localizeArgument(String machine, String option, String word) throws IOException {
        if (word.equals("/etc/argosy/" + BROKERS_FILE)) {
            return writeLocalConfigCopy(machine, BROKERS_FILE).toString();
        }
        return switch (option) {
            case "--readable-by" ->
                Files.readAttributes(directory, PosixFileAttributes.class)
                        .group()
                        .getName();
            case "--machines" ->
                ADDRESS.matcher(withoutMissingMachines(word))
                        .replaceAll(host -> toLoopbackAddress(host.group(1), MACHINE_ADMIN_PORT));
            default -> localizePathsAndHosts(machine, word);
        };
    }

    /** All machines have the same address, so a broker needs its position in {@code hosts}. */
    private static String selfOption(String machine) {
        return "--self=" + machine.charAt(machine.length() - 1);
    }

    /** Returns the client address of the machine's name server. */
    String endpoints(String machine) {
        return toLoopbackAddress(machine, 8081);
    }

    private Outcome systemctl(String machine, String verb, List<String> units) throws IOException {
        for (String unit : units) {
            if (verb.equals("stop") || verb.equals("restart")) {
                stop(machine, unit);
            }
            if (!verb.equals("stop") && !unit.equals("--now")) {
                List<String> arguments = serverArguments(machine, unit);
                if (LongRun.ENABLED) {
                    start(machine, unit, arguments);
                } else {
                    serversInThisJvm.computeIfAbsent(machine + "-" + unit, name -> startInThisJvm(arguments));
                }
            }
        }
        return new Outcome(0, "", "");
    }

    private List<String> serverArguments(String machine, String unit) throws IOException {
        if (unit.equals("argosy-namesrv")) {
            return List.of(
                    "namesrv",
                    "--config=" + writeLocalConfigCopy(machine, "namesrv.yaml"),
                    "--client.port=" + mappedPort(machine, 8081),
                    "--registration.port=" + mappedPort(machine, 8082),
                    "--ops.port=" + mappedPort(machine, 8083));
        }
        assertThat(unit).isEqualTo("argosy-broker");
        return List.of(
                "broker",
                "--config=" + writeLocalConfigCopy(machine, BROKERS_FILE),
                selfOption(machine),
                "--machine.admin.port=" + mappedPort(machine, MACHINE_ADMIN_PORT),
                "--machine.ops.port=" + mappedPort(machine, MACHINE_OPS_PORT),
                "--backup.interval=200ms",
                "--raft.segmentSize=8MiB",
                "--raft.electionMin=2s",
                "--raft.electionMax=4s");
    }

    /** Restarts {@code argosy dev}, and returns when it is ready or has failed. */
    private Outcome restartDevCluster(String machine, List<String> words) throws IOException {
        stop(machine, "dev");
        List<String> arguments = new ArrayList<>(words);
        arguments.add("--base-port=" + mappedPort(machine, 8081));
        Process dev = start(machine, "dev", arguments);
        Path log = directory.resolve(machine + "-dev.log");
        await().atMost(BackupGuidesTest.TIMEOUT)
                .until(() -> !dev.isAlive() || Files.readString(log).contains("Ctrl-C stops it"));
        return new Outcome(dev.isAlive() ? 0 : 1, Files.readString(log), "");
    }

    private Process start(String machine, String unit, List<String> arguments) throws IOException {
        String name = machine + "-" + unit;
        if (servers.containsKey(name) && servers.get(name).isAlive()) {
            return servers.get(name);
        }
        List<String> command = new ArrayList<>(List.of(JAVA));
        command.addAll(JVM_OPTIONS);
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + homeDirectory(machine),
                "-cp",
                System.getProperty("java.class.path"),
                ArgosyMain.class.getName()));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(homeDirectory(machine).toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name + ".log").toFile());
        builder.environment().keySet().removeIf(variable -> variable.startsWith("ARGOSY_"));
        builder.environment().put("ARGOSY_PROFILE", "none");
        Process server = builder.start();
        servers.put(name, server);
        return server;
    }

    private static AutoCloseable startInThisJvm(List<String> arguments) {
        ServerLauncher launcher = arguments.get(0).equals("namesrv")
                ? NamesrvMain.launcher()
                : BrokerMain.launcher(new FileSystemDisk(), InstantSource.system());
        return launcher.start(arguments.subList(1, arguments.size()), Map.of(), System.out, System.err)
                .server()
                .orElseThrow(() -> new IllegalStateException("cannot start " + arguments + "; see the test's output"));
    }

    private void stopInThisJvm(String name) {
        AutoCloseable server = serversInThisJvm.remove(name);
        if (server != null) {
            try {
                server.close();
            } catch (Exception e) {
                throw new IllegalStateException("cannot stop " + name, e);
            }
        }
    }

    private void stop(String machine, String unit) {
        stopInThisJvm(machine + "-" + unit);
        Process server = servers.get(machine + "-" + unit);
        if (server != null) {
            server.destroy();
            server.onExit().join();
        }
    }

    /** Writes a copy of a configuration file that lists only existing machines and listens only on loopback. */
    private Path writeLocalConfigCopy(String machine, String name) throws IOException {
        String text =
                Files.readString(homeDirectory(machine).resolve("etc/argosy").resolve(name));
        String local =
                localizePathsAndHosts(machine, withoutMissingMachines(text)).replace("0.0.0.0", "127.0.0.1");
        // A running server can read the copy at any time.
        Path next = Files.writeString(Files.createTempFile(homeDirectory(machine), name, null), local);
        return Files.move(next, homeDirectory(machine).resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }

    private String withoutMissingMachines(String list) {
        return Pattern.compile(", ?" + ADDRESS)
                .matcher(list)
                .replaceAll(entry -> hasMachine(entry.group(1)) ? "$0" : "");
    }

    private String localizePathsAndHosts(String machine, String text) {
        return ADDRESS.matcher(text)
                .replaceAll(this::toLoopbackAddress)
                .replaceAll(
                        "/etc/argosy|/var/lib/argosy",
                        Matcher.quoteReplacement(homeDirectory(machine).toString()) + "$0")
                .replace("/mnt/backup", directory.resolve("backup").toString());
    }

    private String toLoopbackAddress(MatchResult found) {
        return toLoopbackAddress(found.group(1), found.group(2) == null ? 10911 : Integer.parseInt(found.group(2)));
    }

    private String toLoopbackAddress(String machine, int defaultPort) {
        return "127.0.0.1:" + mappedPort(machine, defaultPort);
    }

    private int mappedPort(String machine, int defaultPort) {
        var block = ports.get(machine).ports();
        if (defaultPort == MACHINE_ADMIN_PORT || defaultPort == MACHINE_OPS_PORT) {
            return block.console() + 1 + defaultPort - MACHINE_ADMIN_PORT;
        }
        return defaultPort < 10911
                ? block.namesrv() + defaultPort - 8081
                : block.replicas().get(0) + defaultPort - 10911;
    }

    @Override
    public void close() throws IOException {
        bash.close();
        powerOff("");
        serversInThisJvm.keySet().forEach(this::stopInThisJvm);
        ports.values().forEach(PortBlockReservation::close);
    }
}
