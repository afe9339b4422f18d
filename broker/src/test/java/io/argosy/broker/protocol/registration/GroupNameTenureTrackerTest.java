package io.argosy.broker.protocol.registration;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.config.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GroupNameTenureTrackerTest {

    private static final HostPort SERVER = new HostPort("::1", 8082);
    private static final UUID GROUP = new UUID(1, 1);

    @TempDir
    Path directory;

    private long nowNanos = -5;
    private Instant wallClock = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void registrationAgeSurvivesACrash() {
        GroupNameTenureTracker held = open();
        assertThat(held.registrationAgeSeconds(SERVER, GROUP)).isZero();

        acceptRegistrationsFor(held, Duration.ofHours(1));

        assertThat(held.registrationAgeSeconds(SERVER, GROUP)).isEqualTo(3601);
        assertThat(open().registrationAgeSeconds(SERVER, GROUP)).isBetween(1800L, 3601L);
        assertThat(open().registrationAgeSeconds(new HostPort("other", 8082), GROUP))
                .isZero();
        assertThat(open().registrationAgeSeconds(SERVER, new UUID(2, 2))).isZero();
    }

    @Test
    void wallClockJumpDoesNotIncreaseTheRegistrationAge() {
        GroupNameTenureTracker held = open();
        acceptRegistrationsFor(held, Duration.ofMinutes(10));
        wallClock = wallClock.minus(Duration.ofDays(400));
        acceptRegistrationsFor(held, Duration.ofMinutes(10));
        wallClock = wallClock.plus(Duration.ofHours(20));
        acceptRegistrationsFor(held, Duration.ofMinutes(10));

        assertThat(held.registrationAgeSeconds(SERVER, GROUP)).isEqualTo(1801);
    }

    @Test
    void registrationAgeResetsAfterADayOffline() {
        GroupNameTenureTracker held = open();
        acceptRegistrationsFor(held, Duration.ofHours(2));

        wallClock = wallClock.plus(GroupNameTenureTracker.NAME_CLAIM_EXPIRY);

        assertThat(held.registrationAgeSeconds(SERVER, GROUP)).isZero();
        held.onRegistrationAccepted(SERVER, GROUP);
        assertThat(held.registrationAgeSeconds(SERVER, GROUP)).isEqualTo(1);
    }

    @Test
    void unreadableFileIsTreatedAsMissing() throws Exception {
        Files.writeString(directory.resolve("registrations"), "what is this\n");
        GroupNameTenureTracker held = open();
        assertThat(held.registrationAgeSeconds(SERVER, GROUP)).isZero();

        held.onRegistrationAccepted(SERVER, GROUP);

        assertThat(open().registrationAgeSeconds(SERVER, GROUP)).isEqualTo(1);
    }

    private GroupNameTenureTracker open() {
        return new GroupNameTenureTracker(directory, () -> nowNanos, () -> wallClock);
    }

    private void acceptRegistrationsFor(GroupNameTenureTracker held, Duration time) {
        for (int second = 0; second <= time.toSeconds(); second++) {
            held.onRegistrationAccepted(SERVER, GROUP);
            if (second < time.toSeconds()) {
                nowNanos += Duration.ofSeconds(1).toNanos();
                wallClock = wallClock.plusSeconds(1);
            }
        }
    }
}
