package io.argosy.client.internal.send;

import io.argosy.client.ArgosyException;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.CallFailure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A message or batch that a producer has accepted for sending. It always ends with a reported success or failure. */
public abstract class PendingSend {

    private static final Logger log = LoggerFactory.getLogger(PendingSend.class);

    public final long deadlineNanos;

    /** The tracker through which a producer flush waits for this send to succeed or fail. */
    final FlushTracker flushTracker;

    /** The number of bytes that this message or batch occupies in the producer's send buffer. */
    protected long bufferedBytes;

    /** Whether an earlier attempt had an unknown outcome. */
    public boolean maybeStored;

    public int staleRouteRetryCount;

    protected PendingSend(long deadlineNanos, FlushTracker flushTracker) {
        this.deadlineNanos = deadlineNanos;
        this.flushTracker = flushTracker;
        flushTracker.onSendStarted();
    }

    protected abstract void completeWithFailure(SenderToProducerCallbacks owner, ArgosyException failure);

    /**
     * Returns the exception to report to the application. If an earlier attempt may have stored the message, a
     * retryable failure or a rejection is reported as an unknown outcome instead.
     */
    protected final ArgosyException toReportedException(SenderToProducerCallbacks owner, ArgosyException failure) {
        return maybeStored && (failure.retryable() || failure instanceof ArgosyException.Refused)
                ? owner.toException(new CallFailure(
                        CallFailure.Kind.UNKNOWN_OUTCOME,
                        failure.code(),
                        "an earlier attempt may have stored the message; last: " + failure.getMessage()))
                : failure;
    }

    /** Logs anything that the application's listener throws, so that the remaining listeners still run. */
    protected static void runListener(QueueRef queue, Runnable outcome) {
        try {
            outcome.run();
        } catch (RuntimeException | Error e) {
            log.warn("a send listener threw queue={}", queue, e);
        }
    }
}
