package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.QueueReader;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.TestMessageBody;
import io.argosy.chaos.load.StuckMain;
import io.argosy.chaos.load.StuckMain.ConsumerType;
import io.argosy.chaos.run.ChaosFault.Kind;
import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Faults in which a poison message, which hangs or crashes its consumer, blocks a FIFO message group. The messages
 * behind it must eventually be delivered and must not be dead-lettered. Missing messages are reported at the end of the
 * chaos run.
 */
final class PoisonMessageFaults {

    private static final int BLOCKED_MESSAGES = 10;
    private static final int CRASHES_MAX = 8;

    /**
     * How long the test waits for the messages behind a poison message to be delivered. The broker notices a dead
     * consumer after 12 s, and redelivers its message 1 s later.
     */
    private static final Duration RESUME_TIMEOUT = Duration.ofSeconds(60);

    static final ChaosFault MANUAL_DLQ_MOVE =
            new ChaosFault("an operator moves a message that a consumer never finishes", Kind.CLIENT, context -> {
                BlockedGroup line = sendPoisonedMessageGroup(context);
                try (ConsumerProcess consumer = new ConsumerProcess(context, line, ConsumerType.PUSH, false)) {
                    PollingWaiter.await("the consumer has the message", () -> context.wasDelivered(line.poisonId));
                    // Moving the message to the dead-letter queue takes it away from the consumer, so record the
                    // delivery as failed.
                    HistoryEvent failed =
                            HistoryEvent.processingFailed(ChaosConsumerGroup.STUCK, line.poisonId, System.nanoTime());
                    context.tailer().history().add(failed.withClient(consumer.clientId));
                    ReceivedMessage message = findMessage(context, line.poisonId);
                    String queue = Integer.toString(message.queue().queueId());
                    String offset = Long.toString(message.queueOffset());
                    context.cluster()
                            .runCli(
                                    "dlq",
                                    "move",
                                    ChaosConsumerGroup.STUCK.groupName(),
                                    ChaosTopic.STUCK.topicName(),
                                    queue,
                                    offset);
                    boolean unusedToo = PollingWaiter.waitUntil(RESUME_TIMEOUT, () -> line.wasUnblocked(context));
                }
            });

    static final ChaosFault CRASH_PUSH_CONSUMER = new ChaosFault(
            "a message crashes each push consumer that works on it",
            Kind.CLIENT,
            context -> crashConsumers(
                    context, context.clients().hasRocketMqClient() ? ConsumerType.OFFICIAL : ConsumerType.PUSH));

    static final ChaosFault CRASH_SIMPLE_CONSUMER = new ChaosFault(
            "a message crashes each simple consumer that works on it",
            Kind.CLIENT,
            context -> crashConsumers(context, ConsumerType.SIMPLE));

    private PoisonMessageFaults() {}

    /** The IDs of a poison message and of the messages behind it in its message group. */
    private record BlockedGroup(long poisonId, List<Long> blockedIds) {
        boolean wasUnblocked(FaultInjectionContext context) {
            return blockedIds.stream().allMatch(context::wasDelivered);
        }
    }

    /** Scans the queues, because the send receipt of a FIFO message does not name its queue. */
    private static ReceivedMessage findMessage(FaultInjectionContext context, long id) {
        List<ReceivedMessage> found = new ArrayList<>();
        try (PullConsumer reader =
                context.client().pullConsumer("chaos-checker").build()) {
            for (QueueRef queue :
                    context.client().queues(ChaosConsumerGroup.STUCK.topic().topicName())) {
                QueueReader.readRetained(reader, queue, 0, true, begin -> {}, message -> {
                    if (TestMessageBody.parseId(message.body()).equals(OptionalLong.of(id))) {
                        found.add(message);
                    }
                });
            }
        }
        return found.get(0);
    }

    private static BlockedGroup sendPoisonedMessageGroup(FaultInjectionContext context) {
        long producer = context.clients().newClientId();
        long stuck = producer << 32;
        List<Long> waiting = new ArrayList<>();
        try (Producer sending = context.client().producer().build()) {
            sendPoisonedMessageGroup(context, sending, stuck, ChaosMessageKind.STUCK);
            for (long id = stuck + 1; id <= stuck + BLOCKED_MESSAGES; id++) {
                sendPoisonedMessageGroup(context, sending, id, ChaosMessageKind.WAITING);
                waiting.add(id);
            }
            return new BlockedGroup(stuck, waiting);
        }
    }

    private static void sendPoisonedMessageGroup(
            FaultInjectionContext context, Producer producer, long id, ChaosMessageKind kind) {
        ChaosHistoryChecker history = context.tailer().history();
        history.add(HistoryEvent.sent(id, kind, 0, System.nanoTime(), 0));
        var _ = producer.send(Message.builder(ChaosConsumerGroup.STUCK.topic().topicName(), TestMessageBody.of(id, 100))
                .messageGroup("stuck-" + (id >>> 32))
                .build());
        history.add(HistoryEvent.stored(id, System.nanoTime()));
    }

    private static void crashConsumers(FaultInjectionContext context, ConsumerType type) {
        BlockedGroup line = sendPoisonedMessageGroup(context);
        for (int i = 0; i < CRASHES_MAX && !line.wasUnblocked(context); i++) {
            try (ConsumerProcess consumer = new ConsumerProcess(context, line, type, true)) {
                boolean _ = PollingWaiter.waitUntil(
                        RESUME_TIMEOUT, () -> !consumer.process.isAlive() || line.wasUnblocked(context));
            }
        }
    }

    /** A child process with a consumer that hangs or crashes on the poison message. */
    private static final class ConsumerProcess implements AutoCloseable {

        private final FaultInjectionContext context;
        private final int clientId;
        private final Process process;

        ConsumerProcess(FaultInjectionContext context, BlockedGroup line, ConsumerType type, boolean dies) {
            this.context = context;
            this.clientId = context.clients().newClientId();
            List<String> options =
                    new ArrayList<>(List.of("--stuck", Long.toString(line.poisonId), "--way", type.toString()));
            if (dies) {
                options.add("--dies");
            }
            ClientLibrary library = type == ConsumerType.OFFICIAL ? ClientLibrary.OFFICIAL : ClientLibrary.ARGOSY;
            this.process = context.clients().start(StuckMain.class, library, clientId, options);
        }

        @Override
        public void close() {
            try {
                process.getOutputStream().close();
                if (!process.waitFor(10, TimeUnit.SECONDS)) {
                    process.destroyForcibly().waitFor();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                process.destroyForcibly();
                Thread.currentThread().interrupt();
            }
            context.tailer().history().onClientExit(clientId, System.nanoTime());
        }
    }
}
