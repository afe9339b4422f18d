package io.argosy.server.listener;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/** Decides which RocketMQ sends of one connection are rejected because of overload, and counts them (ADR 76). */
public final class SendOverloadGuard {

    /** The clients' default timeout. One nearly expired call must not make a connection reject its later sends sooner. */
    private static final long TIMEOUT_NANOS_MIN = TimeUnit.SECONDS.toNanos(3);

    private final ClientConnection connection;
    private volatile BooleanSupplier overloaded = () -> false;

    SendOverloadGuard(ClientConnection connection) {
        this.connection = connection;
    }

    /** Returns whether a send has waited for over half of its timeout. Both values have the same unit. */
    public static boolean isTooLate(long waited, long timeout) {
        return waited > Math.max(0, timeout / 2);
    }

    /** Counts the sends of a call that a handler has rejected. Later sends are checked before they are decoded, which is cheaper. */
    public void onRejected(
            int sendCount, long sendTimeoutNanos, LongSupplier nanoClock, LongPredicate tooManyInFlight) {
        connection.limits().loadShedding().countRejectedSends(sendCount);
        long timeoutNanos = Math.max(sendTimeoutNanos, TIMEOUT_NANOS_MIN);
        boolean grpc = connection.isGrpc();
        overloaded = () -> {
            long waitNanos = grpc ? NetworkThreadBacklog.ofCurrentThread().waitOfNextRequest(nanoClock.getAsLong()) : 0;
            boolean rejected = isTooLate(waitNanos, timeoutNanos) || tooManyInFlight.test(timeoutNanos);
            if (rejected && grpc) {
                NetworkThreadBacklog.enqueue(nanoClock, waited -> {}); // An admitted send is recorded as a call.
            }
            return rejected;
        };
    }

    /** Returns false if the arriving send must be rejected. Both times are 0 if its age is unknown. */
    public boolean tryAdmit(long ageMillis, long timeoutMillis) {
        boolean rejected = isTooLate(ageMillis, timeoutMillis) || (!connection.isShared() && overloaded.getAsBoolean());
        if (rejected) {
            connection.limits().loadShedding().countRejectedSends(1);
        }
        return !rejected;
    }
}
