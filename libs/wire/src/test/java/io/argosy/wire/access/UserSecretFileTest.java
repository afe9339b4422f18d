package io.argosy.wire.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UserSecretFileTest {

    @TempDir
    private Path directory;

    private String read(String content) throws IOException {
        return UserSecretFile.read(Files.writeString(directory.resolve("secret"), content));
    }

    @Test
    void secretIsReadFromAPlainFileOrSavedCliOutput() throws IOException {
        assertThat(read("a1-_=\n")).isEqualTo("a1-_=");
        assertThat(read("access key  anna\nsecret key  a1-_=   (shown only now)\n"))
                .isEqualTo("a1-_=");
        assertThat(read("""
                {
                  "apiVersion" : "v1",
                  "name" : "anna",
                  "secret" : "a1-_="
                }
                """)).isEqualTo("a1-_=");
        assertThat(read("two words {\"secret\"")).isEqualTo("two words {\"secret\"");
    }
}
