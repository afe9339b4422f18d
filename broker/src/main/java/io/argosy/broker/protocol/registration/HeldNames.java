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
 * For how long each name server has accepted this replica's group under its name. Name servers keep nothing on disk, so
 * that after a start they ask: of two groups of one name, the one that had it for longer keeps it (docs/adr/0009).
 *
 * <p>One line for each name server in the file {@code registrations} of the data folder: address, group UUID, seconds,
 * and when it was last accepted. A replica that loses the file counts as new; the others of its group still know.
 * Confined to the registrar's thread.
 */
public final class HeldNames {

    /** A group that was away for longer has given its names up. */
    static final Duration FORGOTTEN_AFTER = Duration.ofDays(1);

    /** Name servers answer each second; a longer pause was none of their time. */
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long SAVE_SECONDS = TimeUnit.HOURS.toSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(HeldNames.class);

    private final Path file;
    private final LongSupplier nanoClock;
    private final InstantSource clock;
    private final Map<String, Held> byAddress = new TreeMap<>();
    private boolean saveFailed;

    private static final class Held {
        final UUID group;
        long nanos;
        long savedSeconds;
        long acceptedNanos;
        long acceptedEpochSecond;

        Held(UUID group, long nanos, long acceptedNanos) {
            this.group = group;
            this.nanos = nanos;
            this.acceptedNanos = acceptedNanos;
        }

        long seconds() {
            return TimeUnit.NANOSECONDS.toSeconds(nanos);
        }
    }

    /**
     * Reads what is there.
     *
     * @param nanoClock measures how long a name was held
     * @param clock tells only whether the last time was within a day
     */
    public HeldNames(Path dataFolder, LongSupplier nanoClock, InstantSource clock) {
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
        Held held = new Held(
                UUID.fromString(words[1]), TimeUnit.SECONDS.toNanos(Long.parseLong(words[2])), nanoClock.getAsLong());
        held.savedSeconds = held.seconds();
        held.acceptedEpochSecond = Long.parseLong(words[3]);
        byAddress.put(words[0], held);
    }

    /** For how long that name server has accepted the group; 0 if it never did, or not for a day. */
    long seconds(HostPort nameServer, UUID group) {
        Held held = byAddress.get(nameServer.toString());
        if (held == null || !held.group.equals(group)) {
            return 0;
        }
        long agoSeconds = clock.instant().getEpochSecond() - held.acceptedEpochSecond;
        return agoSeconds < FORGOTTEN_AFTER.toSeconds() ? held.seconds() : 0;
    }

    /** The name server has just accepted the group, again or for the first time. */
    void accepted(HostPort nameServer, UUID group) {
        long nowNanos = nanoClock.getAsLong();
        boolean goesOn = seconds(nameServer, group) > 0;
        Held held = byAddress.get(nameServer.toString());
        if (held == null || !goesOn) {
            // A second, because nothing would mean never.
            held = new Held(group, TimeUnit.SECONDS.toNanos(1), nowNanos);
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
     * Without a force: after a loss of power the other replicas of the group still know, or the file is an older one.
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
