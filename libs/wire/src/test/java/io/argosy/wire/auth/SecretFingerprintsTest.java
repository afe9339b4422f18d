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

    private static final String OLD_SECRET = "5".repeat(64);
    private static final String NEW_SECRET = "6".repeat(64);

    @TempDir
    private Path directory;

    private static List<ByteString> fingerprintsOf(PeerCredentials credentials) {
        return credentials.tls().secretFingerprints();
    }

    @Test
    void reportedFingerprintsMatchTheReloadedSecretFile() throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD_SECRET);
        PeerCredentials server = PeerCredentials.of(ClusterSecret.load(file), new SecureRandom());
        List<ByteString> old = fingerprintsOf(server);
        assertThat(old).hasSize(1);

        Files.writeString(file, OLD_SECRET + "\n---\n" + NEW_SECRET);
        server.reload();
        List<ByteString> both = fingerprintsOf(server);
        assertThat(both).hasSize(2).startsWith(old.get(0));

        Files.writeString(file, NEW_SECRET);
        server.reload();
        assertThat(fingerprintsOf(server)).containsExactly(both.get(1));
        assertThat(fingerprintsOf(PeerCredentials.of(ClusterSecret.load(file), new SecureRandom())))
                .as("on another server")
                .isEqualTo(fingerprintsOf(server));
    }
}
