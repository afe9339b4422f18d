package io.argosy.broker.protocol.registration;

import io.argosy.server.config.HostPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks how long this broker group has been registered under its name with each name server. If two broker groups
 * claim one name, the one that has held it longer keeps it (docs/adr/0009). Name servers store nothing on disk, so
 * after a restart they learn this duration from the brokers.
 *
 * <p>The file {@code registrations} in the data directory has one line per name server: address, broker group UUID,
 * seconds held, and time of the last accepted registration. A replica that loses the file counts as new, but the other
 * replicas still have theirs. Confined to the registrar thread.
 */
public final class GroupNameTenureTracker {

    /** A broker group loses its claim to its name at a name server if it has not registered there for this long. */
    static final Duration NAME_CLAIM_EXPIRY = Duration.ofDays(1);

    /** A gap this long between registrations, normally a second apart, does not count toward the name's tenure. */
    private static final long OUTAGE_THRESHOLD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long SAVE_INTERVAL_SECONDS = TimeUnit.HOURS.toSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(GroupNameTenureTracker.class);

    private final Path file;
    private final LongSupplier nanoClock;
    private final InstantSource clock;
    private final Map<String, RegistrationAge> registrationAgesByNameServer = new TreeMap<>();
    private boolean saveFailed;

    private static final class RegistrationAge {
        final UUID group;
        long nanos;
        long persistedSeconds;
        long lastAcceptedNanos;
        long acceptedEpochSecond;

        RegistrationAge(UUID group, long nanos, long lastAcceptedNanos) {
            this.group = group;
            this.nanos = nanos;
            this.lastAcceptedNanos = lastAcceptedNanos;
        }

        long seconds() {
            return TimeUnit.NANOSECONDS.toSeconds(nanos);
        }
    }

    /**
     * Creates the tracker, and loads its saved state from the data directory if there is any.
     *
     * @param nanoClock measures how long the broker group has held its name
     * @param clock used only to check whether the last accepted registration was within a day
     */
    public GroupNameTenureTracker(Path dataDir, LongSupplier nanoClock, InstantSource clock) {
        this.file = dataDir.resolve("registrations");
        this.nanoClock = nanoClock;
        this.clock = clock;
        try {
            for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
                parseLine(line);
            }
        } catch (NoSuchFileException e) {
            log.debug("no name was held yet file={}", file);
        } catch (IOException | IllegalArgumentException e) {
            log.warn("ignored, and written again with the next registration file={} reason={}", file, e.toString());
        }
    }

    private void parseLine(String line) {
        String[] words = line.split(" ", -1);
        if (words.length != 4) {
            throw new IllegalArgumentException("expected four fields: " + line);
        }
        RegistrationAge held = new RegistrationAge(
                UUID.fromString(words[1]), TimeUnit.SECONDS.toNanos(Long.parseLong(words[2])), nanoClock.getAsLong());
        held.persistedSeconds = held.seconds();
        held.acceptedEpochSecond = Long.parseLong(words[3]);
        registrationAgesByNameServer.put(words[0], held);
    }

    /** Returns 0 if the broker group was not registered with the name server within the last day. */
    long registrationAgeSeconds(HostPort nameServer, UUID group) {
        RegistrationAge held = registrationAgesByNameServer.get(nameServer.toString());
        if (held == null || !held.group.equals(group)) {
            return 0;
        }
        long agoSeconds = clock.instant().getEpochSecond() - held.acceptedEpochSecond;
        return agoSeconds < NAME_CLAIM_EXPIRY.toSeconds() ? held.seconds() : 0;
    }

    /** Records that the name server has just accepted the broker group's registration. */
    void onRegistrationAccepted(HostPort nameServer, UUID group) {
        long nowNanos = nanoClock.getAsLong();
        boolean continues = registrationAgeSeconds(nameServer, group) > 0;
        RegistrationAge held = registrationAgesByNameServer.get(nameServer.toString());
        if (held == null || !continues) {
            // Count the name as held for one second already, because 0 means that the broker group was never
            // registered.
            held = new RegistrationAge(group, TimeUnit.SECONDS.toNanos(1), nowNanos);
            registrationAgesByNameServer.put(nameServer.toString(), held);
        }
        long passedNanos = nowNanos - held.lastAcceptedNanos;
        held.nanos += passedNanos < OUTAGE_THRESHOLD_NANOS ? passedNanos : 0;
        held.lastAcceptedNanos = nowNanos;
        held.acceptedEpochSecond = clock.instant().getEpochSecond();
        if (held.seconds() >= Math.min(2 * held.persistedSeconds, held.persistedSeconds + SAVE_INTERVAL_SECONDS)) {
            save();
        }
    }

    /**
     * Saves how long the broker group has held its name at each name server, without fsync. A write that is lost in a
     * power failure is harmless: the previous file, or the values that the other replicas report, are good enough.
     */
    private void save() {
        List<String> lines = new ArrayList<>();
        registrationAgesByNameServer.forEach((address, held) -> {
            held.persistedSeconds = held.seconds();
            lines.add(address + " " + held.group + " " + held.persistedSeconds + " " + held.acceptedEpochSecond);
        });
        Path next = file.resolveSibling("registrations.next");
        try {
            Files.write(next, lines, StandardCharsets.UTF_8);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            saveFailed = false;
        } catch (IOException e) {
            if (!saveFailed) {
                saveFailed = true;
                log.warn(
                        "cannot save the registration times of this broker group file={} reason={}",
                        file,
                        e.toString());
            }
        }
    }
}
