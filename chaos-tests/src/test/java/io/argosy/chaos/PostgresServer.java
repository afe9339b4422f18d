package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.wire.testing.FreePort;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A PostgreSQL server on loopback, with logical decoding. Its user and database are both called "postgres". */
final class PostgresServer implements AutoCloseable {
    /** PostgreSQL does not run as root. */
    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    private final Path programs = requirePrograms();
    private final String port = String.valueOf(FreePort.address().getPort());

    /** Not in the checkout, which another user may be unable to enter. */
    private final Path directory = Files.createTempDirectory("argosy-postgres");

    private final BackgroundProgram server;

    private PostgresServer() throws IOException, InterruptedException {
        if (IS_ROOT) {
            Files.setOwner(
                    directory,
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
        }
        run(program("initdb", "--pgdata=data", "--username=postgres", "--auth=trust", "--no-locale", "--no-sync"));
        server = new BackgroundProgram(
                "postgres",
                program("postgres", "-D", "data", "-h", "127.0.0.1", "-p", port, "-k", "", "--wal_level=logical"));
    }

    /** Returns when the server is ready. Skips the test if PostgreSQL is not installed. */
    static PostgresServer start() throws IOException, InterruptedException {
        PostgresServer postgres = new PostgresServer();
        try {
            postgres.server.awaitAsserted(() -> postgres.execute("SELECT 1"));
        } catch (RuntimeException e) {
            postgres.close();
            throw e;
        }
        return postgres;
    }

    private static Path requirePrograms() throws IOException {
        String searchPath = System.getenv().getOrDefault("POSTGRES_BIN", "") + ":" + System.getenv("PATH");
        Stream<Path> debian = Stream.ofNullable(new File("/usr/lib/postgresql").listFiles())
                .flatMap(Stream::of)
                .map(version -> version.toPath().resolve("bin"));
        Optional<Path> initdb = Stream.concat(
                        Stream.of(searchPath.split(":", -1)).map(Path::of), debian)
                .map(candidate -> candidate.resolve("initdb"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(initdb.isPresent(), "SKIPPED: needs PostgreSQL; install it, or set POSTGRES_BIN");
        return initdb.orElseThrow().toRealPath().resolveSibling("");
    }

    String port() {
        return port;
    }

    /** Returns the rows of the result, with "|" between the columns. */
    List<String> execute(String sql) throws IOException, InterruptedException {
        return run(program("psql", "-XqAt", "-h", "127.0.0.1", "-p", port, "-U", "postgres", "-c", sql));
    }

    private ProcessBuilder program(String name, String... arguments) {
        List<String> command = new ArrayList<>();
        if (IS_ROOT) {
            command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=65534", "--clear-groups"));
        }
        command.add(programs.resolve(name).toString());
        command.addAll(List.of(arguments));
        ProcessBuilder program = new ProcessBuilder(command).directory(directory.toFile());
        // Variables such as PGHOSTADDR would take precedence over the arguments.
        program.environment().keySet().removeIf(variable -> variable.startsWith("PG"));
        return program;
    }

    private static List<String> run(ProcessBuilder program) throws IOException, InterruptedException {
        Process process = program.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s: %s", program.command(), output).isZero();
        return output.lines().toList();
    }

    /** An orderly shutdown frees the server's shared memory. It waits for all clients to disconnect. */
    @Override
    public void close() {
        try (server) {
            server.stop();
        }
        RunDirectoryCleaner.delete(directory);
    }
}
