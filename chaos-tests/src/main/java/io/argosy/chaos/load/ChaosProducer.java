package io.argosy.chaos.load;

import io.argosy.chaos.history.ChaosMessageKind;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The producer operations that a chaos run needs, implemented once per client library. */
interface ChaosProducer {

    /**
     * The location of a stored message.
     *
     * @param queue the run-wide queue number, or a negative number if the client does not report it
     */
    record StoredLocation(int queue, long offset) {
        static final StoredLocation UNKNOWN = new StoredLocation(-1, -1);
    }

    /** A handle to a delayed message that the broker has stored, through which the test can cancel the message. */
    interface DelayedMessage {
        /** The future yields true if no consumer will ever receive the message. */
        CompletableFuture<Boolean> recall();
    }

    /** A handle to a transactional message that the broker has stored, and that is not yet committed or rolled back. */
    interface OpenTransaction {
        /** Commits the transaction, or rolls it back. */
        CompletableFuture<?> end(boolean commit);
    }

    Set<ChaosMessageKind> supportedKinds();

    CompletableFuture<StoredLocation> sendToQueue(int queue, byte[] body);

    CompletableFuture<StoredLocation> sendFifo(String messageGroup, byte[] body);

    CompletableFuture<StoredLocation> sendPoisonMessage(byte[] body);

    CompletableFuture<DelayedMessage> sendDelayed(Instant due, byte[] body);

    CompletableFuture<OpenTransaction> sendHalfMessage(byte[] body);

    CompletableFuture<List<StoredLocation>> sendAtomically(List<byte[]> bodies);

    /** Returns whether the failure guarantees that the message was not stored. */
    boolean isDefinitelyNotStored(Throwable failure);
}
