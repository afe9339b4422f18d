package io.argosy.chaos;

import static org.awaitility.Awaitility.await;

import io.argosy.cli.ArgosyMain;
import io.argosy.cli.connection.CalledCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine;

/** A cluster for tests: free ports, a folder of its own, stopped and deleted at the end. */
final class TestCluster extends Cluster {

    private static final int PORTS_PER_CLUSTER = 100;

    private final int basePort;

    private TestCluster(Path folder, int basePort, Map<String, String> environment) {
        super(Path.of(required("argosy.home")), folder, basePort, 3, withQuickCompiler(environment));
        this.basePort = basePort;
    }

    /** Servers live for seconds here, in which the second compiler costs more than it gives. */
    private static Map<String, String> withQuickCompiler(Map<String, String> environment) {
        Map<String, String> settings = new HashMap<>(environment);
        settings.putIfAbsent("ARGOSY_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        return settings;
    }

    static TestCluster start(String name, Map<String, String> environment) {
        Path folder = Path.of(required("argosy.work")).resolve(name);
        Folders.delete(folder);
        TestCluster cluster = new TestCluster(folder, freeBasePort(), environment);
        try {
            cluster.start();
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    static TestCluster start(String name) {
        return start(name, Map.of());
    }

    @Override
    public TestCluster with(Map<String, String> otherEnvironment) {
        return new TestCluster(folder(), basePort, otherEnvironment);
    }

    /**
     * In this process: one of its own costs seconds for each command. The scripts and {@code PackageIT} start such
     * ones.
     */
    @Override
    public ScriptResult argosyResult(String... arguments) {
        CommandLine line = ArgosyMain.commandLineFor(arguments);
        CalledCommand called = CalledCommand.of(line, List.of(arguments));
        List<String> where =
                List.of("--endpoints=" + endpoints(), "--secret-file=" + folder().resolve("cluster.secret"));
        StringWriter output = new StringWriter();
        PrintWriter both = new PrintWriter(output, true);
        int exitCode = line.setOut(both).setErr(both).execute(called.talksToCluster() ? called.with(where) : arguments);
        return new ScriptResult(exitCode, output.toString());
    }

    /** On a busy machine an election may be under way at any time. */
    int awaitLeader() {
        return await().atMost(Duration.ofSeconds(90))
                .until(this::leader, OptionalInt::isPresent)
                .orElseThrow();
    }

    @Override
    public void close() {
        super.close();
        Folders.delete(folder());
    }

    /** A property that Maven sets. */
    static String required(String property) {
        String value = System.getProperty(property);
        if (value == null) {
            throw new IllegalStateException("run through Maven, which sets -D" + property);
        }
        return value;
    }

    static int freeBasePort() {
        for (int attempt = 0; attempt < 100; attempt++) {
            // Of up to eight test processes that run side by side each has its own hundreds.
            int eight = ThreadLocalRandom.current().nextInt(25, 40);
            int base = (8 * eight + Integer.getInteger("argosy.fork", 0) % 8) * PORTS_PER_CLUSTER;
            if (allFree(base)) {
                return base;
            }
        }
        throw new IllegalStateException("no " + PORTS_PER_CLUSTER + " free ports in a row");
    }

    private static boolean allFree(int base) {
        for (int port = base; port < base + PORTS_PER_CLUSTER; port++) {
            try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                probe.setReuseAddress(true);
            } catch (IOException taken) {
                return false;
            }
        }
        return true;
    }
}
