package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.Strictness;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerLauncher;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Runs server processes with {@code ARGOSY_LOG_FORMAT}, and parses everything that they print. */
final class JsonLogsTest {

    private static final String TEXT_THAT_NEEDS_ESCAPING = "\"quoted\" \\ \n\u001b[2J \u2028 订单 \uD83D\uDE00";
    private static final Gson STRICT_GSON =
            new GsonBuilder().setStrictness(Strictness.STRICT).create();

    @TempDir
    Path directory;

    record Event(
            String time,
            String level,
            String thread,
            String logger,
            String message,
            @Nullable String exception) {}

    /** A server that logs in every way that a real one can, and then fails to start. */
    static final class NoisyServer {
        public static void main(String[] args) {
            new ServerLauncher("broker", List.of(), config -> NoisyServer::start).run(args);
        }

        private static AutoCloseable start() {
            LoggerFactory.getLogger(NoisyServer.class).warn("client={}", TEXT_THAT_NEEDS_ESCAPING);
            java.util.logging.Logger.getLogger("io.grpc.Example").warning("from gRPC");
            java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl")
                    .warning("Failed to resolve name");
            Thread.currentThread()
                    .getUncaughtExceptionHandler()
                    .uncaughtException(Thread.currentThread(), new IllegalArgumentException("uncaught"));
            throw new IllegalStateException("outer", new ArithmeticException("inner"));
        }
    }

    @Test
    void everyLineIsOneJsonEvent() throws Exception {
        List<Event> events = parse(runAndCaptureOutput(NoisyServer.class, "JSON", ExitCode.START_FAILED));

        assertThat(events).allSatisfy(event -> {
            assertThat(Instant.parse(event.time())).isAfter(Instant.EPOCH);
            assertThat(List.of(event.level(), event.thread(), event.logger())).noneMatch(String::isEmpty);
        });
        assertThat(events)
                .extracting(Event::message)
                .contains(
                        "client=" + TEXT_THAT_NEEDS_ESCAPING,
                        "from gRPC",
                        "The broker cannot start: java.lang.IllegalStateException: outer")
                .doesNotContain("Failed to resolve name");
        assertThat(events)
                .extracting(event -> String.valueOf(event.exception()))
                .anyMatch(trace -> trace.startsWith("java.lang.IllegalArgumentException: uncaught\n\tat "))
                .anyMatch(trace -> trace.contains("Caused by: java.lang.ArithmeticException: inner"));
    }

    @Test
    void invalidConfigurationIsReportedAsJson() throws Exception {
        List<Event> events =
                parse(runAndCaptureOutput(BrokerMain.class, "json", ExitCode.BAD_CONFIGURATION, "--client.prot=1"));

        assertThat(events).singleElement().satisfies(event -> {
            assertThat(event.level()).isEqualTo("ERROR");
            assertThat(event.message()).contains("The broker cannot start", "unknown key 'client.prot'");
        });
    }

    @Test
    void unknownLogFormatFailsStartup() throws Exception {
        assertThat(runAndCaptureOutput(NoisyServer.class, "jsno", ExitCode.BAD_CONFIGURATION))
                .contains("ARGOSY_LOG_FORMAT: unknown format 'jsno' (allowed: text or json)");
    }

    private static List<Event> parse(String output) {
        return output.lines()
                .map(line -> STRICT_GSON.fromJson(line, Event.class))
                .toList();
    }

    /** Returns the standard output and standard error of a process that runs in an ASCII locale. */
    private String runAndCaptureOutput(Class<?> main, String format, ExitCode expected, String... arguments)
            throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-Dlogback.configurationFile=logback.xml",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        Path output = directory.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().clear();
        builder.environment().put("ARGOSY_LOG_FORMAT", format);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        String text = Files.readString(output, StandardCharsets.UTF_8);
        assertThat(process.exitValue()).as(text).isEqualTo(expected.value());
        return text;
    }
}
