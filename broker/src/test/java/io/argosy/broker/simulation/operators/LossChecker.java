package io.argosy.broker.simulation.operators;

import io.argosy.broker.restore.PromotionLoss;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.broker.simulation.operators.History.Message;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionReport;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Checks {@link Rule#NO_SILENT_LOSS} for one promotion. Create it before the command starts.
 *
 * <p>A restore to a time must have every uploaded message that was sent before that time, whichever timeline holds it.
 * A backup can end within the millisecond itself, so only {@link Procedures}, whose backup continues, checks that one.
 */
final class LossChecker {
    private static final Pattern OFFSETS_PATTERN = Pattern.compile("offsets? (\\d+)(?: to (\\d+))?");

    private final Simulation simulation;
    private final Standby.Settings settings;
    private final ObservedStore store;
    private final PromoteStandbyRequest request;
    private final Optional<Primary.IssuedHandOverMark> handOverMark;
    private final long restoreTimeMillis;

    /** The broker group whose messages the operator expects. The standby may have replayed another one. */
    private final Optional<History> expectedHistory;

    private final long uploadedIndexAtStart;
    private final long startMillis;

    LossChecker(
            Simulation simulation,
            Standby.Settings settings,
            PromoteStandbyRequest request,
            Optional<Primary.IssuedHandOverMark> handOverMark) {
        this.simulation = simulation;
        this.settings = settings;
        this.store = settings.sourceStore();
        this.request = request;
        this.handOverMark = handOverMark;
        this.startMillis = simulation.millis();
        this.restoreTimeMillis =
                settings.targetTime().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
        // If the sites have disagreed about the time, a time does not identify a broker group.
        this.expectedHistory = handOverMark
                .map(Primary.IssuedHandOverMark::issuerHistory)
                .or(() -> settings.targetTime().isPresent() && simulation.hadMajorityClockSkew
                        ? Optional.empty()
                        : store.writerAt(restoreTimeMillis));
        this.uploadedIndexAtStart = expectedHistory.map(store::uploadedIndex).orElse(0L);
    }

    /** Compares the promoted broker group with the acknowledged messages, and starts its history with those it has. */
    void check(PromotionReport printed, Promotion promotion, Primary promoted) {
        History replayed = store.writerOf(promotion.getTimeline());
        promoted.history.takeOverMillis = request.getTakeOver() ? startMillis : 0;
        promoted.history.restoredFrom = Optional.of(replayed);
        History original =
                findTakeOverAtRestoreTime(replayed).or(() -> expectedHistory).orElse(replayed);
        simulation.acknowledgedMessages.stream().filter(promoted::hasMessage).forEach(promoted.history.messages::add);
        for (Message message : original.messages) {
            if (!promoted.history.messages.contains(message)) {
                Optional<Outcome> reason = lossReason(message, original, printed);
                Rule.NO_SILENT_LOSS.require(
                        reason.isPresent(),
                        () -> message + " is missing"
                                + handOverMark
                                        .filter(given -> !given.store().equals(store))
                                        .map(given -> ", because the hand-over went to another store")
                                        .orElse(""));
                reason.ifPresent(simulation::recordOutcome);
            }
        }
        Rule.NO_SILENT_LOSS.require(
                !settings.smallDisk() || isLossReported(printed, PromotionLoss.OLDEST_MESSAGES),
                () -> "the restored log fills a disk, so retention deletes messages");
    }

    /**
     * A broker group is the primary from its take-over on, which is shortly before the store has its timeline. Later
     * timelines inherit its entries of that period.
     */
    private Optional<History> findTakeOverAtRestoreTime(History candidate) {
        if (candidate.takeOverMillis > restoreTimeMillis) {
            return candidate.restoredFrom.flatMap(this::findTakeOverAtRestoreTime);
        }
        return handOverMark.isEmpty()
                        && candidate.takeOverMillis > 0
                        && store.startedWritingAfter(candidate, restoreTimeMillis)
                ? Optional.of(candidate)
                : Optional.empty();
    }

    private Optional<Outcome> lossReason(Message message, History original, PromotionReport printed) {
        History announced = store.writerOf(printed.getTimeline());
        boolean inAnnounced = announced.messages.contains(message);
        if (message.index() <= original.trimIndex || (inAnnounced && message.index() <= announced.trimIndex)) {
            return Optional.of(Outcome.LOST_BY_RETENTION);
        }
        if (inAnnounced && message.index() <= printed.getEndIndex()) {
            return reportListsOffset(printed, message.offset())
                    ? Optional.of(Outcome.LOST_IN_SALVAGE)
                    : Optional.empty();
        }
        if (handOverMark.isPresent()) {
            return Optional.empty();
        }
        if (isLossReported(printed, PromotionLoss.NEWER_ENTRIES)) {
            return Optional.of(Outcome.LOST_AS_ACCEPTED);
        }

        if (message.millis() >= restoreTimeMillis) {
            return Optional.of(Outcome.LOST_AFTER_RESTORE_TIME);
        }
        // A copy does not stop the uploads, so it may lack those that arrive while the command runs.
        long uploadedIndex = Math.min(
                store.uploadedIndex(original),
                request.getTakeOver() || expectedHistory.isEmpty() ? Long.MAX_VALUE : uploadedIndexAtStart);
        return message.index() > uploadedIndex ? Optional.of(Outcome.LOST_WITHOUT_UPLOAD) : Optional.empty();
    }

    private static boolean reportListsOffset(PromotionReport printed, long offset) {
        return OFFSETS_PATTERN
                .matcher(PromotionReports.operatorNotices(printed).toString())
                .results()
                .anyMatch(range -> Long.parseLong(range.group(1)) <= offset
                        && offset <= Long.parseLong(range.group(range.group(2) == null ? 1 : 2)));
    }

    private static boolean isLossReported(PromotionReport printed, PromotionLoss loss) {
        return PromotionReports.operatorNotices(printed).stream().anyMatch(line -> line.contains(loss.label()));
    }
}
