package io.argosy.cli.backup;

import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveException;
import io.argosy.archive.Timeline;
import io.argosy.broker.restore.ReplayCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The result of {@code argosy backup verify --replay} for one broker group. That command replays the backed-up log from
 * one state checkpoint to a newer checkpoint, and compares the resulting state with the newer checkpoint.
 *
 * @param failed whether the replay stopped early or the two states differ
 */
record ReplayVerification(boolean failed, String resultText) {

    private static final int DIFFERENCES_SHOWN_MAX = 5;

    /**
     * Verifies a backup by replaying its current log history (timeline) in a temporary directory.
     *
     * @param progress receives a message each time another 10 % has been replayed
     */
    static ReplayVerification of(Archive archive, Consumer<String> progress) throws IOException {
        Path scratch = Files.createTempDirectory("argosy-replay");
        try {
            Optional<Timeline> timeline = archive.currentTimeline();
            AtomicLong tenths = new AtomicLong();
            Optional<ReplayCheck> check = timeline.isEmpty()
                    ? Optional.empty()
                    : ReplayCheck.run(timeline.get(), scratch, percent -> {
                        if (percent < 100 && tenths.getAndSet(percent / 10) < percent / 10) {
                            progress.accept("replayed " + percent + " %");
                        }
                    });
            return check.map(ReplayVerification::of)
                    .orElse(new ReplayVerification(false, "not replayed: the backup has no two checkpoints yet"));
        } catch (ArchiveException | IllegalStateException e) {
            return new ReplayVerification(true, "THE REPLAY FAILED: " + e.getMessage());
        } finally {
            try (Stream<Path> files = Files.walk(scratch)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private static ReplayVerification of(ReplayCheck check) {
        String range =
                check.from().position().time() + " to " + check.to().position().time();
        List<String> differences = check.differences();
        if (differences.isEmpty()) {
            return new ReplayVerification(false, "the replay from " + range + " matches the checkpoint");
        }
        List<String> shown = differences.subList(0, Math.min(differences.size(), DIFFERENCES_SHOWN_MAX));
        return new ReplayVerification(
                true,
                ControlCharEscaper.escape("THE REPLAY from " + range + " DIFFERS from the checkpoint in "
                        + String.join("; ", shown) + (shown.size() < differences.size() ? "; and more" : "")));
    }
}
