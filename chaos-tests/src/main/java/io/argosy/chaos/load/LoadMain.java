package io.argosy.chaos.load;

import io.argosy.chaos.RocketMqClientFactory;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.HistoryEventWriter;
import io.argosy.client.ArgosyClient;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.LongConsumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A client process of a chaos run. It reads one command per line from standard input: {@code silence} pauses sending,
 * {@code speak} resumes it, and {@code settle} stops it and prints {@code settled} when all sends have completed. The
 * process halts at the end of its input. It does not close its clients, which would wait for their long polls.
 */
@Command(name = "load")
public final class LoadMain implements Callable<Integer> {

    @Option(names = "--official", description = "Use the RocketMQ gRPC client instead of the Argosy Java client")
    private boolean useRocketMq;

    @Option(names = "--endpoints", required = true)
    private String endpoints = "";

    @Option(names = "--facts", required = true, description = "File to create for the history of this process")
    private Path facts = Path.of("facts");

    @Option(names = "--number", required = true, description = "Process number, unique within the run")
    private int number;

    @Option(names = "--rate", required = true, description = "Messages per second")
    private int rate;

    @Option(names = "--seed", required = true)
    private long seed;

    @Option(names = "--sorts", split = ",", required = true)
    private List<ChaosMessageKind> sorts = List.of();

    @Option(names = "--groups", split = ",", required = true)
    private List<ChaosConsumerGroup> groups = List.of();

    @Option(names = "--message-groups", defaultValue = "40")
    private int messageGroups = 40;

    @Option(names = "--patient", description = "Process some FIFO messages very slowly")
    private boolean slowConsumers;

    public static void main(String[] args) {
        Runtime.getRuntime().halt(new CommandLine(new LoadMain()).execute(args));
    }

    /** Halts this process after an error that no injected fault explains. The runner then fails the test. */
    @SuppressWarnings("SystemExitOutsideMain") // All client threads must stop immediately.
    static void fail(Throwable failure) {
        System.err.println("this client cannot continue: " + failure);
        for (StackTraceElement frame : failure.getStackTrace()) {
            System.err.println("    " + frame);
        }
        Runtime.getRuntime().halt(70);
    }

    @Override
    public Integer call() throws Exception {
        HistoryEventWriter log = new HistoryEventWriter(facts);
        DeliveryEventRecorder recorder = new DeliveryEventRecorder(log, number, slowConsumers);
        ChaosMessageGenerator sender = new ChaosMessageGenerator(
                startClients(recorder), number, log, new Random(seed), EnumSet.copyOf(sorts), rate, messageGroups);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String word = input.readLine(); word != null; word = input.readLine()) {
            switch (word) {
                case "silence" -> sender.setPaused(true);
                case "speak" -> sender.setPaused(false);
                case "settle" -> {
                    recorder.stopSlowProcessing();
                    sender.stopAndAwait();
                    System.out.println("settled");
                }
                default -> throw new IllegalArgumentException("unknown command " + word);
            }
        }
        return 0;
    }

    private ChaosProducer startClients(DeliveryEventRecorder recorder) throws Exception {
        LongConsumer committing = id -> recorder.add(HistoryEvent.transactionCommitStarted(id, System.nanoTime()));
        Set<ChaosConsumerGroup> joined = EnumSet.copyOf(groups);
        if (useRocketMq) {
            RocketMqClientFactory client = new RocketMqClientFactory(endpoints, true);
            new RocketMqChaosConsumers(recorder).join(client, joined);
            return new RocketMqChaosProducer(client, committing);
        }
        ArgosyClient client = ArgosyClient.builder().endpoints(endpoints).build();
        new ArgosyChaosConsumers(client, recorder, number).join(joined, seed);
        return new ArgosyChaosProducer(client, committing);
    }
}
