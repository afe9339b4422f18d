package io.argosy.client;

import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.TransactionSource;
import io.argosy.wire.grpc.DaemonThreads;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the brokers' status checks, which ask whether an open transaction should commit. Runs the application's
 * {@link TransactionChecker} for each one, and sends its decision to the cluster.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
final class TransactionCheckRunner implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TransactionCheckRunner.class);

    private static final int THREADS = 4;

    /**
     * The maximum number of transaction status checks from brokers that may wait for a checker thread. Further checks
     * are dropped, and the brokers repeat them later.
     */
    private static final int QUEUED_CHECKS_MAX = 10_000;

    private final TransactionChecker checker;
    private final RecallAndTransactionRpcs rpcs;
    private final ThreadPoolExecutor threads;

    TransactionCheckRunner(TransactionChecker checker, RecallAndTransactionRpcs rpcs) {
        this.checker = checker;
        this.rpcs = rpcs;
        this.threads = DaemonThreads.pool(
                "argosy-transaction-checker", THREADS, 30, new LinkedBlockingQueue<>(QUEUED_CHECKS_MAX));
    }

    /**
     * Queues a broker's question about an open transaction, to be answered on a checker thread. Called on a network
     * thread.
     */
    void onCheck(String brokerGroup, RecoverOrphanedTransactionCommand question) {
        try {
            threads.execute(() -> runCheck(brokerGroup, question));
        } catch (RejectedExecutionException e) {
            log.debug("a transaction status check is left to other producers id={}", question.getTransactionId());
        }
    }

    private void runCheck(String brokerGroup, RecoverOrphanedTransactionCommand question) {
        ReceivedMessage message = new DeliveredMessage(question.getMessage(), brokerGroup);
        TransactionDecision decision = decide(message);
        if (decision == TransactionDecision.UNKNOWN) {
            return; // The cluster repeats the check later.
        }
        EndTransactionRequest.Builder transaction = EndTransactionRequest.newBuilder()
                .setTopic(question.getMessage().getTopic())
                .setMessageId(message.messageId())
                .setTransactionId(question.getTransactionId())
                .setSource(TransactionSource.SOURCE_SERVER_CHECK);
        rpcs.endTransaction(brokerGroup, transaction, decision).whenComplete((done, failure) -> {
            if (failure != null) {
                log.warn("could not end a transaction message={} reason={}", message, failure.getMessage());
            }
        });
    }

    private TransactionDecision decide(ReceivedMessage message) {
        try {
            return checker.check(message);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return TransactionDecision.UNKNOWN;
        } catch (Exception | Error e) {
            log.warn("the transaction checker failed message={}", message, e);
            return TransactionDecision.UNKNOWN;
        }
    }

    /**
     * Stops answering transaction status checks, and drops those still queued. The brokers later ask other producers
     * instead.
     */
    @Override
    public void close() {
        threads.getQueue().clear();
        threads.shutdown();
    }
}
