package io.argosy.cli.migrate.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.Host;
import io.argosy.wire.testing.ShortWaits;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs each test method in a JVM of its own, whose network has only loopback, because RocketMQ listens on all
 * interfaces. Every process that the test starts ends with that JVM.
 *
 * <p>The JVM only creates the test class and calls the method, whose parameters must be paths. It runs no lifecycle
 * methods. It gets the system properties that begin with {@code argosy.}.
 */
public final class NetworkNamespace implements InvocationInterceptor {

    private static final String INSIDE = "argosy.inNetworkNamespace";
    private static final String FAILURE_MARK = "==> the test failed";
    private static final List<String> UNSHARE = List.of(
            "unshare",
            "--map-root-user",
            "--net",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-c",
            "ip link set lo up && exec \"$@\"",
            "sh");

    static boolean isInside() {
        return Boolean.getBoolean(INSIDE);
    }

    /** Returns the command that starts a small JVM. Process IDs repeat among namespaces, so it has no perf data file. */
    public static List<String> java(String maxHeap, String classPath) {
        return new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + maxHeap,
                "-XX:+UseSerialGC",
                // A measurement needs the optimizing compiler, which only slows down a short test.
                "-XX:TieredStopAtLevel=" + (Boolean.getBoolean("argosy.optimize") ? 4 : 1),
                "-XX:-UsePerfData",
                "-cp",
                classPath));
    }

    @Override
    public void interceptTestMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> test, ExtensionContext context)
            throws IOException, InterruptedException {
        invocation.skip();
        Host.assumeLinux("a network namespace");
        assumeTrue(isPermitted(), "SKIPPED: needs unshare, ip and permission to create a network namespace");
        assumeTrue(RealRocketMq.isInstalled(), "SKIPPED: needs RocketMQ: scripts/setup-tests.sh rocketmq");

        List<String> command = new ArrayList<>(UNSHARE);
        command.addAll(java("2g", System.getProperty("java.class.path")));
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("argosy."))
                .forEach(name -> command.add("-D" + name + '=' + System.getProperty(name)));
        command.addAll(List.of("-ea", "-D" + INSIDE + "=true", NetworkNamespace.class.getName()));
        command.addAll(
                List.of(test.getTargetClass().getName(), test.getExecutable().getName()));
        test.getArguments().forEach(path -> command.add(path.toString()));

        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            var failure = CompletableFuture.supplyAsync(() -> copyOutput(process), Background.THREADS);
            int exitCode = process.waitFor();
            assertThat(exitCode)
                    .withFailMessage("exit code %d in the namespace%n%s", exitCode, failure.join())
                    .isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Returns the part of the output that describes a failure. */
    private static String copyOutput(Process process) {
        StringBuilder failure = new StringBuilder();
        try (BufferedReader output = process.inputReader(UTF_8)) {
            output.lines().forEach(line -> {
                System.out.println(line);
                if (!failure.isEmpty() || line.equals(FAILURE_MARK)) {
                    failure.append(line).append('\n');
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return failure.toString();
    }

    private static boolean isPermitted() throws InterruptedException {
        List<String> command = new ArrayList<>(UNSHARE);
        command.add("true");
        try {
            return new ProcessBuilder(command).start().waitFor() == 0;
        } catch (IOException notInstalled) {
            return false;
        }
    }

    /** The arguments are the class, the method and the method's parameters. */
    public static void main(String[] args) throws ReflectiveOperationException {
        Background.THREADS.execute(NetworkNamespace::haltWithParent);
        new ShortWaits().beforeAll(null);
        Object[] paths = Arrays.stream(args).skip(2).map(Path::of).toArray();
        Class<?>[] types = new Class<?>[paths.length];
        Arrays.fill(types, Path.class);
        Constructor<?> constructor = Class.forName(args[0]).getDeclaredConstructor();
        Method method = constructor.getDeclaringClass().getDeclaredMethod(args[1], types);
        constructor.setAccessible(true);
        method.setAccessible(true);
        try {
            method.invoke(constructor.newInstance(), paths);
        } catch (InvocationTargetException e) {
            System.err.println(FAILURE_MARK);
            Objects.requireNonNullElse(e.getCause(), e).printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void haltWithParent() {
        try {
            System.in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            Runtime.getRuntime().halt(2);
        }
    }
}
