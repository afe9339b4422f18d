package io.argosy.broker.leader.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FailedLoginCounterTest {

    private final FailedLoginCounter counter = new FailedLoginCounter();

    private void failLogins(int times) {
        for (int i = 0; i < times; i++) {
            assertThat(counter.onFailure("10.0.0.1", "anna")).isEmpty();
        }
    }

    @Test
    void troubleshootingHintIsReturnedAfterFiveConsecutiveFailedLogins() {
        failLogins(5);

        assertThat(counter.onFailure("10.0.0.1", "anna").orElse("")).contains("after 5 consecutive wrong secrets");
        assertThat(counter.onFailure("10.0.0.1", "anna")).isPresent();
        assertThat(counter.onFailure("10.0.0.2", "anna")).isEmpty();
        assertThat(counter.onFailure("10.0.0.1", "bob")).isEmpty();
    }

    @Test
    void correctSecretResetsTheCount() {
        failLogins(5);
        counter.onSuccess("10.0.0.1", "anna");
        failLogins(5);
    }
}
