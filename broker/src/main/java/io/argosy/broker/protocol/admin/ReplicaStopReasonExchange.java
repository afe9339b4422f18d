package io.argosy.broker.protocol.admin;

import io.argosy.proto.v1.StoppedReplica;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges stop reasons between replicas. A replica that stops itself sends its reason to the others, which show it to
 * operators. Thread-safe.
 */
public final class ReplicaStopReasonExchange {

    private static final Logger log = LoggerFactory.getLogger(ReplicaStopReasonExchange.class);

    /** Limits the wait for acknowledgements, because the process must exit even if no replica responds. */
    private static final long TIMEOUT_MILLIS = 500;

    /** A replica that responds later than this after reporting its stop is assumed to have restarted. */
    private static final long SHUTDOWN_GRACE_MILLIS = 5_000;

    private final InstantSource clock;
    private final Map<Integer, ReceivedReport> reportsByReplicaId = new ConcurrentHashMap<>();
    private volatile Function<StoppedReplica, Future<?>> broadcaster = report -> {
        throw new IllegalStateException("not connected yet");
    };

    private record ReceivedReport(StoppedReplica report, long receivedMillis) {}

    public ReplicaStopReasonExchange(InstantSource clock) {
        this.clock = clock;
    }

    /** The function sends the stop reason to all other replicas, and completes when all have responded. */
    void setBroadcaster(Function<StoppedReplica, Future<?>> tellAll) {
        broadcaster = tellAll;
    }

    /** Sends the stop reason to the other replicas and waits briefly. Never throws, as the process is exiting. */
    public void announceStopReason(int replicaId, int exitCode, String reason) {
        try {
            broadcaster
                    .apply(StoppedReplica.newBuilder()
                            .setReplicaId(replicaId)
                            .setExitCode(exitCode)
                            .setReason(reason)
                            .build())
                    .get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            log.info("could not send the stop reason to all other replicas reason={}", e.toString());
        }
    }

    void receive(StoppedReplica report) {
        log.warn(
                "a replica has stopped itself and must be restarted replica={} exitCode={} reason={}",
                report.getReplicaId(),
                report.getExitCode(),
                report.getReason());
        reportsByReplicaId.put(report.getReplicaId(), new ReceivedReport(report, clock.millis()));
    }

    /**
     * Returns the latest stop reason of each replica that has not restarted since it sent that reason.
     *
     * @param responses tests whether the replica with the given ID is currently responsive
     */
    List<StoppedReplica> stopReasons(IntPredicate responses) {
        long nowMillis = clock.millis();
        reportsByReplicaId
                .entrySet()
                .removeIf(entry -> nowMillis - entry.getValue().receivedMillis > SHUTDOWN_GRACE_MILLIS
                        && responses.test(entry.getKey()));
        return reportsByReplicaId.values().stream()
                .map(report -> report.report.toBuilder()
                        .setAgeMillis(Math.max(0, nowMillis - report.receivedMillis))
                        .build())
                .toList();
    }
}
