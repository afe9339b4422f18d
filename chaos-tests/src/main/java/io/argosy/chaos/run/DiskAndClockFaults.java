package io.argosy.chaos.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.faulty.FaultControlFile;
import io.argosy.chaos.faulty.FaultControlFile.FaultKind;
import io.argosy.chaos.run.ChaosFault.Kind;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Faults of a broker's disk or clock. */
final class DiskAndClockFaults {

    private static final long SLOW_FSYNC_MILLIS = 50;
    private static final long HOUR_MILLIS = 3_600_000;

    /** Must exceed the 30 s for which replicas ignore a clock jump. */
    private static final long SKEW_DURATION_MILLIS = 35_000;

    /** After a segment's header, within its first entries. */
    private static final long BIT_FLIP_POSITION = 20_000;

    static final ChaosFault HANG_DISK = new ChaosFault("no fsync returns on the leader", Kind.DISK, context -> {
        int leader = context.leader();
        inject(context, leader, FaultKind.HANG, 0, () -> context.requireLeaderChange(leader));
    });

    static final ChaosFault SLOW_DISK = new ChaosFault(
            "each fsync on the leader takes 50 ms longer",
            Kind.DISK,
            context -> inject(context, context.leader(), FaultKind.SLOW, SLOW_FSYNC_MILLIS, () -> {}));

    static final ChaosFault BROKEN_DISK = new ChaosFault(
            "fsync fails on the leader", Kind.DISK, context -> breakDisk(context, context.leader(), FaultKind.ERROR));

    static final ChaosFault BROKEN_DISK_OF_FOLLOWER = new ChaosFault(
            "fsync fails on a follower", Kind.DISK, context -> breakDisk(context, context.follower(), FaultKind.ERROR));

    static final ChaosFault READ_ONLY_DISK = new ChaosFault(
            "the leader's disk turns read-only",
            Kind.DISK,
            context -> breakDisk(context, context.leader(), FaultKind.READ_ONLY));

    /** Fills the leader's disk. The leader must transfer leadership to a replica with free space and keep running. */
    static final ChaosFault FULL_DISK = new ChaosFault("the leader's disk is full", Kind.DISK, context -> {
        int leader = context.leader();
        Runnable awaitElection = () -> PollingWaiter.await(
                "another replica is the leader", () -> !context.cluster().isLeader(leader));
        inject(context, leader, FaultKind.FULL, 0, awaitElection);
        context.awaitReady(leader);
    });

    static final ChaosFault CLOCK_AHEAD = new ChaosFault(
            "the leader's clock is an hour ahead", Kind.CLOCK, context -> shiftClock(context, HOUR_MILLIS));

    /** Sets a follower's clock a day ahead and kills the leader. Either follower may become the new leader. */
    static final ChaosFault FOLLOWER_CLOCK_SKEW =
            new ChaosFault("a follower's clock is a day ahead, and the leader dies", Kind.CLOCK, context -> {
                int leader = context.leader();
                int follower = context.followers(leader).get(0);
                inject(context, follower, FaultKind.CLOCK, 24 * HOUR_MILLIS, () -> {
                    context.cluster().kill(leader);
                    PollingWaiter.pause(SKEW_DURATION_MILLIS);
                    context.cluster().restart(leader);
                });
            });

    static final ChaosFault CLOCK_BEHIND = new ChaosFault(
            "the leader's clock is an hour behind", Kind.CLOCK, context -> shiftClock(context, -HOUR_MILLIS));

    static final ChaosFault FLIPPED_BITS =
            new ChaosFault("bits flip in the log of a running follower", Kind.DAMAGE, context -> {
                int follower = context.follower();
                List<Path> sealed = sealedSegments(context, follower);
                flipByte(sealed.get(0));
                flipByte(sealed.get(sealed.size() - 1));
                JsonNode found = scrub(context, follower);
                if (found.get("damaged").asLong() == 0) {
                    throw new IneffectiveFaultException("the scrub found no damage");
                }
                if (found.get("repaired").asLong() != found.get("damaged").asLong()) {
                    throw new IllegalStateException("damage is not repaired: " + found);
                }
            });

    static final ChaosFault FLIPPED_BITS_AT_REST =
            new ChaosFault("bits flip in the log of a killed leader", Kind.DAMAGE, context -> {
                int leader = context.leader();
                context.cluster().kill(leader);
                flipByte(sealedSegments(context, leader).get(0));
                context.cluster().restart(leader);
            });

    private DiskAndClockFaults() {}

    private static void inject(
            FaultInjectionContext context, int replica, FaultKind kind, long millis, Runnable meanwhile) {
        FaultControlFile faults = context.faultControl(replica);
        faults.activate(kind, millis);
        boolean felt;
        try {
            context.sleepForFaultDuration();
            meanwhile.run();
        } finally {
            felt = faults.deactivate();
        }
        if (!felt) {
            throw new IneffectiveFaultException("replica " + replica + " did not touch its disk or clock");
        }
    }

    /** Injects a disk failure, waits for the replica to stop itself, and restarts it. */
    private static void breakDisk(FaultInjectionContext context, int replica, FaultKind kind) {
        FaultControlFile faults = context.faultControl(replica);
        faults.activate(kind);
        try {
            PollingWaiter.await(
                    "replica " + replica + " stops",
                    () -> !context.cluster().isAlive(replica)
                            && context.cluster()
                                    .scriptResult("status")
                                    .output()
                                    .contains("broker-" + replica + ": down"));
        } finally {
            faults.deactivate();
        }
        context.cluster().restart(replica);
    }

    private static void shiftClock(FaultInjectionContext context, long millis) {
        inject(context, context.leader(), FaultKind.CLOCK, millis, () -> PollingWaiter.pause(SKEW_DURATION_MILLIS));
    }

    private static List<Path> sealedSegments(FaultInjectionContext context, int replica) {
        PollingWaiter.await(
                "the log of replica " + replica + " has a second file",
                () -> logSegmentFiles(context, replica).size() > 1);
        List<Path> log = logSegmentFiles(context, replica);
        return log.subList(0, log.size() - 1);
    }

    private static List<Path> logSegmentFiles(FaultInjectionContext context, int replica) {
        try (Stream<Path> files = Files.list(context.cluster().replicaDirectory(replica))) {
            return files.filter(file -> file.getFileName().toString().matches("\\d{20}\\.log"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void flipByte(Path file) {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(BIT_FLIP_POSITION);
            int before = bytes.read();
            bytes.seek(BIT_FLIP_POSITION);
            bytes.write(before ^ 0x10);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static JsonNode scrub(FaultInjectionContext context, int replica) {
        String printed = context.cluster()
                .cliResult("raft", "scrub", "--replica", Integer.toString(replica), "--rate", "1000", "-o", "json")
                .output();
        try {
            // Skip the progress text that precedes the JSON.
            return new ObjectMapper()
                    .readTree(printed.substring(printed.indexOf('{')))
                    .get("replicas")
                    .get(0);
        } catch (IOException e) {
            throw new IllegalStateException(printed, e);
        }
    }
}
