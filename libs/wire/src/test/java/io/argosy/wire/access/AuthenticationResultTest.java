package io.argosy.wire.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AuthenticationResultTest {

    @Test
    void remoteClientDenialExplainsHowToCreateAUser() {
        assertThat(AuthenticationResult.NONE.withRemoteAccessDenied().failureReason())
                .contains("argosy user create");
        assertThat(AuthenticationResult.unknownKey("app")
                        .withRemoteAccessDenied()
                        .failureReason())
                .contains("argosy user create");
    }

    @Test
    void remoteClientDenialOmitsTheCreateUserHintIfTheUserExists() {
        AuthenticationResult denied =
                AuthenticationResult.invalid("user 'app' is disabled").withRemoteAccessDenied();

        assertThat(denied.isRemoteAccessDenied()).isTrue();
        assertThat(denied.failureReason()).endsWith("user 'app' is disabled");
    }
}
