package io.argosy.chaos.load;

import static io.argosy.chaos.history.ChaosConsumerGroup.STUCK;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.history.HistoryEventWriter;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A consumer process that crashes or hangs on one particular message. It exits when its standard input is closed. */
@Command(name = "stuck")
public final class StuckMain implements Callable<Integer> {

    public enum ConsumerType {
        /** The Argosy push consumer. */
        PUSH,
        /** The Argosy simple consumer, which can receive several messages of one message group at once. */
        SIMPLE,
        /** The push consumer of the RocketMQ gRPC client. */
        OFFICIAL
    }

    private static final Duration INVISIBLE_DURATION = Duration.ofSeconds(15);
    private static final long CRASH_DELAY_MILLIS = 1_000;
    private static final long HANG_MILLIS = 3_600_000;

    @Option(names = "--endpoints", required = true)
    private String endpoints = "";

    @Option(names = "--facts", required = true, description = "File to create for the history of this process")
    private Path facts = Path.of("facts");

    @Option(names = "--number", required = true, description = "Process number, unique within the run")
    private int number;

    @Option(names = "--stuck", required = true, description = "ID of the message on which the consumer hangs")
    private long stuck;

    @Option(names = "--way", required = true, description = "${COMPLETION-CANDIDATES}")
    private ConsumerType type = ConsumerType.PUSH;

    @Option(names = "--dies", description = "Exit on that message instead of hanging")
    private boolean crashes;

    public static void main(String[] args) {
        Runtime.getRuntime().halt(new CommandLine(new StuckMain()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        DeliveryEventRecorder recorder = new DeliveryEventRecorder(new HistoryEventWriter(facts), number, false);
        switch (type) {
            case PUSH -> {
                var _ = client().pushConsumer(STUCK.groupName())
                        .subscribe(STUCK.topic().topicName())
                        .listener(message ->
                                tryProcess(recorder, message.body()) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE)
                        .build();
            }
            case OFFICIAL ->
                RocketMqChaosConsumers.startPushConsumer(endpoints, STUCK, body -> tryProcess(recorder, body));
            case SIMPLE -> new Thread(() -> receive(recorder), "receive").start();
        }
        while (System.in.read() >= 0) {
            // This process takes no commands and only waits for the end of its input.
        }
        return 0;
    }

    private ArgosyClient client() {
        return ArgosyClient.builder().endpoints(endpoints).build();
    }

    private void receive(DeliveryEventRecorder recorder) {
        try (SimpleConsumer consumer = ArgosyChaosConsumers.simpleConsumer(client(), STUCK)) {
            while (true) {
                try {
                    for (ReceivedMessage message : consumer.receive(32, INVISIBLE_DURATION)) {
                        if (tryProcess(recorder, message.body())) {
                            consumer.ack(message);
                        }
                    }
                } catch (ArgosyException e) {
                    // Unacknowledged messages will be redelivered.
                    PollingWaiter.pause(50);
                }
            }
        }
    }

    private boolean tryProcess(DeliveryEventRecorder recorder, byte[] body) {
        OptionalLong id = recorder.recordDelivery(STUCK, body, 0);
        if (id.isPresent() && id.getAsLong() == stuck) {
            PollingWaiter.pause(crashes ? CRASH_DELAY_MILLIS : HANG_MILLIS);
            Runtime.getRuntime().halt(1);
        }
        id.ifPresent(known -> recorder.recordAckStart(STUCK, known));
        return id.isPresent();
    }
}
