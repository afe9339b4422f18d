package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotates the cluster secret while the users keep their secrets. */
final class RekeyTest {

    private static final String NEW_SECRET = "6".repeat(64);

    @TempDir
    private Path directory;

    @AutoClose
    private ClusterSettingsGroups groups;

    private String oldSecretText = "";

    @BeforeEach
    void start() throws IOException {
        groups = new ClusterSettingsGroups(directory, "a", "b");
        oldSecretText = Files.readString(groups.secretFile);
        groups.run("user create shop").assertSucceeded();
        groups.run("user secret shop").assertSucceeded();
    }

    private static ClusterSecret secret(String text) {
        return ClusterSecret.of(text.getBytes(StandardCharsets.US_ASCII));
    }

    private ClusterSettings settings() {
        return groups.group("b").settings();
    }

    @Test
    void oldSecretDecryptsNothingAfterRotation() throws IOException {
        Files.writeString(groups.secretFile, oldSecretText + "\n---\n" + NEW_SECRET + "\n");
        groups.reloadSecretFile();
        UserSecretCipher stolen =
                UserSecretCipher.of(settings(), secret(oldSecretText)).orElseThrow();

        groups.run("cluster rekey --end")
                .assertSucceeded()
                .assertOutContains("remove the older secret and the --- line from the secret file");
        assertThat(UserSecretCipher.of(settings(), secret(oldSecretText))).isEmpty();
        UserSecretCipher cipher =
                UserSecretCipher.of(settings(), secret(NEW_SECRET)).orElseThrow();
        assertThat(settings().getUsers(0).getSecretsList()).hasSize(2).allSatisfy(each -> {
            assertThat(cipher.decrypt(each)).isPresent();
            assertThat(stolen.decrypt(each)).as("with the old key").isEmpty();
        });

        Files.writeString(groups.secretFile, NEW_SECRET);
        groups.reloadSecretFile();
        groups.run("user create other").assertSucceeded();
    }

    @Test
    void rekeyIsRejectedWithAListOfServersThatLackTheNewSecret() throws IOException {
        ClusterSettings unchanged = settings();
        Files.writeString(groups.secretFile, oldSecretText + "\n---\n" + NEW_SECRET + "\n");

        groups.run("cluster rekey --end")
                .assertFailed(CliExitCodes.REJECTED, "replica a/1, replica b/1", "nothing was changed");
        assertThat(settings()).isEqualTo(unchanged);
    }

    @Test
    void rekeyRequiresTheNewSecretInTheSecretFile() {
        groups.run("cluster rekey --end").assertErrContains("Add a line with --- and a line with the new secret");
    }
}
