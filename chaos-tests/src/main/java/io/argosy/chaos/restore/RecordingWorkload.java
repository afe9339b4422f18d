package io.argosy.chaos.restore;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.load.ClientStartupRetrier;
import io.argosy.chaos.restore.RecordedMessage.Kind;
import io.argosy.chaos.restore.RecordedMessage.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.apache.rocketmq.client.java.impl.producer.SendReceiptImpl;
import org.apache.rocketmq.client.java.message.MessageViewImpl;

/**
 * The client workload of the backup and restore test. It sends and consumes normal, delayed and transactional messages
 * with the RocketMQ gRPC client, and records when each request began and succeeded. Each message carries its test ID as
 * its key.
 */
final class RecordingWorkload implements AutoCloseable {

    static final String TOPIC = "orders";
    static final String GROUP = "billing";

    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();
    private static final int THREADS = 16;
    private static final int RECEIVERS = 2;
    private static final int PAUSE_MILLIS_MAX = 3_000;
    private static final Duration INVISIBLE_DURATION = Duration.ofSeconds(10);

    /**
     * The maximum number of messages that the test deliberately leaves delayed or in an open transaction. The test
     * lists them later, and the broker lists at most 1,000 of each kind.
     */
    private static final int UNRESOLVED_MESSAGES_MAX = 200;

    private final Map<Long, RecordedMessage> history = new ConcurrentHashMap<>();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(THREADS + RECEIVERS + 1);
    private final Semaphore sendsInFlight = new Semaphore(THREADS / 2);
    private final AtomicLong failedRequests = new AtomicLong();
    private final SplittableRandom random;
    private final Producer producer;
    private final SimpleConsumer consumer;
    private int messagesLeftPendingCount;

    /** @param rate the number of messages to send per second, as long as the brokers respond */
    RecordingWorkload(String endpoints, int rate, SplittableRandom random) throws ClientException {
        this.random = random;
        RocketMqClientFactory clients = new RocketMqClientFactory(endpoints, false);
        // Answer the broker's transaction status checks with UNKNOWN, so that a transaction ends only through a commit
        // or rollback that this test has recorded.
        producer = ClientStartupRetrier.retry(
                () -> clients.transactionProducer(TOPIC, message -> TransactionResolution.UNKNOWN));
        consumer = ClientStartupRetrier.retry(() -> clients.simpleConsumer(GROUP, TOPIC, Duration.ofSeconds(1)));
        var unused = threads.scheduleWithFixedDelay(this::sendNext, 0, 1_000_000 / rate, MICROSECONDS);
        for (int i = 0; i < RECEIVERS; i++) {
            unused = threads.scheduleWithFixedDelay(this::receive, 0, 10, MILLISECONDS);
        }
    }

    Collection<RecordedMessage> history() {
        return history.values();
    }

    long failedRequests() {
        return failedRequests.get();
    }

    /** Returns whether a send that began after the given time has succeeded. */
    boolean hasSentAfter(long millis) {
        long now = System.currentTimeMillis();
        return history().stream()
                .anyMatch(message ->
                        !message.sendRequest.hadStartedAt(millis) && message.sendRequest.hadSucceededAt(now));
    }

    static long idOf(Collection<String> keys) {
        return Long.parseLong(keys.iterator().next());
    }

    private void sendNext() {
        if (!sendsInFlight.tryAcquire()) {
            return;
        }
        Kind kind = switch (random.nextInt(20)) {
            case 0, 1 -> Kind.DUE_SOON;
            case 2 -> Kind.DUE_TOMORROW;
            case 3, 4 -> Kind.COMMITTED;
            case 5 -> Kind.ROLLED_BACK;
            default -> Kind.NORMAL;
        };
        RecordedMessage message = new RecordedMessage(history.size(), kind);
        history.put(message.id, message);
        int pauseMillis = random.nextInt(PAUSE_MILLIS_MAX);
        boolean waits = kind != Kind.NORMAL && kind != Kind.DUE_SOON;
        boolean staysUnresolved =
                waits && random.nextInt(10) == 0 && messagesLeftPendingCount++ < UNRESOLVED_MESSAGES_MAX;
        threads.execute(() -> {
            try {
                callAndRecordTiming(message.sendRequest, () -> send(message, pauseMillis))
                        .filter(resolution -> waits && !staysUnresolved)
                        .ifPresent(resolution -> {
                            var _ = threads.schedule(
                                    () -> callAndRecordTiming(message.endTransactionOrRecallRequest, resolution),
                                    pauseMillis,
                                    MILLISECONDS);
                        });
            } finally {
                sendsInFlight.release();
            }
        });
    }

