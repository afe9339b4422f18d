package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class BackgroundChangeRunnerTest {

    private final BackgroundChangeRunner changeRunner = new BackgroundChangeRunner(Duration.ZERO);
    private final CompletableFuture<ChangeOutput> changeResult = new CompletableFuture<>();

    @AfterEach
    void stop() {
        changeResult.complete(new ChangeOutput(0, "", ""));
        changeRunner.close();
    }

    /** Starts commands that do not end until one is rejected, and returns their number. */
    private int occupySlots(String user) {
        int started = 0;
        while (changeRunner.run(user, changeResult::join).isEmpty()) {
            started++;
        }
        return started;
    }

    @Test
    void eachUserIsLimitedToHalfOfTheRemainingConcurrentChanges() {
        assertThat(occupySlots("anna")).isEqualTo(8);
        assertThat(occupySlots("ben")).isEqualTo(4);
    }

    @Test
    void perUserConcurrencyLimitDoesNotApplyWhenLoginIsDisabled() {
        assertThat(occupySlots("")).isEqualTo(16);

        ChangeOutput done = new ChangeOutput(0, "", "");
        changeResult.complete(done);

        await().until(
                        () -> changeRunner.run("", changeResult::join),
                        outcome -> outcome.isEmpty() || outcome.equals(Optional.of(done)));
    }
}
