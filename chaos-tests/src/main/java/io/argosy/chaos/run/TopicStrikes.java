package io.argosy.chaos.run;

import io.argosy.chaos.history.Body;
import io.argosy.chaos.history.Fact;
import io.argosy.chaos.history.History;
import io.argosy.chaos.history.RunTopic;
import io.argosy.chaos.history.Sort;
import io.argosy.chaos.run.Strike.Kind;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.SendReceipt;

/** A fault that creates and deletes a topic across a leader change. */
final class TopicStrikes {

    private static final int MESSAGES = 50;
    private static final String TOPIC = "chaos-passing";

    private int number;

    /** Returns the fault. It reuses one topic name, to check that a recreated topic contains no old messages. */
    Strike comeAndGo() {
        return new Strike("a topic is created, the leader killed, the topic read and deleted", Kind.TOPIC, this::run);
    }

    private void run(Arena arena) {
        int place = RunTopic.passingPlace(number++);
        History history = arena.observer().history();
        arena.cluster().argosy("topic", "create", TOPIC, "--queues", "1");
        ArgosyClient client = arena.client();
        try (Producer producer = client.producer().build();
                PullConsumer reader = client.pullConsumer("chaos-checker").build()) {
            QueueRef queue = client.queues(TOPIC).get(0);
            send(producer, history, place, 0);
            ProcessStrikes.KILL_LEADER.action().run(arena);
            send(producer, history, place, MESSAGES);
            long unused = Reading.toEnd(reader, queue, 0, Reading.found(place, history));
        }
        arena.cluster().argosy("topic", "delete", TOPIC, "--yes");
    }

    /** Sends messages as producer 0, a number that no client process has. */
    private void send(Producer producer, History history, int place, int from) {
        for (int i = from; i < from + MESSAGES; i++) {
            long id = (long) number * 2 * MESSAGES + i;
            history.add(Fact.sent(id, Sort.PASSING, 0, System.nanoTime(), 0));
            try {
                SendReceipt receipt = producer.send(Message.of(TOPIC, Body.of(id, 500)));
                history.add(Fact.stored(id, place, receipt.queueOffset(), System.nanoTime()));
            } catch (ArgosyException.UnknownOutcome e) {
                history.add(Fact.unknown(id, System.nanoTime()));
            } catch (ArgosyException e) {
                history.add(Fact.never(id, System.nanoTime()));
            }
        }
    }
}
