package io.argosy.chaos.load;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.HistoryEventWriter;
import io.argosy.chaos.history.TestMessageBody;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;

/** Records the deliveries and acknowledgements of a client's consumers in the history file. */
final class DeliveryEventRecorder {

    /**
     * The time that a deliberately slow consumer spends on one message. It exceeds the timeout after which the broker
     * redelivers a message that seems lost in transit. This tests that the broker does not mistake slow processing for
     * such a loss.
     */
    private static final int SLOW_PROCESSING_MILLIS = 40_000;

    /** On average, one of every {@code SLOW_MESSAGE_ODDS} FIFO messages is deliberately processed very slowly. */
    private static final int SLOW_MESSAGE_ODDS = 100;

    /** Limits how many messages this process handles very slowly at once, so that others still make progress. */
    private static final int SLOW_MESSAGES_MAX = 4;

    private static final int FAST_PROCESSING_MILLIS_MAX = 10;

    private final HistoryEventWriter history;
    private final int clientId;
    private final Semaphore slowMessagePermits = new Semaphore(SLOW_MESSAGES_MAX);
    private volatile boolean patient;

    /**
     * @param clientId the process number, unique within the run
     * @param patient whether some FIFO messages are processed very slowly
     */
    DeliveryEventRecorder(HistoryEventWriter history, int clientId, boolean patient) {
        this.history = history;
        this.clientId = clientId;
        this.patient = patient;
    }

    /** Processes all further messages quickly. Slow processing that has already begun takes its full time. */
    void stopSlowProcessing() {
        patient = false;
    }

    /**
     * Records a delivery.
     *
     * @param askedNanos when the consumer sent its receive request, or 0 if unknown
     * @return the message ID, or empty if the body is corrupt
     */
    OptionalLong recordDelivery(ChaosConsumerGroup group, byte[] body, long askedNanos) {
        OptionalLong id = TestMessageBody.parseId(body);
        if (id.isPresent()) {
            history.add(HistoryEvent.delivered(
                            group, id.getAsLong(), askedNanos, System.nanoTime(), System.currentTimeMillis())
                    .withClient(clientId));
            if (group.topic().isFifo()) {
                // Only push consumers may be very slow, because the broker lets a live push consumer keep a message. A
                // simple consumer's message would time out and be redelivered.
                simulateProcessing(group != ChaosConsumerGroup.OFFICIAL_SIMPLE);
            }
        } else {
            history.add(HistoryEvent.corruptMessageReceived(-1, -1));
        }
        return id;
    }

    /**
     * Sleeps to simulate processing a message. If the broker wrongly delivers two messages of one FIFO message group at
     * once, their recorded processing times then overlap.
     */
    private void simulateProcessing(boolean mayBeLong) {
        Random random = ThreadLocalRandom.current();
        if (patient && mayBeLong && random.nextInt(SLOW_MESSAGE_ODDS) == 0 && slowMessagePermits.tryAcquire()) {
            PollingWaiter.pause(SLOW_PROCESSING_MILLIS);
            slowMessagePermits.release();
        } else {
            PollingWaiter.pause(random.nextInt(FAST_PROCESSING_MILLIS_MAX));
        }
    }

    /** Records that a consumer is about to acknowledge a message. */
    void recordAckStart(ChaosConsumerGroup group, long id) {
        history.add(HistoryEvent.ackStarted(group, id, System.nanoTime()).withClient(clientId));
    }

    /** Records that a consumer is about to nack a message. */
    void recordProcessingFailure(ChaosConsumerGroup group, long id) {
        history.add(HistoryEvent.processingFailed(group, id, System.nanoTime()).withClient(clientId));
    }

    void add(HistoryEvent event) {
        history.add(event);
    }
}
