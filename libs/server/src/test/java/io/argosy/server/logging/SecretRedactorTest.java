package io.argosy.server.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class SecretRedactorTest {

    private final SecretRedactor redactor = new SecretRedactor(List.of("hunter2", "hunter2-longer\n", "密钥密钥密钥", "a"));

    @Test
    void replacesKnownSecretsAnywhere() {
        assertThat(redactor.redact("a xhunter2y hunter2-longer 密钥密钥密钥 hunter"))
                .isEqualTo("a x[redacted]y [redacted] [redacted] hunter");
    }

    @Test
    void redactsTextThatLooksLikeACredential() {
        assertThat(redactor.redact("s3://me:pw@host/b?X-Amz-Signature=ab12&n=1 password=pw {\"secretKey\" : 1}"))
                .isEqualTo("s3://[redacted]@host/b?X-Amz-Signature=[redacted]&n=1 password=[redacted]"
                        + " {\"secretKey\" : 1}");
        assertThat(redactor.redact("{\"secretKey\":\"pw\"}")).isEqualTo("{\"secretKey\":\"[redacted]\"}");
        assertThat(redactor.redact("-----BEGIN EC PRIVATE KEY-----\nMHcC\n-----END EC PRIVATE KEY-----\nrest"))
                .isEqualTo("-----BEGIN EC PRIVATE KEY-----[redacted]\nrest");
    }

    @Test
    void keepsPathsAndAddresses() {
        String text = "secretFile=/etc/argosy/cluster.secret url=https://host:9000/b clientId=app@host";

        assertThat(redactor.redact(text)).isEqualTo(text);
    }

    @Test
    void truncatesAtALineBoundaryAfterRedaction() {
        assertThat(redactor.redact("one\nhunter2\nthree\n", 16)).isEqualTo("one\n[redacted]\n[truncated]\n");
        assertThat(redactor.redact("one\n", 0)).isEqualTo("[truncated]\n");
    }
}
