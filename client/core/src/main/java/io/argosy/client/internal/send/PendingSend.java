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

    /** The flush tracker that is notified of the outcome. */
    final FlushTracker flushing;

    /** The send buffer space that this send holds. */
    protected long heldBytes;

    /** Whether an earlier attempt may have stored this send. */
    public boolean maybeStored;

    /** The number of retries caused by a stale route. */
    public int routeRetries;

    protected PendingSend(long deadlineNanos, FlushTracker flushing) {
        this.deadlineNanos = deadlineNanos;
        this.flushing = flushing;
        flushing.began();
    }

    protected abstract void failed(SenderToProducerCallbacks owner, ArgosyException failure);

    /** Returns the exception to report, which is an unknown outcome if an earlier attempt may have stored the send. */
    protected final ArgosyException reportedFailure(SenderToProducerCallbacks owner, ArgosyException failure) {
        return maybeStored && (failure.retryable() || failure instanceof ArgosyException.Refused)
                ? owner.exception(new CallFailure(
                        CallFailure.Kind.UNKNOWN_OUTCOME,
                        failure.code(),
                        "an earlier attempt may have stored the message; last: " + failure.getMessage()))
                : failure;
    }

    /** Runs a listener and logs its exception, so that the other listeners still get their outcomes. */
    protected static void runListener(QueueRef queue, Runnable outcome) {
        try {
            outcome.run();
        } catch (RuntimeException | Error e) {
            log.warn("a send listener threw queue={}", queue, e);
        }
    }
}
