package io.argosy.cli.messages;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.messages.InputLineReader.Line;
import io.argosy.cli.output.ProgressLine;
import io.argosy.cli.output.ResultPrinter;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendReceipt;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends many messages asynchronously, and tracks how many were acknowledged and at which line an interrupted import can
 * resume. One thread sends; another thread may call {@link #stop}.
 */
final class BulkMessageSender {

    /** The number of failed messages after which sending stops. */
    private static final int FAILURES_MAX = 1000;

    /** The maximum number of line ranges, such as 3-7, that the text report lists as failed. */
    private static final int LINE_RANGES_SHOWN = 20;

    /** How long {@link #stop} waits for the responses to in-flight sends. */
    private static final long STOP_TIMEOUT_SECONDS = 5;

    interface BodySource {
        /** Returns the next line, or empty at the end of the input. */
        Optional<Line> next() throws IOException;
    }

    private record FailedSend(long ordinal, long line, Throwable cause) {}

    private final LongAdder acknowledgedCount = new LongAdder();
    private final LongAdder failedCount = new LongAdder();
    private final LongAdder duplicateCount = new LongAdder();
    private final LongAccumulator firstDuplicateLine = new LongAccumulator(Math::min, Long.MAX_VALUE);
    private final AtomicReference<@Nullable FailedSend> firstFailure = new AtomicReference<>();
    /** Stays small, because sending stops after {@link #FAILURES_MAX} failures. */
    private final NavigableSet<Long> failedLines = new ConcurrentSkipListSet<>();

    private final boolean hasLineNumbers;

    private volatile long sentCount;
    /** The number of the last input line that was processed. */
    private volatile long lastProcessedLineNumber;

    private volatile boolean stopped;
    /** Why sending stopped before the end of the input, or empty if it did not. */
    private String stopReason = "";

    /** @param hasLineNumbers whether the messages come from a file, so that reports include line numbers */
    BulkMessageSender(boolean hasLineNumbers, long linesSkipped) {
        this.hasLineNumbers = hasLineNumbers;
        this.lastProcessedLineNumber = linesSkipped;
    }

    /**
     * Sends all lines, and returns once every send has been acknowledged or has failed.
     *
     * @param pace the rate limiter, called before each send with the number of messages sent so far
     */
    void send(
            Producer producer,
            BodySource bodies,
            Function<byte[], Message> messages,
            LongConsumer pace,
            ProgressLine progress) {
        try {
            Optional<Line> next = bodies.next();
            while (next.isPresent() && !stopped && stopReason.isEmpty()) {
                Line line = next.get();
                pace.accept(sentCount);
                long ordinal = sentCount + 1;
                sentCount = ordinal;
                lastProcessedLineNumber = line.lastLineNumber();
                CompletableFuture<SendReceipt> outcome = send(producer, messages, line);
                var _ = outcome.whenComplete((receipt, failure) -> {
                    if (failure == null) {
                        if (receipt.isDuplicate()) {
                            firstDuplicateLine.accumulate(line.number());
                            duplicateCount.increment();
                        }
                        acknowledgedCount.increment();
                        progress.add(1);
                    } else {
                        recordFailure(new FailedSend(ordinal, line.number(), cause(failure)));
                    }
                });
                if (outcome.isCompletedExceptionally() && isOutage(outcome)) {
                    stopReason = "the cluster is not accepting messages";
                } else if (failedCount.sum() >= FAILURES_MAX) {
                    stopReason = "too many messages failed";
                }
                next = bodies.next();
            }
        } catch (IOException e) {
            stopReason = String.valueOf(e.getMessage());
        }
        producer.flush();
    }

    private static CompletableFuture<SendReceipt> send(
            Producer producer, Function<byte[], Message> messages, Line line) {
        Message message;
        try {
            message = buildMessage(messages, line);
        } catch (CommandFailure e) {
            return CompletableFuture.failedFuture(e); // An invalid line fails only its own message.
        }
        return producer.sendAsync(message);
    }

    /**
     * Converts a line into a message.
     *
     * @throws CommandFailure if the line is too long or invalid
     */
    static Message buildMessage(Function<byte[], Message> messages, Line line) {
        if (line.isTooLong()) {
            throw CommandFailure.usage("the line has " + TextFormatting.formatNumber(line.sizeBytes())
                    + " bytes, but the maximum message size is " + TextFormatting.formatNumber(line.bytes().length));
        }
        return messages.apply(line.bytes());
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    private void recordFailure(FailedSend failure) {
        failedCount.increment();
        failedLines.add(failure.line());
        firstFailure.accumulateAndGet(
                failure, (first, other) -> first == null || other.ordinal() < first.ordinal() ? other : first);
    }

    /** Returns whether the send failed because the cluster is unavailable, so that further sends would time out too. */
    private static boolean isOutage(CompletableFuture<SendReceipt> failed) {
        return failed.handle((receipt, failure) -> cause(failure) instanceof ArgosyException known && known.retryable())
                .getNow(false);
    }

    long acknowledgedCount() {
        return acknowledgedCount.sum();
    }

    /** Returns the error of the first failed message, if it came from the broker or the client library. */
    Optional<ArgosyException> firstFailure() {
        FailedSend first = firstFailure.get();
        return first != null && first.cause() instanceof ArgosyException known ? Optional.of(known) : Optional.empty();
    }

    int exitCode() {
        if (failedCount.sum() == 0 && stopReason.isEmpty()) {
            return CliExitCodes.OK;
        }
        return acknowledgedCount() == 0 ? CliExitCodes.FAILED : CliExitCodes.PARTIAL;
    }

    /** Empty if no message was dropped as a duplicate. */
    Optional<String> describeDuplicates() {
        return duplicateCount.sum() == 0
                ? Optional.empty()
                : Optional.of(
                        TextFormatting.formatCountWithWasOrWere(duplicateCount.sum(), "duplicate")
                                + " acknowledged but not stored, the first at line "
                                + TextFormatting.formatNumber(firstDuplicateLine.get())
                                + ". This is expected after a rerun or a retry. If different messages share an ID, give each its own ID");
    }

    /** Describes the unsent messages and how to resend them. Empty if all messages were sent. */
    Optional<String> describeUnsentMessages() {
        FailedSend first = firstFailure.get();
        if (first == null && stopReason.isEmpty()) {
            return Optional.empty();
        }
        StringBuilder text = new StringBuilder();
        if (first != null) {
            text.append(TextFormatting.formatNumber(failedCount.sum()) + " of "
                    + TextFormatting.formatCount(sentCount, "message")
                    + " failed, the first"
                    + (hasLineNumbers ? " at line " + TextFormatting.formatNumber(first.line()) : "") + ": "
                    + first.cause().getMessage());
        }
        if (stopReason.isEmpty()) {
            text.append(
                    hasLineNumbers && acknowledgedCount() > 0
                            ? ". All other lines were sent; resend only those that failed: " + failedLineRanges()
                            : "");
        } else {
            text.append(text.isEmpty() ? "" : ". ").append("Stopped: " + stopReason + ". " + resumeHint());
        }
        return Optional.of(text.toString());
    }

    private String failedLineRanges() {
        List<String> lines = toLineRanges(failedLines);
        return lines.size() <= LINE_RANGES_SHOWN
                ? String.join(", ", lines)
                : String.join(", ", lines.subList(0, LINE_RANGES_SHOWN)) + " and others, which -o json lists";
    }

    /** Merges consecutive line numbers into ranges, such as {@code 3-7}. */
    static List<String> toLineRanges(NavigableSet<Long> lines) {
        List<String> ranges = new ArrayList<>();
        for (Iterator<Long> next = lines.iterator(); next.hasNext(); ) {
            long first = next.next();
            long last = first;
            while (lines.contains(last + 1)) {
                last = next.next();
            }
            ranges.add(first == last ? Long.toString(first) : first + "-" + last);
        }
        return ranges;
    }

    /** Returns whether {@link #stop} was called. Its caller then reports the progress; the sending thread must not. */
    boolean isStopped() {
        return stopped;
    }

    /** Stops the sending from another thread, and returns a progress report. */
    String stop(Producer producer) {
        stopped = true;
        try {
            CompletableFuture.runAsync(producer::flush).get(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // The report lists the unfinished sends as having an unknown outcome.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return "Stopped. " + describeDuplicates().map(text -> text + ". ").orElse("") + resumeHint();
    }

    private String resumeHint() {
        long unknown = sentCount - acknowledgedCount() - failedCount.sum();
        String done = TextFormatting.formatCountWithWasOrWere(acknowledgedCount(), "message") + " sent and acknowledged"
                + (unknown > 0 ? ", the outcome of " + TextFormatting.formatNumber(unknown) + " is unknown" : "") + ".";
        if (!hasLineNumbers || unknown > 0) {
            return done;
        }
        FailedSend first = firstFailure.get();
        if (first == null) {
            return done + " To resume: --skip-lines " + lastProcessedLineNumber;
        }
        long again = acknowledgedCount() - (first.ordinal() - 1);
        return done + " To resume: --skip-lines " + (first.line() - 1)
                + (again > 0 ? ", which sends " + TextFormatting.formatNumber(again) + " of them again" : "");
    }

    void printReport(ResultPrinter output, String topic, ProgressLine progress) {
        ObjectNode body = JsonDocuments.newObject()
                .put("topic", topic)
                .put("sent", sentCount)
                .put("acknowledged", acknowledgedCount())
                .put("failed", failedCount.sum())
                .put("duplicates", duplicateCount.sum())
                .put("millis", progress.elapsed().toMillis())
                .put("perSecond", Math.round(progress.ratePerSecond()));
        if (hasLineNumbers) {
            body.put("lines", lastProcessedLineNumber);
            FailedSend first = firstFailure.get();
            if (first != null) {
                body.put("firstFailedLine", first.line());
                toLineRanges(failedLines).forEach(body.putArray("failedLines")::add);
            }
        }
        output.printDocument(
                "ProduceReport",
                body,
                () -> TextFormatting.format(
                        "sent %,d, acknowledged %,d, failed %,d in %.1f s (%,.0f/s)%s%n",
                        sentCount,
                        acknowledgedCount(),
                        failedCount.sum(),
                        progress.elapsed().toMillis() / 1000.0,
                        progress.ratePerSecond(),
                        duplicateCount.sum() == 0
                                ? ""
                                : TextFormatting.format(", duplicates %,d", duplicateCount.sum())));
    }
}