    /** Returns the action that commits, rolls back or recalls the message. It does nothing for a normal message. */
    private Callable<Object> send(RecordedMessage message, int delayMillis) throws ClientException {
        MessageBuilder builder = PROVIDER.newMessageBuilder()
                .setTopic(TOPIC)
                .setKeys(Long.toString(message.id))
                .setBody(RecordedMessage.body(message.id));
        long now = System.currentTimeMillis();
        return switch (message.kind) {
            case NORMAL -> {
                long offset = ((SendReceiptImpl) producer.send(builder.build())).getOffset();
                message.recordOffset(offset, System.currentTimeMillis());
                yield () -> true;
            }
            case DUE_SOON ->
                sendDelayed(builder.setDeliveryTimestamp(now + delayMillis).build());
            case DUE_TOMORROW ->
                sendDelayed(
                        builder.setDeliveryTimestamp(now + Duration.ofDays(1).toMillis())
                                .build());
            case COMMITTED, ROLLED_BACK -> {
                Transaction transaction = producer.beginTransaction();
                producer.send(builder.build(), transaction);
                yield () -> {
                    if (message.kind == Kind.COMMITTED) {
                        transaction.commit();
                    } else {
                        transaction.rollback();
                    }
                    return true;
                };
            }
        };
    }

    private Callable<Object> sendDelayed(Message message) throws ClientException {
        String handle = producer.send(message).getRecallHandle();
        return () -> producer.recallMessage(TOPIC, handle);
    }

    private void receive() {
        List<MessageView> received = callAndRecordTiming(new Request(), () -> consumer.receive(32, INVISIBLE_DURATION))
                .orElseGet(() -> {
                    PollingWaiter.pause(100);
                    return List.of();
                });
        for (MessageView view : received) {
            RecordedMessage message = history.get(idOf(view.getKeys()));
            if (message == null) {
                continue; // Unknown message. The final check finds it in its queue and reports it as never sent.
            }
            message.recordOffset(((MessageViewImpl) view).getOffset(), System.currentTimeMillis());
            // Leave every tenth message unacknowledged on its first delivery. The backup must then restore individual
            // unacknowledged messages, and not just one committed offset per queue.
            if (message.id % 10 != 0 || view.getDeliveryAttempt() > 1) {
                message.ackRequest.recordStart(System.currentTimeMillis());
                var _ = consumer.ackAsync(view).whenComplete((nothing, failure) -> {
                    if (failure == null) {
                        message.ackRequest.recordSuccess(System.currentTimeMillis());
                    } else {
                        failedRequests.incrementAndGet();
                    }
                });
            }
        }
    }

    /**
     * Runs a client call and records when it began and succeeded. Returns empty if the call fails, which is expected
     * while the leader is down; the call's outcome is then unknown.
     */
    private <T> Optional<T> callAndRecordTiming(Request request, Callable<T> call) {
        request.recordStart(System.currentTimeMillis());
        try {
            T response = call.call();
            request.recordSuccess(System.currentTimeMillis());
            return Optional.of(response);
        } catch (Exception e) {
            failedRequests.incrementAndGet();
            return Optional.empty();
        }
    }

    /** Stops the clients, so that none of their retries can reach the brokers after the restore from the backup. */
    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        PollingWaiter.await("the clients' threads end", threads::isTerminated);
        try (producer) {
            consumer.close();
        }
    }
}
