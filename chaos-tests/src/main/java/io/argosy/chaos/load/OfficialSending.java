package io.argosy.chaos.load;

import io.argosy.chaos.OfficialClient;
import io.argosy.chaos.history.Body;
import io.argosy.chaos.history.RunTopic;
import io.argosy.chaos.history.Sort;
import java.io.IOException;
import java.io.UncheckedIOException;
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
final class OfficialSending implements Sending {

    private static final int THREADS = 4;

    private final Producer producer;
    /** Runs transactions and recalls, for which the client has only blocking calls. */
    private final ExecutorService blocking = Executors.newFixedThreadPool(THREADS);

    /** @param committing called with the message ID before a transaction is committed in response to a status check */
    OfficialSending(OfficialClient client, LongConsumer committing) throws ClientException {
        TransactionChecker checker = view -> {
            long id = Body.id(OfficialConsumers.body(view)).orElseThrow();
            if (!Body.commits(id)) {
                return TransactionResolution.ROLLBACK;
            }
            committing.accept(id);
            return TransactionResolution.COMMIT;
        };
        producer = Starting.insist(() -> client.transactionProducer(RunTopic.MAIN.title(), checker));
    }

    @Override
    public Set<Sort> sorts() {
        return EnumSet.of(Sort.PLAIN, Sort.SEQUENCE, Sort.LATER, Sort.HALF, Sort.FAILING);
    }

    private CompletableFuture<Place> send(Message message) {
        return producer.sendAsync(message).thenApply(receipt -> Place.UNKNOWN);
    }

    @Override
    public CompletableFuture<Place> toQueue(int queue, byte[] body) {
        return send(OfficialClient.message(RunTopic.MAIN.title(), body));
    }

    @Override
    public CompletableFuture<Place> toGroup(String messageGroup, byte[] body) {
        return send(OfficialClient.message(RunTopic.SEQUENCES.title(), messageGroup, body));
    }

    @Override
    public CompletableFuture<Place> toFail(byte[] body) {
        return send(OfficialClient.message(RunTopic.FAILING.title(), body));
    }

    private <T> CompletableFuture<T> blocking(Callable<T> call) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return call.call();
                    } catch (Exception e) {
                        throw new CompletionException(e);
                    }
                },
                blocking);
    }

    @Override
    public CompletableFuture<Waiting> later(Instant due, byte[] body) {
        String topic = RunTopic.MAIN.title();
        return producer.sendAsync(OfficialClient.message(topic, body, due))
                .thenApply(receipt -> () -> blocking(() -> {
                    producer.recallMessage(topic, receipt.getRecallHandle());
                    return true;
                }));
    }

    @Override
    public CompletableFuture<Half> half(byte[] body) {
        return blocking(() -> {
            Transaction transaction = producer.beginTransaction();
            producer.send(OfficialClient.message(RunTopic.MAIN.title(), body), transaction);
            return commit -> blocking(() -> {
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
    public CompletableFuture<List<Place>> together(List<byte[]> bodies) {
        throw new UnsupportedOperationException("the official client cannot send together");
    }

    /** Returns false, because this client does not distinguish a rejection from a lost response. */
    @Override
    public boolean nothingHappened(Throwable failure) {
        return false;
    }

    @Override
    public void close() {
        blocking.shutdownNow();
        try {
            producer.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
