package io.argosy.admin.query;

import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.MissingTopicErrors;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.TopicBrowser;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ReceivedMessage;
import io.argosy.proto.v2.Code;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reads the messages that are currently in a consumer group's dead-letter queue. */
public final class DeadLetterQueueReader {

    private DeadLetterQueueReader() {}

    /**
     * Reads the dead-letter queue from the given start position.
     *
     * @param fanOut learns of the broker groups that are skipped because they are down
     * @param wantsMore receives each message, and returns whether to continue
     */
    public static void read(
            ClusterConnectionConfig config,
            BrokerGroupFanOut fanOut,
            String group,
            TopicBrowser.StartPosition start,
            Predicate<ReceivedMessage> wantsMore) {
        String topic = ResourceNames.DEAD_LETTER_PREFIX + group;
        try (RetryingClusterClient client = config.client();
                TopicBrowser browser =
                        new TopicBrowser(client, topic, start, skipDownGroups(config, fanOut, client, topic))) {
            long lastReceivedNanos = System.nanoTime();
            while (!browser.hasReadPreexistingMessages()) {
                Optional<List<ReceivedMessage>> next = browser.next(Duration.ofMillis(500), true);
                if (next.filter(deadLetters -> !deadLetters.isEmpty()).isPresent()) {
                    lastReceivedNanos = System.nanoTime();
                } else if (System.nanoTime() - lastReceivedNanos
                        > config.timeout().toNanos()) {
                    throw CommandFailure.unreachable(
                            "the dead-letter queue cannot be read now: run 'argosy cluster status' to find the cause");
                }
                if (!next.orElse(List.of()).stream().allMatch(wantsMore)) {
                    return;
                }
            }
        } catch (ArgosyException.Refused e) {
            if (e.code() == Code.ILLEGAL_TOPIC_VALUE) {
                CommandFailure.rejectIfPresent(ResourceNames.kafkaGroupNameError(group));
                CommandFailure.rejectIfPresent(ResourceNames.groupNameError(group)
                        .map(rule -> "consumer group " + group
                                + " has no dead-letter queue, because only Kafka consumers can use its name. For other consumers, the name is invalid: "
                                + rule));
            }
            if (e.code() != MissingTopicErrors.TOPIC_NOT_FOUND) {
                throw e;
            }
            MissingTopicErrors.requireBrokerGroups(config);
        }
    }

    /** Reports the broker groups that are known to be down and serve no queue of the topic, and returns their names. */
    private static Set<String> skipDownGroups(
            ClusterConnectionConfig config, BrokerGroupFanOut fanOut, RetryingClusterClient client, String topic) {
        List<Group> down = KnownOutages.mark(config, client.describe().groups()).stream()
                .filter(KnownOutages::isDown)
                .toList();
        List<Supplier<Boolean>> served =
                ParallelRequests.start(down, group -> servesQueue(config, client, group, topic));
        Set<String> skipped = new HashSet<>();
        for (int i = 0; i < down.size(); i++) {
            if (!served.get(i).get()) {
                skipped.add(down.get(i).name());
                fanOut.reportUnreachable(
                        config, down.get(i), CommandFailure.unreachable("its dead-letter messages cannot be read"));
            }
        }
        return skipped;
    }

    /** A route can omit a broker group that is down, so the absence of a queue does not mean that there is none. */
    private static boolean servesQueue(
            ClusterConnectionConfig config, RetryingClusterClient client, Group group, String topic) {
        try {
            return client.request(
                    config.probeTimeout(),
                    asked -> asked.queues(topic).stream()
                            .filter(queue -> queue.group().equals(group.name()))
                            .findFirst()
                            .map(queue -> TopicBrowser.firstOffset(asked, queue))
                            .isPresent());
        } catch (ArgosyException | CommandFailure e) {
            return false; // If the cause is not the outage, reading the other queues reports it.
        }
    }
}
