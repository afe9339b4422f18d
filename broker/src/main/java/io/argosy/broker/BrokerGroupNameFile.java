package io.argosy.broker;

import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that names the broker group which has last run on a data directory. It detects exchanged directories or mounts on a machine
 * with several broker groups, whose replicas usually have the same ID. The log's own name cannot, because a broker group can be renamed.
 */
record BrokerGroupNameFile(Path dataDir) {

    private static final Logger log = LoggerFactory.getLogger(BrokerGroupNameFile.class);

    private static final String NAME = "broker-group";

    /** @throws ServerStartException if one of the other broker groups has last run on the directory */
    void requireNotOf(Set<String> others, String own) {
        Optional<String> other;
        try {
            other = read().filter(others::contains);
        } catch (IOException e) {
            throw new ServerStartException(ExitCode.START_FAILED, "cannot read " + path() + ": " + e, e);
        }
        if (other.isPresent()) {
            throw new ServerStartException(
                    ExitCode.DATA_FOLDER_REFUSED,
                    "data directory " + dataDir + " belongs to broker group " + other.get() + ", not " + own
                            + ": check dataDir and the mounts. If you have renamed that broker group, delete "
                            + path());
        }
    }

    /** A failure only disables the check, so that a replica with a full disk still starts. */
    void write(String brokerGroup) {
        try {
            if (!read().equals(Optional.of(brokerGroup))) {
                Files.writeString(path(), brokerGroup + "\n");
            }
        } catch (IOException e) {
            log.warn(
                    "cannot write {}, so an exchange of data directories would not be detected: {}",
                    path(),
                    e.toString());
        }
    }

    private Optional<String> read() throws IOException {
        return Files.exists(path())
                ? Optional.of(new String(Files.readAllBytes(path()), StandardCharsets.UTF_8).strip())
                : Optional.empty();
    }

    private Path path() {
        return dataDir.resolve(NAME);
    }
}
