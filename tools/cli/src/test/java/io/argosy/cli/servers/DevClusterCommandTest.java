package io.argosy.cli.servers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What {@code argosy dev} prints. */
@Timeout(60)
final class DevClusterCommandTest {

    @Test
    void aShellReadsTheExportLineAsItWasMeant() throws Exception {
        String file = "/else where/it's $HOME/cluster.secret";
        String script = DevClusterCommand.exportLine("[::1]:8081", Path.of(file))
                + "; printenv ARGOSY_ENDPOINTS; printenv ARGOSY_SECRET_FILE";

        Process shell =
                new ProcessBuilder("sh", "-c", script).redirectErrorStream(true).start();

        assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8).lines())
                .containsExactly("[::1]:8081", file);
        assertThat(shell.waitFor()).isZero();
    }
}
