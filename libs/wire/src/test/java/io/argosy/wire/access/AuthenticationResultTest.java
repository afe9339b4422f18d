package io.argosy.wire.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AuthenticationResultTest {

    @Test
    void remoteClientDenialExplainsHowToCreateAUser() {
        assertThat(AuthenticationResult.NONE.denyRemote().problem()).contains("argosy user create");
        assertThat(AuthenticationResult.unknownKey("app").denyRemote().problem())
                .contains("argosy user create");
    }

    @Test
    void remoteClientDenialOmitsTheCreateUserHintIfTheUserExists() {
        AuthenticationResult denied =
                AuthenticationResult.invalid("user 'app' is disabled").denyRemote();

        assertThat(denied.isRemoteDenied()).isTrue();
        assertThat(denied.problem()).endsWith("user 'app' is disabled");
    }
}
