package io.argosy.chaos.load;

import static io.argosy.chaos.history.ChaosMessageKind.HALF;
import static io.argosy.chaos.history.ChaosMessageKind.LATER;
import static io.argosy.chaos.history.ChaosMessageKind.ORDERED;
import static io.argosy.chaos.history.ChaosMessageKind.SEQUENCE;
import static io.argosy.chaos.history.ChaosMessageKind.TOGETHER;

import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.TestMessageBody;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.AtomicSend;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendReceipt;
import io.argosy.client.TransactionDecision;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongConsumer;

/** Sends chaos messages with the Argosy Java client. */
final class ArgosyChaosProducer implements ChaosProducer {

    private final Producer producer;

    /**
     * @param committing called with the message ID just before the producer answers "commit" to the broker's status
     *     check of an open transaction
     */
    ArgosyChaosProducer(ArgosyClient client, LongConsumer committing) {
        producer = client.producer()
                .transactionChecker(
                        message -> {
                            long id = TestMessageBody.parseId(message.body()).orElseThrow();
                            if (!TestMessageBody.shouldCommitTransaction(id)) {
                                return TransactionDecision.ROLLBACK;
                            }
                            committing.accept(id);
                            return TransactionDecision.COMMIT;
                        },
                        ChaosTopic.MAIN.topicName())
                .build();
    }

    @Override
    public Set<ChaosMessageKind> supportedKinds() {
        return EnumSet.of(ORDERED, SEQUENCE, LATER, HALF, TOGETHER, ChaosMessageKind.FAILING);
    }

    private CompletableFuture<StoredLocation> send(ChaosTopic topic, Message message) {
        return producer.sendAsync(message).thenApply(receipt -> location(topic, receipt));
    }

    private static StoredLocation location(ChaosTopic topic, SendReceipt receipt) {
        return receipt.queueOffset() < 0 || receipt.queue().queueId() < 0
                ? StoredLocation.UNKNOWN
                : new StoredLocation(topic.queueKey(receipt.queue().queueId()), receipt.queueOffset());
    }

    @Override
    public CompletableFuture<StoredLocation> sendToQueue(int queue, byte[] body) {
        return send(
                ChaosTopic.MAIN,
                Message.builder(ChaosTopic.MAIN.topicName(), body)
                        .queueIndex(queue)
                        .build());
    }

    @Override
    public CompletableFuture<StoredLocation> sendFifo(String messageGroup, byte[] body) {
        Message message = Message.builder(ChaosTopic.SEQUENCES.topicName(), body)
                .messageGroup(messageGroup)
                .build();
        return send(ChaosTopic.SEQUENCES, message);
    }

    @Override
    public CompletableFuture<StoredLocation> sendPoisonMessage(byte[] body) {
        return send(ChaosTopic.FAILING, Message.of(ChaosTopic.FAILING.topicName(), body));
    }

    @Override
    public CompletableFuture<DelayedMessage> sendDelayed(Instant due, byte[] body) {
        String topic = ChaosTopic.MAIN.topicName();
        return producer.sendAsync(Message.builder(topic, body).deliverAt(due).build())
                .thenApply(receipt -> () -> receipt.recallHandle()
                        .map(handle -> producer.recallAsync(topic, handle))
                        .orElseGet(() -> CompletableFuture.completedFuture(false)));
    }

    @Override
    public CompletableFuture<OpenTransaction> sendHalfMessage(byte[] body) {
        return producer.sendInTransactionAsync(Message.of(ChaosTopic.MAIN.topicName(), body))
                .thenApply(transaction -> commit -> commit ? transaction.commitAsync() : transaction.rollbackAsync());
    }

    @Override
    public CompletableFuture<List<StoredLocation>> sendAtomically(List<byte[]> bodies) {
        AtomicSend all = producer.atomicSend();
        bodies.forEach(body -> all.add(Message.of(ChaosTopic.MAIN.topicName(), body)));
        return all.sendAsync()
                .thenApply(receipts -> receipts.stream()
                        .map(receipt -> location(ChaosTopic.MAIN, receipt))
                        .toList());
    }

    @Override
    public boolean isDefinitelyNotStored(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return !(cause instanceof ArgosyException.UnknownOutcome || cause instanceof ArgosyException.Closed);
    }
}
