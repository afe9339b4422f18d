package io.argosy.chaos.load;

import static io.argosy.chaos.history.ChaosMessageKind.HALF;
import static io.argosy.chaos.history.ChaosMessageKind.LATER;
import static io.argosy.chaos.history.ChaosMessageKind.PLAIN;
import static io.argosy.chaos.history.ChaosMessageKind.SEQUENCE;

import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.TestMessageBody;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongConsumer;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionChecker;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;

/** Sends chaos messages with the unmodified Apache RocketMQ 5 gRPC client. */
final class RocketMqChaosProducer implements ChaosProducer {

    private static final int THREADS = 4;

    private final Producer producer;
    /** Runs transactions and recalls, for which the RocketMQ client has only blocking methods. */
    private final ExecutorService blockingExecutor = Executors.newFixedThreadPool(THREADS);

    /**
     * @param committing called with the message ID just before the producer answers "commit" to the broker's status
     *     check of an open transaction
     */
    RocketMqChaosProducer(RocketMqClientFactory client, LongConsumer committing) throws ClientException {
        TransactionChecker checker = view -> {
            long id = TestMessageBody.parseId(RocketMqChaosConsumers.body(view)).orElseThrow();
            if (!TestMessageBody.shouldCommitTransaction(id)) {
                return TransactionResolution.ROLLBACK;
            }
            committing.accept(id);
            return TransactionResolution.COMMIT;
        };
        producer = ClientStartupRetrier.retry(() -> client.transactionProducer(ChaosTopic.MAIN.topicName(), checker));
    }

    @Override
    public Set<ChaosMessageKind> supportedKinds() {
        return EnumSet.of(PLAIN, SEQUENCE, LATER, HALF, ChaosMessageKind.FAILING);
    }

    private CompletableFuture<StoredLocation> send(Message message) {
        return producer.sendAsync(message).thenApply(receipt -> StoredLocation.UNKNOWN);
    }

    @Override
    public CompletableFuture<StoredLocation> sendToQueue(int queue, byte[] body) {
        return send(RocketMqClientFactory.message(ChaosTopic.MAIN.topicName(), body));
    }

    @Override
    public CompletableFuture<StoredLocation> sendFifo(String messageGroup, byte[] body) {
        return send(RocketMqClientFactory.message(ChaosTopic.SEQUENCES.topicName(), messageGroup, body));
    }

    @Override
    public CompletableFuture<StoredLocation> sendPoisonMessage(byte[] body) {
        return send(RocketMqClientFactory.message(ChaosTopic.FAILING.topicName(), body));
    }

    private <T> CompletableFuture<T> submitBlockingCall(Callable<T> call) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return call.call();
                    } catch (Exception e) {
                        throw new CompletionException(e);
                    }
                },
                blockingExecutor);
    }

    @Override
    public CompletableFuture<DelayedMessage> sendDelayed(Instant due, byte[] body) {
        String topic = ChaosTopic.MAIN.topicName();
        return producer.sendAsync(RocketMqClientFactory.message(topic, body, due))
                .thenApply(receipt -> () -> submitBlockingCall(() -> {
                    producer.recallMessage(topic, receipt.getRecallHandle());
                    return true;
                }));
    }

    @Override
    public CompletableFuture<OpenTransaction> sendHalfMessage(byte[] body) {
        return submitBlockingCall(() -> {
            Transaction transaction = producer.beginTransaction();
            producer.send(RocketMqClientFactory.message(ChaosTopic.MAIN.topicName(), body), transaction);
            return commit -> submitBlockingCall(() -> {
                if (commit) {
                    transaction.commit();
                } else {
                    transaction.rollback();
                }
                return true;
            });
        });
    }

    @Override
    public CompletableFuture<List<StoredLocation>> sendAtomically(List<byte[]> bodies) {
        throw new UnsupportedOperationException("the RocketMQ gRPC client has no atomic send");
    }

    /** Always false, because this client's errors do not distinguish a rejected send from a lost response. */
    @Override
    public boolean isDefinitelyNotStored(Throwable failure) {
        return false;
    }
}
