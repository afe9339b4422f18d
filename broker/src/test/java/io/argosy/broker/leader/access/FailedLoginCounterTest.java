package io.argosy.broker.leader.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FailedLoginCounterTest {

    private final FailedLoginCounter secrets = new FailedLoginCounter();

    private void guess(int times) {
        for (int i = 0; i < times; i++) {
            assertThat(secrets.onFailure("10.0.0.1", "anna")).isEmpty();
        }
    }

    @Test
    void afterFiveWrongSecretsInARowAUserHearsWhatToDo() {
        guess(5);

        assertThat(secrets.onFailure("10.0.0.1", "anna").orElse("")).contains("after 5 consecutive wrong secrets");
        assertThat(secrets.onFailure("10.0.0.1", "anna")).isPresent();
        assertThat(secrets.onFailure("10.0.0.2", "anna")).isEmpty();
        assertThat(secrets.onFailure("10.0.0.1", "bob")).isEmpty();
    }

    @Test
    void theRightSecretEndsTheRow() {
        guess(5);
        secrets.onSuccess("10.0.0.1", "anna");
        guess(5);
    }
}
