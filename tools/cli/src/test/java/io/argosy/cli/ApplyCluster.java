package io.argosy.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.broker.BrokerConfig;
import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;

/** Two broker groups with access control, the superuser {@code root}, and little space for reserves. */
abstract class ApplyCluster extends GrowingCluster {

    /** Stands for the holder of the cluster secret where a user is expected. */
    static final String OPERATOR = "";

    static final int RESERVABLE_MEBIBYTES = 6;

    /** The file with the secret of all users. */
    static final String KEY_FILE = "user.secret";

    @Override
    final BrokerConfig.Raft raftConfig() {
        return new BrokerConfig.Raft(
                RaftConfig.ElectionTiming.withLongTestTimeouts(1),
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 4 << 20, (10L * RESERVABLE_MEBIBYTES) << 20));
    }

    @BeforeAll
    final void switchAccessControlOn() throws IOException {
        Files.writeString(directory.resolve(KEY_FILE), "the-secret-of-all-test-users");
        String file = "{cluster: {access: on}, users: {root: {superuser: true, secret-from: user.secret}}}";
        apply(0, OPERATOR, file, "--force");
    }

    final String endpoint() {
        return brokers.values().iterator().next().clientAddress().toString();
    }

    /** @param line words that are separated by spaces */
    final String[] args(String user, String line, String... more) {
        List<String> login = user.equals(OPERATOR)
                ? List.of("--secret-file", secretFile.toString())
                : List.of("--user", user, "--user-secret-file=" + directory.resolve(KEY_FILE));
        return Stream.of(List.of(line.strip().split(" ", -1)), List.of(more), login, List.of("-e", endpoint()))
                .flatMap(List::stream)
                .toArray(String[]::new);
    }

    final String[] applyArgs(String user, String file, String options) throws IOException {
        Path path = Files.writeString(directory.resolve("cluster.yaml"), file);
        return args(user, "apply " + options, "-f", path.toString());
    }

    /** Applies the file, and requires the exit code. */
    final Run apply(int code, String user, String file, String options) throws IOException {
        return Run.of(applyArgs(user, file, options)).assertExitCode(code);
    }

    final Run runAs(String user, String line) {
        return Run.of(args(user, line)).assertSucceeded();
    }

    final ObjectNode export() throws IOException {
        return ((ObjectNode) runAs(OPERATOR, "export -o json").json()).remove(List.of("kind", "version"));
    }
}
