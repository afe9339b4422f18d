package io.argosy.broker.leader.consume;

import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.server.listener.ByteBudget;
import java.util.Optional;

/**
 * Memory for the messages of one answer: taken before they are loaded, and given back when the answer is on its way,
 * where it counts until its client has read it. How long a message is shows only when it is loaded, so that at first
 * little is taken. Used by one thread at a time.
 */
final class AnswerMemory {

    /** What an answer without memory says. */
    static final String NONE =
            "the memory for responses is exhausted by responses that clients have not read; try again";

    /** Taken at first, of what is free: many load at the same moment. */
    private static final int FREE_PARTS = 16;

    private final ByteBudget budget;
    private final int bytesMax;
    private long neededBytes;
    private long takenBytes;
    private Optional<EventLoop.Timer> timeout = Optional.empty();

    /** @param bytesMax soft bound of an answer */
    AnswerMemory(ByteBudget budget, int bytesMax) {
        this.budget = budget;
        this.bytesMax = bytesMax;
    }

    /** @return false if there is none now: {@link #await} it */
    boolean take() {
        if (takenBytes > 0) {
            return true;
        }
        long bytes = neededBytes > 0 ? neededBytes : budget.share(bytesMax, FREE_PARTS);
        if (!budget.take(bytes)) {
            // Perhaps the messages are small.
            bytes = Math.min(bytes, ByteBudget.SMALL_BYTES_MAX);
            if (neededBytes > 0 || !budget.take(bytes)) {
                neededBytes = Math.max(neededBytes, bytes);
                return false;
            }
        }
        takenBytes = bytes;
        return true;
    }

    /** How much to load; the message that crosses it is the last. */
    long loadBytesMax() {
        return takenBytes;
    }

    /**
     * @return false if so much finds no room: then what was loaded must go, and {@link #await} knows how much is needed
     */
    boolean holds(long loadedBytes) {
        long more = loadedBytes - takenBytes;
        if (more <= 0) {
            return true;
        }
        if (!budget.take(more)) {
            neededBytes = loadedBytes;
            return false;
        }
        takenBytes = loadedBytes;
        return true;
    }

    void giveBack() {
        if (takenBytes > 0) {
            long bytes = takenBytes;
            takenBytes = 0;
            budget.giveBack(bytes);
        }
    }

    /**
     * Waits, and takes the memory that the answer needs; on the loop, as are both actions.
     *
     * @param over runs instead if it does not come in time, or the client is gone
     */
    void await(EventLoop loop, long untilNanos, PendingRequest completion, Runnable taken, Runnable over) {
        long bytes = neededBytes;
        ByteBudget.Waiting waiting = budget.await(
                        bytes,
                        () -> loop.execute(() -> {
                            timeout.ifPresent(EventLoop.Timer::cancel);
                            takenBytes = bytes;
                            taken.run();
                        }))
                .orElseThrow();
        Runnable giveUp = () -> {
            if (waiting.giveUp()) {
                over.run();
            }
        };
        timeout = Optional.of(loop.at(untilNanos, giveUp));
        completion.onCancel(() -> loop.execute(giveUp));
    }
}
