package io.argosy.wire.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecretFingerprintsTest {

    private static final String OLD = "5".repeat(64);
    private static final String NEW = "6".repeat(64);

    @TempDir
    private Path directory;

    private static List<ByteString> names(PeerCredentials credentials) {
        return credentials.tls().secretNames();
    }

    @Test
    void serversReportAcceptedSecretsAfterAReload() throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD);
        PeerCredentials server = PeerCredentials.of(ClusterSecret.load(file), new SecureRandom());
        List<ByteString> old = names(server);
        assertThat(old).hasSize(1);

        Files.writeString(file, OLD + "\n---\n" + NEW);
        server.reload();
        List<ByteString> both = names(server);
        assertThat(both).hasSize(2).startsWith(old.get(0));

        Files.writeString(file, NEW);
        server.reload();
        assertThat(names(server)).containsExactly(both.get(1));
        assertThat(names(PeerCredentials.of(ClusterSecret.load(file), new SecureRandom())))
                .as("on another server")
                .isEqualTo(names(server));
    }
}
