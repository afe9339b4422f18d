package io.argosy.chaos.load;

import io.argosy.chaos.history.Body;
import io.argosy.chaos.history.RunTopic;
import io.argosy.chaos.history.Sort;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendReceipt;
import io.argosy.client.Together;
import io.argosy.client.TransactionDecision;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongConsumer;

/** Sends chaos messages with the Argosy Java client. */
final class OwnSending implements Sending {

    private final Producer producer;

    /** @param committing called with the message ID before a transaction is committed in response to a status check */
    OwnSending(ArgosyClient client, LongConsumer committing) {
        producer = client.producer()
                .transactionChecker(
                        message -> {
                            long id = Body.id(message.body()).orElseThrow();
                            if (!Body.commits(id)) {
                                return TransactionDecision.ROLLBACK;
                            }
                            committing.accept(id);
                            return TransactionDecision.COMMIT;
                        },
                        RunTopic.MAIN.title())
                .build();
    }

    @Override
    public Set<Sort> sorts() {
        return EnumSet.of(Sort.ORDERED, Sort.SEQUENCE, Sort.LATER, Sort.HALF, Sort.TOGETHER, Sort.FAILING);
    }

    private CompletableFuture<Place> send(RunTopic topic, Message message) {
        return producer.sendAsync(message).thenApply(receipt -> place(topic, receipt));
    }

    private static Place place(RunTopic topic, SendReceipt receipt) {
        return receipt.queueOffset() < 0 || receipt.queue().queueId() < 0
                ? Place.UNKNOWN
                : new Place(topic.place(receipt.queue().queueId()), receipt.queueOffset());
    }

    @Override
    public CompletableFuture<Place> toQueue(int queue, byte[] body) {
        return send(
                RunTopic.MAIN,
                Message.builder(RunTopic.MAIN.title(), body).queueIndex(queue).build());
    }

    @Override
    public CompletableFuture<Place> toGroup(String messageGroup, byte[] body) {
        return send(
                RunTopic.SEQUENCES,
                Message.builder(RunTopic.SEQUENCES.title(), body)
                        .messageGroup(messageGroup)
                        .build());
    }

    @Override
    public CompletableFuture<Place> toFail(byte[] body) {
        return send(RunTopic.FAILING, Message.of(RunTopic.FAILING.title(), body));
    }

    @Override
    public CompletableFuture<Waiting> later(Instant due, byte[] body) {
        String topic = RunTopic.MAIN.title();
        return producer.sendAsync(Message.builder(topic, body).deliverAt(due).build())
                .thenApply(receipt -> () -> receipt.recallHandle()
                        .map(handle -> producer.recallAsync(topic, handle))
                        .orElseGet(() -> CompletableFuture.completedFuture(false)));
    }

    @Override
    public CompletableFuture<Half> half(byte[] body) {
        return producer.sendInTransactionAsync(Message.of(RunTopic.MAIN.title(), body))
                .thenApply(transaction -> commit -> commit ? transaction.commitAsync() : transaction.rollbackAsync());
    }

    @Override
    public CompletableFuture<List<Place>> together(List<byte[]> bodies) {
        Together all = producer.together();
        bodies.forEach(body -> all.add(Message.of(RunTopic.MAIN.title(), body)));
        return all.sendAsync()
                .thenApply(receipts -> receipts.stream()
                        .map(receipt -> place(RunTopic.MAIN, receipt))
                        .toList());
    }

    @Override
    public boolean nothingHappened(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return !(cause instanceof ArgosyException.UnknownOutcome || cause instanceof ArgosyException.Closed);
    }

    @Override
    public void close() {
        producer.close();
    }
}
