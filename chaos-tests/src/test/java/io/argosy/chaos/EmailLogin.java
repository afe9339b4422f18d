package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.FakeIdentityProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A person whose only login rule names an address, at a provider that does not say whether addresses are verified. */
final class EmailLogin {

    private static final String ADDRESS = "anna@example.com";

    private final ProcessCluster cluster;
    private final String issuer;
    private final Path tokenFile;

    EmailLogin(ProcessCluster cluster, FakeIdentityProvider provider) throws IOException {
        this.cluster = cluster;
        this.issuer = provider.url();
        this.tokenFile = Files.writeString(
                cluster.directory().resolve("anna.token"),
                provider.sign(provider.claims("id-of-anna").claim("email", ADDRESS)));
        cluster.runCli("cluster", "oidc", "add", issuer, "--audience", FakeIdentityProvider.AUDIENCE);
        cluster.runCli("user", "create", "anna", "--login", "email=" + ADDRESS);
    }

    void assumeVerified(boolean assumed) {
        cluster.runCli("cluster", "oidc", "alter", issuer, "--assume-email-verified", Boolean.toString(assumed));
    }

    /** Asks every replica. One that has just started accepts tokens only when it has caught up. */
    void assertAccepted() {
        await().untilAsserted(() -> {
            var result = cluster.cliResult("cluster", "oidc", "test", tokenFile.toString());
            assertThat(result.exitCode()).as(result.output()).isZero();
        });
    }

    void assertRejected() {
        assertThat(cluster.cliResult("cluster", "oidc", "test", tokenFile.toString())
                        .output())
                .contains("no login rule matches", "--assume-email-verified true");
    }
}
