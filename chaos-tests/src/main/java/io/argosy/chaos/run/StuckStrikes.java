package io.argosy.chaos.run;

import io.argosy.chaos.Patience;
import io.argosy.chaos.history.Body;
import io.argosy.chaos.history.Fact;
import io.argosy.chaos.history.Group;
import io.argosy.chaos.history.History;
import io.argosy.chaos.history.RunTopic;
import io.argosy.chaos.history.Sort;
import io.argosy.chaos.load.StuckMain;
import io.argosy.chaos.load.StuckMain.Way;
import io.argosy.chaos.run.Observer.Library;
import io.argosy.chaos.run.Strike.Kind;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Faults in which a poison message blocks its message group. The messages behind it must eventually be delivered and
 * must not be dead-lettered. The final check reports any that are missing.
 */
final class StuckStrikes {

    private static final int WAITING = 10;
    private static final int DEATHS_MAX = 8;

    /**
     * The timeout for the message group to resume. The broker drops a dead consumer after 12 s and retries after 1 s.
     */
    private static final Duration GOES_ON = Duration.ofSeconds(60);

    static final Strike MOVED =
            new Strike("an operator moves a message that a consumer never gets done with", Kind.CLIENT, arena -> {
                Line line = send(arena);
                try (Consumer consumer = new Consumer(arena, line, Way.PUSH, false)) {
                    Patience.await("the consumer has the message", () -> arena.came(line.stuck));
                    // Record the delivery as failed, because the move revokes it.
                    Fact failed = Fact.failed(Group.STUCK, line.stuck, System.nanoTime());
                    arena.observer().history().add(failed.by(consumer.number));
                    ReceivedMessage message = find(arena, line.stuck);
                    String queue = Integer.toString(message.queue().queueId());
                    String offset = Long.toString(message.queueOffset());
                    arena.cluster().argosy("dlq", "move", Group.STUCK.title(), RunTopic.STUCK.title(), queue, offset);
                    boolean unusedToo = Patience.comes(GOES_ON, () -> line.wasReleased(arena));
                }
            });

    static final Strike PUSHED = new Strike(
            "a message ends each push consumer that works on it",
            Kind.CLIENT,
            arena -> die(arena, arena.clients().hasOfficial() ? Way.OFFICIAL : Way.PUSH));

    static final Strike RECEIVED = new Strike(
            "a message ends each simple consumer that works on it", Kind.CLIENT, arena -> die(arena, Way.SIMPLE));

    private StuckStrikes() {}

    /** The IDs of a poison message and of the messages behind it in its message group. */
    private record Line(long stuck, List<Long> waiting) {
        boolean wasReleased(Arena arena) {
            return waiting.stream().allMatch(arena::came);
        }
    }

    /**
     * Finds a message's queue and offset by scanning, because the send receipt of a FIFO message does not name the
     * queue.
     */
    private static ReceivedMessage find(Arena arena, long id) {
        List<ReceivedMessage> found = new ArrayList<>();
        try (PullConsumer reader = arena.client().pullConsumer("chaos-checker").build()) {
            for (QueueRef queue : arena.client().queues(Group.STUCK.topic().title())) {
                long unused = Reading.toEnd(reader, queue, reader.beginningOffset(queue), message -> {
                    if (Body.id(message.body()).equals(OptionalLong.of(id))) {
                        found.add(message);
                    }
                });
            }
        }
        return found.get(0);
    }

    private static Line send(Arena arena) {
        long producer = arena.clients().newNumber();
        long stuck = producer << 32;
        List<Long> waiting = new ArrayList<>();
        try (Producer sending = arena.client().producer().build()) {
            send(arena, sending, stuck, Sort.STUCK);
            for (long id = stuck + 1; id <= stuck + WAITING; id++) {
                send(arena, sending, id, Sort.WAITING);
                waiting.add(id);
            }
            return new Line(stuck, waiting);
        }
    }

    private static void send(Arena arena, Producer producer, long id, Sort sort) {
        History history = arena.observer().history();
        history.add(Fact.sent(id, sort, 0, System.nanoTime(), 0));
        SendReceipt unused = producer.send(Message.builder(Group.STUCK.topic().title(), Body.of(id, 100))
                .messageGroup("stuck-" + (id >>> 32))
                .build());
        history.add(Fact.stored(id, System.nanoTime()));
    }

    private static void die(Arena arena, Way way) {
        Line line = send(arena);
        for (int i = 0; i < DEATHS_MAX && !line.wasReleased(arena); i++) {
            try (Consumer consumer = new Consumer(arena, line, way, true)) {
                boolean unused = Patience.comes(GOES_ON, () -> !consumer.process.isAlive() || line.wasReleased(arena));
            }
        }
    }

    /** A consumer process that runs for the duration of the fault. */
    private static final class Consumer implements AutoCloseable {

        private final Arena arena;
        private final int number;
        private final Process process;

        Consumer(Arena arena, Line line, Way way, boolean dies) {
            this.arena = arena;
            this.number = arena.clients().newNumber();
            List<String> options =
                    new ArrayList<>(List.of("--stuck", Long.toString(line.stuck), "--way", way.toString()));
            if (dies) {
                options.add("--dies");
            }
            Library library = way == Way.OFFICIAL ? Library.OFFICIAL : Library.ARGOSY;
            this.process = arena.clients().start(StuckMain.class, library, number, options);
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
            arena.observer().history().clientDied(number, System.nanoTime());
        }
    }
}
