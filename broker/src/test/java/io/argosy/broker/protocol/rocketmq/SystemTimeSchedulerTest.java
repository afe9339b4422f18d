package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SystemTimeSchedulerTest {

    /** Otherwise a periodic task would stop silently. */
    @Test
    void errorOfAScheduledActionIsReported() throws Exception {
        CompletableFuture<Throwable> heard = new CompletableFuture<>();
        CompletableFuture<Void> next = new CompletableFuture<>();
        Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> heard.complete(failure));
        try (SystemTimeScheduler timers = new SystemTimeScheduler("test-timers", () -> 0)) {
            Error error = new NoSuchMethodError("as the test wants it");
            timers.schedule(0, () -> {
                throw error;
            });
            timers.schedule(0, () -> next.complete(null));

            assertThat(heard.get(60, TimeUnit.SECONDS)).isSameAs(error);
            next.get(60, TimeUnit.SECONDS);
        } finally {
            Thread.setDefaultUncaughtExceptionHandler(before);
        }
    }
}
