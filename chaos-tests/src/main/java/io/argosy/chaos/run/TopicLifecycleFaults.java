package io.argosy.chaos.run;

import io.argosy.chaos.QueueReader;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.ChaosMessageKind;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.TestMessageBody;
import io.argosy.chaos.run.ChaosFault.Kind;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.SendReceipt;

/** A fault that creates and deletes a topic across a leader change. */
final class TopicLifecycleFaults {

    private static final int MESSAGES = 50;
    private static final String TOPIC = "chaos-passing";

    private int topicGeneration;

    /**
     * Returns a fault that creates a topic, kills the leader, and then reads and deletes the topic. The topic name is
     * the same every time, to check that a recreated topic contains no old messages.
     */
    ChaosFault createAndDelete() {
        return new ChaosFault(
                "a topic is created, the leader killed, the topic read and deleted", Kind.TOPIC, this::run);
    }

    private void run(FaultInjectionContext context) {
        int place = ChaosTopic.temporaryTopicQueueKey(topicGeneration++);
        ChaosHistoryChecker history = context.tailer().history();
        context.cluster().runCli("topic", "create", TOPIC, "--queues", "1");
        ArgosyClient client = context.client();
        try (Producer producer = client.producer().build();
                PullConsumer reader = client.pullConsumer("chaos-checker").build()) {
            QueueRef queue = client.queues(TOPIC).get(0);
            send(producer, history, place, 0);
            BrokerProcessFaults.KILL_LEADER.action().run(context);
            send(producer, history, place, MESSAGES);
            QueueReader.readToEnd(reader, queue, 0, FinalQueueReader.storedMessageRecorder(place, history));
        }
        context.cluster().runCli("topic", "delete", TOPIC, "--yes");
    }

    /** Sends and records messages as producer 0, so that their IDs cannot collide with those of a client process. */
    private void send(Producer producer, ChaosHistoryChecker history, int place, int from) {
        for (int i = from; i < from + MESSAGES; i++) {
            long id = (long) topicGeneration * 2 * MESSAGES + i;
            history.add(HistoryEvent.sent(id, ChaosMessageKind.PASSING, 0, System.nanoTime(), 0));
            try {
                SendReceipt receipt = producer.send(Message.of(TOPIC, TestMessageBody.of(id, 500)));
                history.add(HistoryEvent.stored(id, place, receipt.queueOffset(), System.nanoTime()));
            } catch (ArgosyException.UnknownOutcome e) {
                history.add(HistoryEvent.sendOutcomeUnknown(id, System.nanoTime()));
            } catch (ArgosyException e) {
                history.add(HistoryEvent.notStored(id, System.nanoTime()));
            }
        }
    }
}
