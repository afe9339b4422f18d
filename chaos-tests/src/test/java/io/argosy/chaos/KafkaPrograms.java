package io.argosy.chaos;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prepares the programs in {@code kafka-applications}. Each method skips the test if its client is not installed. */
final class KafkaPrograms {
    static final String NEWEST_JAVA_CLIENT = "java-4.4.0";

    private static final Path SOURCES = TestCluster.homePath("chaos-tests/src/test/resources/kafka-applications");
    private static final Path TOOLS = TestCluster.homePath("target/tools");
    private static final Path JAVA_PROGRAMS = Path.of(System.getProperty("java.home"), "bin");
    private static final String MISSING = "SKIPPED: needs %s; run scripts/setup-tests.sh %s";

    private KafkaPrograms() {}

    static ProcessBuilder java(String client, String source, String mainClass) throws IOException {
        return java(client, joinEntries(installed("kafka-" + client).resolve("lib")), source, mainClass);
    }

    /** Clients before 3.9.1 cannot use SASL on Java 24 or later, which no longer support {@code Subject.getSubject}. */
    static ProcessBuilder onJava17(String client, String source) throws IOException {
        return withJava(
                new ProcessBuilder(installed("java-17") + "/bin/java", SOURCES + "/" + source),
                joinEntries(installed("kafka-" + client).resolve("lib")));
    }

    /** Uses the client of the version {@link ApacheKafka#VERSION}. */
    static ProcessBuilder javaOfBroker(String source, String mainClass) throws IOException {
        return java("broker", joinEntries(ApacheKafka.libraries()), source, mainClass);
    }

    private static ProcessBuilder java(String client, String libraries, String source, String mainClass)
            throws IOException {
        Path classes = Files.createDirectories(TestCluster.workPath("kafka-classes", client));
        RemotingClientProcess.compile(List.of(SOURCES.resolve(source)), libraries, classes);
        return withJava(new ProcessBuilder(JAVA_PROGRAMS + "/java", mainClass), classes + ":" + libraries);
    }

    static ProcessBuilder tools(String script) {
        return withJava(new ProcessBuilder("bash", SOURCES + "/" + script), ApacheKafka.classPath());
    }

    static ProcessBuilder connectStandalone() {
        return connect("cli.ConnectStandalone", installed("kafka-frameworks"));
    }

    static ProcessBuilder connectDistributed() {
        return connect("cli.ConnectDistributed", installed("kafka-frameworks"));
    }

    static ProcessBuilder mirrorMaker() {
        return connect("mirror.MirrorMaker", installed("kafka-mirror", "kafka-ecosystem"));
    }

    /** Returns the value of Connect's {@code plugin.path}. */
    static Path debeziumPlugins() {
        return installed("kafka-debezium", "kafka-ecosystem");
    }

    private static ProcessBuilder connect(String mainClass, Path tool) {
        return withJava(
                new ProcessBuilder(JAVA_PROGRAMS + "/java", "org.apache.kafka.connect." + mainClass), tool + "/lib/*");
    }

    static ProcessBuilder apicurioRegistry() {
        Path tool = installed("apicurio", "apicurio");
        return new ProcessBuilder(
                JAVA_PROGRAMS + "/java", "-XX:TieredStopAtLevel=1", "-Xmx512m", "-jar", tool + "/quarkus-run.jar");
    }

    static ProcessBuilder python(String script) {
        return new ProcessBuilder(installed("kafka-python") + "/bin/python", "-B", SOURCES + "/python/" + script);
    }

    static ProcessBuilder kafkaJs(String script) {
        ProcessBuilder program = new ProcessBuilder("node", SOURCES + "/node/" + script);
        program.environment().put("NODE_PATH", installed("kafkajs") + "/node_modules");
        return program;
    }

    static ProcessBuilder sarama(String source) {
        Path unpacked = installed("sarama");
        ProcessBuilder program = new ProcessBuilder(
                unpacked + "/usr/bin/go", "run", SOURCES + "/go/common.go", SOURCES + "/go/" + source);
        program.environment()
                .putAll(Map.of(
                        "GOROOT", unpacked + "/usr/lib/go",
                        "GOPATH", unpacked + "/usr/share/gocode",
                        "GOCACHE", unpacked + "/cache",
                        "GO111MODULE", "off",
                        "CGO_ENABLED", "0"));
        return program;
    }

    static ProcessBuilder kcat(String script) throws IOException {
        ProcessBuilder program = new ProcessBuilder("bash", SOURCES + "/" + script);
        Path unpacked = TOOLS.resolve("kcat/usr");
        String path = prependToPath(program, unpacked.resolve("bin"));
        assumeTrue(
                Stream.of(path.split(":", -1)).anyMatch(directory -> Files.isExecutable(Path.of(directory, "kcat"))),
                MISSING.formatted("kcat", "kafka-clients"));
        if (Files.exists(unpacked)) {
            program.environment().put("LD_LIBRARY_PATH", joinEntries(unpacked.resolve("lib")));
        }
        return program;
    }

    /** Returns a directory for the output of programs, which is kept with the logs of the servers. */
    static Path logDirectory(String name) throws IOException {
        return Files.createDirectories(TestCluster.homePath("chaos-tests/target/cluster-logs", name));
    }

    private static ProcessBuilder withJava(ProcessBuilder program, String classPath) {
        prependToPath(program, JAVA_PROGRAMS);
        program.environment().put("CLASSPATH", classPath);
        program.environment()
                .put(
                        "JDK_JAVA_OPTIONS",
                        String.join(" ", TestCluster.JVM_FLAGS)
                                + " -Xmx256m -Dorg.slf4j.simpleLogger.showDateTime=true");
        return program;
    }

    private static String prependToPath(ProcessBuilder program, Path directory) {
        String path = directory + ":" + System.getenv("PATH");
        program.environment().put("PATH", path);
        return path;
    }

    private static Path installed(String tool) {
        return installed(tool, "kafka-clients");
    }

    private static Path installed(String tool, String setup) {
        assumeTrue(Files.exists(TOOLS.resolve(tool + "/installed")), MISSING.formatted(tool, setup));
        return TOOLS.resolve(tool);
    }

    private static String joinEntries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(Path::toString).collect(Collectors.joining(":"));
        }
    }
}
