package io.argosy.cli.servers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** The arguments and the output of {@code argosy dev}. */
final class DevClusterCommandTest {

    @Test
    void restoreToOptionAcceptsConfigFileTimeFormatsAndRelativeTimes() {
        Instant before = Instant.now();

        assertThat(DevClusterCommand.parseRestoreTime("2026-12-25 16:05 Asia/Shanghai"))
                .isEqualTo("2026-12-25T08:05:00Z");
        assertThat(DevClusterCommand.parseRestoreTime("10m").plusSeconds(600)).isAfterOrEqualTo(before);
        assertThatThrownBy(() -> DevClusterCommand.parseRestoreTime("2026-10-25 02:30 Europe/Berlin"))
                .hasMessageContainingAll("--restore-to", "ambiguous");
    }

    @Test
    void environmentExportLineIsQuotedForTheShell() throws Exception {
        String file = "/else where/it's $HOME/cluster.secret";
        String script = DevClusterCommand.shellExportLine("[::1]:8081", Path.of(file))
                + "; printenv ARGOSY_ENDPOINTS; printenv ARGOSY_SECRET_FILE";

        Process shell =
                new ProcessBuilder("sh", "-c", script).redirectErrorStream(true).start();

        assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8).lines())
                .containsExactly("[::1]:8081", file);
        assertThat(shell.waitFor()).isZero();
    }
}
