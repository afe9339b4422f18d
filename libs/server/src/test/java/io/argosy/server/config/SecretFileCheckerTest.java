package io.argosy.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretFileCheckerTest {

    @TempDir
    private Path directory;

    private SecretFileChecker checkerForFileContaining(String text) throws Exception {
        return new SecretFileChecker(Files.writeString(directory.resolve("cluster.secret"), text), Map.of());
    }

    private void setPermissions(String file, String directory) throws Exception {
        Files.setPosixFilePermissions(this.directory.resolve("cluster.secret"), PosixFilePermissions.fromString(file));
        Files.setPosixFilePermissions(this.directory, PosixFilePermissions.fromString(directory));
    }

    @Test
    void worldReadableFileIsReported() throws Exception {
        SecretFileChecker secret = checkerForFileContaining("0123456789abcdef");

        setPermissions("rw-r--r--", "rwxr-xr-x");
        assertThat(secret.worldReadableError())
                .hasValueSatisfying(text -> assertThat(text).contains("chmod o= " + secret.file()));
        assertThat(new SecretFileChecker(secret.file(), Map.of("KUBERNETES_SERVICE_HOST", "10.0.0.1"))
                        .permissionError())
                .as("in a container")
                .isEmpty();

        setPermissions("rw-r-----", "rwxr-xr-x");
        assertThat(secret.worldReadableError()).isEmpty();
        setPermissions("rw-r--r--", "rwx------");
        assertThat(secret.worldReadableError()).as("others cannot reach it").isEmpty();
    }

    @Test
    void byteOrderMarkIsReported() throws Exception {
        assertThat(checkerForFileContaining("\uFEFFb7ad6b7169203331").weakSecretWarning())
                .hasValueSatisfying(text -> assertThat(text).contains("byte order mark"));
    }

    @Test
    void secretThatRepeatsItselfIsWeak() throws Exception {
        for (String weak : new String[] {"aaaaaaaaaaaaaaaa\n", "secretsecretsecretsecret", "f".repeat(64)}) {
            assertThat(checkerForFileContaining(weak).weakSecretWarning())
                    .as(weak)
                    .isPresent();
        }
        for (String good : new String[] {
            "b7ad6b7169203331",
            "b7ad6b71692033310af7651916cd43dd8448eb211c80319cb7ad6b7169203331\n",
            "x9!Kd-pQ2#vLm7+Rt"
        }) {
            assertThat(checkerForFileContaining(good).weakSecretWarning())
                    .as(good)
                    .isEmpty();
        }
    }
}
