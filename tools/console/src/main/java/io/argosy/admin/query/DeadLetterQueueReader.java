package io.argosy.admin.query;

import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.MissingTopicErrors;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.TopicBrowser;
import io.argosy.client.ArgosyException;
import io.argosy.client.ReceivedMessage;
import io.argosy.proto.v2.Code;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Reads the messages that are currently in a consumer group's dead-letter queue. */
public final class DeadLetterQueueReader {

    private DeadLetterQueueReader() {}

    /**
     * Reads the dead-letter queue from the given start position.
     *
     * @param wantsMore receives each message, and returns whether to continue
     */
    public static void read(
            ClusterConnectionConfig config,
            String group,
            TopicBrowser.StartPosition start,
            Predicate<ReceivedMessage> wantsMore) {
        try (RetryingClusterClient client = config.client();
                TopicBrowser browser =
                        new TopicBrowser(client, ResourceNames.DEAD_LETTER_PREFIX + group, Set.of(), "", start, null)) {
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
}
