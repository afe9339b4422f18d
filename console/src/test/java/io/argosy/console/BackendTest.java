package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.ClusterAccess;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.Credential;
import io.argosy.admin.query.Query;
import io.argosy.admin.query.Report;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that an unexpected exception reaches the page as a failure. No request is sent. */
final class BackendTest {

    private final Backend backend =
            Backend.of(ClusterAccess.local("127.0.0.1:1", Path.of("unused")).as(new Credential("anna", "secret")));

    @Test
    void anUnexpectedExceptionFailsTheQuery() {
        Query<Report> query = (cluster, each) -> {
            throw new ArithmeticException("long overflow");
        };

        assertThatThrownBy(() -> backend.reader().read(query))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("long overflow");
    }

    @Test
    void anUnexpectedExceptionFailsTheChangeAndKeepsItsWarnings() {
        ChangeRunner.Answer answer = backend.changes()
                .run(
                        (admin, each) -> {
                            each.say("warning: first");
                            throw new ArithmeticException("long overflow");
                        },
                        List.of());

        assertThat(answer.exitCode()).isEqualTo(1);
        assertThat(answer.err()).startsWith("warning: first").endsWith("long overflow");
    }
}
