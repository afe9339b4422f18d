package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.UserCredential;
import io.argosy.admin.query.ClusterQuery;
import io.argosy.admin.query.QueryResult;
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that an unexpected exception reaches the page as a failure. No request is sent. */
final class ConsoleBackendTest {

    private final ConsoleBackend backend =
            ConsoleBackend.of(ClusterConnectionConfig.local("127.0.0.1:1", Path.of("unused"))
                    .asUser(new UserCredential("anna", "secret")));

    @Test
    void unexpectedExceptionFailsTheQuery() {
        ClusterQuery<QueryResult> query = (cluster, fanOut) -> {
            throw new ArithmeticException("long overflow");
        };

        assertThatThrownBy(() -> backend.queryRunner().runQuery(query))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("long overflow");
    }

    @Test
    void unexpectedExceptionFailsTheChangeAndKeepsItsWarnings() {
        ChangeOutput response = backend.changeRunner()
                .run(
                        (admin, fanOut) -> {
                            fanOut.printNote("warning: first");
                            throw new ArithmeticException("long overflow");
                        },
                        List.of());

        assertThat(response.exitCode()).isEqualTo(1);
        assertThat(response.err()).startsWith("warning: first").endsWith("long overflow");
    }
}
