package io.argosy.wire.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * What a test waits for is mostly there within milliseconds: so each wait looks early, then ever more rarely, and every
 * 100 ms in the end. It gives up after a minute, which is enough for a starved machine. JUnit finds this by itself in
 * all modules that have it on their class path.
 */
public final class ShortWaits implements BeforeAllCallback {

    private static final Duration POLL_INTERVAL_MIN = Duration.ofMillis(1);
    private static final Duration POLL_INTERVAL_MAX = Duration.ofMillis(100);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
        Awaitility.setDefaultPollInterval((count, previous) -> {
            Duration next = previous.multipliedBy(2);
            return next.compareTo(POLL_INTERVAL_MIN) < 0
                    ? POLL_INTERVAL_MIN
                    : next.compareTo(POLL_INTERVAL_MAX) > 0 ? POLL_INTERVAL_MAX : next;
        });
    }
}
