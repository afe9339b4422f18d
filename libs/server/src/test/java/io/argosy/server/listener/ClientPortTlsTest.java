package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.wire.tls.PeerTls;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.ServerTlsConfig;
import io.argosy.wire.tls.TlsUse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientPortTlsTest {

    @TempDir
    Path directory;

    @Test
    void missingOrInvalidCertificateFilesAreReported() throws Exception {
        PeerTls peers = PeerTls.of(new byte[32], new SecureRandom());
        Path text = Files.writeString(directory.resolve("text.pem"), "no certificate");

        for (Path file : new Path[] {directory.resolve("none.pem"), text}) {
            assertThatThrownBy(() -> ClientPortTls.of(
                            new ServerTlsConfig(Optional.of(new PemFiles(file, file)), TlsUse.PREFERRED),
                            peers,
                            "test",
                            Instant.EPOCH,
                            new SecureRandom()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(file.getFileName().toString());
        }
    }
}
