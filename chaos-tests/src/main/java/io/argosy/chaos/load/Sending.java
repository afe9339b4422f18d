package io.argosy.chaos.load;

import io.argosy.chaos.history.Sort;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The producer operations that a chaos run needs, implemented once per client library. */
interface Sending extends AutoCloseable {

    /**
     * The location of a stored message.
     *
     * @param queue the run-wide queue number, or a negative number if the client does not report it
     */
    record Place(int queue, long offset) {
        static final Place UNKNOWN = new Place(-1, -1);
    }

    /** A delayed message that has been stored. */
    interface Waiting {
        /** Recalls the message. The result is true if no consumer will ever receive it. */
        CompletableFuture<Boolean> recall();
    }

    /** A half message whose transaction is still open. */
    interface Half {
        /** Commits the transaction, or rolls it back. */
        CompletableFuture<?> end(boolean commit);
    }

    Set<Sort> sorts();

    CompletableFuture<Place> toQueue(int queue, byte[] body);

    CompletableFuture<Place> toGroup(String messageGroup, byte[] body);

    CompletableFuture<Place> toFail(byte[] body);

    CompletableFuture<Waiting> later(Instant due, byte[] body);

    CompletableFuture<Half> half(byte[] body);

    CompletableFuture<List<Place>> together(List<byte[]> bodies);

    /** Returns whether the failure guarantees that the message was not stored. */
    boolean nothingHappened(Throwable failure);

    @Override
    void close();
}
