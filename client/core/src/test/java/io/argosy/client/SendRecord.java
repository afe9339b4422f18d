package io.argosy.client;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A sent message and the outcomes that its listener received. */
final class SendRecord implements SendListener {
    /** The number of the queue or message group. */
    final int orderingKey;

    final String body;
    final long sentAtNanos;
    private final Consumer<SendRecord> onOutcome;
    int outcomeCount;

    @Nullable
    SendReceipt receipt;

    @Nullable
    ArgosyException failure;

    SendRecord(int orderingKey, String body, long sentAtNanos, Consumer<SendRecord> onOutcome) {
        this.orderingKey = orderingKey;
        this.body = body;
        this.sentAtNanos = sentAtNanos;
        this.onOutcome = onOutcome;
    }

    @Override
    public void stored(SendReceipt given) {
        receipt = given;
        outcomeCount++;
        onOutcome.accept(this);
    }

    @Override
    public void failed(ArgosyException reason) {
        failure = reason;
        outcomeCount++;
        onOutcome.accept(this);
    }

    @Override
    public String toString() {
        return "message " + body + " sent at " + sentAtNanos / 1_000_000 + " ms: " + outcomeCount + " outcomes, "
                + receipt + ", " + failure;
    }
}
