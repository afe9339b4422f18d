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
 * Tracks how long each name server has accepted this broker group under its name. Name servers store nothing on disk,
 * so after a restart they rely on this value: if two groups claim one name, the group that has held it longer keeps it
 * (docs/adr/0009).
 *
 * <p>The file {@code registrations} in the data directory has one line per name server: address, group UUID, seconds
 * held, and time of the last acceptance. A replica that loses the file counts as new, but the other replicas of its
 * group still have theirs. Confined to the registrar thread.
 */
public final class GroupNameTenureTracker {

    /** A group that is not registered for this long loses its claim to its name. */
    static final Duration FORGOTTEN_AFTER = Duration.ofDays(1);

    /** Name servers respond every second, so a gap of this length does not count as time held. */
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long SAVE_SECONDS = TimeUnit.HOURS.toSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(GroupNameTenureTracker.class);

    private final Path file;
    private final LongSupplier nanoClock;
    private final InstantSource clock;
    private final Map<String, RegistrationAge> byAddress = new TreeMap<>();
    private boolean saveFailed;

    private static final class RegistrationAge {
        final UUID group;
        long nanos;
        long savedSeconds;
        long acceptedNanos;
        long acceptedEpochSecond;

        RegistrationAge(UUID group, long nanos, long acceptedNanos) {
            this.group = group;
            this.nanos = nanos;
            this.acceptedNanos = acceptedNanos;
        }

        long seconds() {
            return TimeUnit.NANOSECONDS.toSeconds(nanos);
        }
    }

    /**
     * Loads the file if it exists.
     *
     * @param nanoClock measures how long a name was held
     * @param clock used only to check whether the last acceptance was within a day
     */
    public GroupNameTenureTracker(Path dataFolder, LongSupplier nanoClock, InstantSource clock) {
        this.file = dataFolder.resolve("registrations");
        this.nanoClock = nanoClock;
        this.clock = clock;
        try {
            for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
                read(line);
            }
        } catch (NoSuchFileException e) {
            log.debug("no name was held yet file={}", file);
        } catch (IOException | IllegalArgumentException e) {
            log.warn("ignored, and written again with the next registration file={} reason={}", file, e.toString());
        }
    }

    private void read(String line) {
        String[] words = line.split(" ", -1);
        if (words.length != 4) {
            throw new IllegalArgumentException("not four words: " + line);
        }
        RegistrationAge held = new RegistrationAge(
                UUID.fromString(words[1]), TimeUnit.SECONDS.toNanos(Long.parseLong(words[2])), nanoClock.getAsLong());
        held.savedSeconds = held.seconds();
        held.acceptedEpochSecond = Long.parseLong(words[3]);
        byAddress.put(words[0], held);
    }

    /** Returns how long the name server has accepted the group, or 0 if it has not done so within the last day. */
    long seconds(HostPort nameServer, UUID group) {
        RegistrationAge held = byAddress.get(nameServer.toString());
        if (held == null || !held.group.equals(group)) {
            return 0;
        }
        long agoSeconds = clock.instant().getEpochSecond() - held.acceptedEpochSecond;
        return agoSeconds < FORGOTTEN_AFTER.toSeconds() ? held.seconds() : 0;
    }

    /** Records that the name server has just accepted the group. */
    void accepted(HostPort nameServer, UUID group) {
        long nowNanos = nanoClock.getAsLong();
        boolean goesOn = seconds(nameServer, group) > 0;
        RegistrationAge held = byAddress.get(nameServer.toString());
        if (held == null || !goesOn) {
            // Start at one second, because 0 means never accepted.
            held = new RegistrationAge(group, TimeUnit.SECONDS.toNanos(1), nowNanos);
            byAddress.put(nameServer.toString(), held);
        }
        long passedNanos = nowNanos - held.acceptedNanos;
        held.nanos += passedNanos < PAUSE_NANOS ? passedNanos : 0;
        held.acceptedNanos = nowNanos;
        held.acceptedEpochSecond = clock.instant().getEpochSecond();
        if (held.seconds() >= Math.min(2 * held.savedSeconds, held.savedSeconds + SAVE_SECONDS)) {
            save();
        }
    }

    /**
     * Writes the file without fsync. After a power failure, an older file or the values of the other replicas suffice.
     */
    private void save() {
        List<String> lines = new ArrayList<>();
        byAddress.forEach((address, held) -> {
            held.savedSeconds = held.seconds();
            lines.add(address + " " + held.group + " " + held.savedSeconds + " " + held.acceptedEpochSecond);
        });
        Path next = file.resolveSibling("registrations.next");
        try {
            Files.write(next, lines, StandardCharsets.UTF_8);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            saveFailed = false;
        } catch (IOException e) {
            if (!saveFailed) {
                saveFailed = true;
                log.warn("cannot save for how long name servers know this group file={} reason={}", file, e.toString());
            }
        }
    }
}
