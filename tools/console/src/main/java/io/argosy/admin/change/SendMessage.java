package io.argosy.admin.change;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ConnectionFailureProbe;
import io.argosy.admin.MissingTopicErrors;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.TopicBrowser;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.Partitions;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.QueueRef;
import io.argosy.client.SendReceipt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Sends one message, and waits until a majority of the replicas has stored it. */
public record SendMessage(Message message, UnaryOperator<Producer.Builder> producerSettings) implements ClusterChange {

    /** Short, because a machine that sends messages may be unable to reach the admin ports. */
    private static final Duration DELETED_TOPIC_LOOKUP_TIMEOUT = Duration.ofSeconds(3);

    public SendMessage(Message message, Compression compression) {
        this(message, producer -> producer.compression(compression));
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        return send(admin.config(), fanOut::printNote);
    }

    /** Sends the message through the ordinary client, so that no admin credentials are needed. */
    public ChangeResult send(ClusterConnectionConfig cluster, Consumer<String> notes) {
        String topic = message.topic();
        try (RetryingClusterClient client = cluster.client()) {
            Optional<String> created = topicToAutoCreate(client, topic, cluster);
            SendReceipt receipt;
            try (Producer producer = producerSettings.apply(client.producer()).build()) {
                receipt = producer.send(message);
            } catch (ArgosyException e) {
                throw toCliFailure(e, topic, cluster);
            }
            created.ifPresent(name -> reportTopicCreation(name, cluster, notes));
            OptionalInt level = message.priority().isPresent() && !receipt.isDuplicate()
                    ? reportCappedPriority(client, topic, message.priority().getAsInt(), notes)
                    : OptionalInt.empty();
            ObjectNode body = JsonDocuments.newObject()
                    .put("messageId", receipt.messageId())
                    .put("topic", topic)
                    .put("brokerGroup", receipt.queue().group())
                    .put("queueId", receipt.queue().queueId())
                    .put("queueOffset", receipt.queueOffset())
                    .put("duplicate", receipt.isDuplicate());
            receipt.recallHandle().ifPresent(handle -> body.put("recallHandle", handle));
            Optional<Integer> partition = Optional.of(
                            client.request(asked -> asked.partitionMap(topic)).indexOf(receipt.queue()))
                    .filter(index -> index >= 0);
            partition.ifPresent(number -> body.put("partition", number));
            // A chosen ID such as 1 looks like a count, but scripts expect the ID directly after "stored".
            String idNote = message.id().isPresent() ? " (" + receipt.messageId() + " is the message ID)" : "";
            return new ChangeResult(
                    "SendReceipt",
                    body,
                    describe(receipt, level, partition, TopicBrowser.brokerGroupCount(client, topic) > 1) + idNote);
        }
    }

    /** @param multiGroup whether the topic spans several broker groups, so that the text must name one */
    private String describe(SendReceipt receipt, OptionalInt level, Optional<Integer> partition, boolean multiGroup) {
        String stored = receipt.isDuplicate()
                ? "duplicate: nothing was stored, because an earlier send stored " + receipt.messageId()
                : "stored " + receipt.messageId();
        if (receipt.recallHandle().isPresent() || (receipt.isDuplicate() && receipt.queueOffset() < 0)) {
            return stored + " as a delayed message"
                    + receipt.recallHandle()
                            .map(handle -> "; to cancel it, run 'argosy timer recall " + handle + "'")
                            .orElse("");
        }
        String queue = receipt.queue().queueId() < 0
                ? "the queue of its " + (message.priority().isPresent() ? "priority" : "message group")
                : Partitions.label(
                        partition, receipt.queue().group(), receipt.queue().queueId());
        return stored + " in " + (level.isPresent() ? "priority level " + level.getAsInt() : queue)
                + (multiGroup && partition.isEmpty()
                        ? " of broker group " + receipt.queue().group()
                        : "") + " at offset "
                + receipt.queueOffset() + (receipt.isDuplicate() ? "" : ", by a majority of replicas");
    }

    /**
     * Returns the topic's full name if it does not exist yet, so that the send will auto-create it. The user is told
     * about that, because the name may be mistyped.
     */
    public static Optional<String> topicToAutoCreate(
            RetryingClusterClient client, String topic, ClusterConnectionConfig cluster) {
        try {
            long _ = client.request(
                    cluster.timeout().dividedBy(2),
                    asked -> TopicBrowser.firstOffset(asked, asked.queues(topic).get(0)));
            return Optional.empty();
        } catch (ArgosyException e) {
            // The send will report any other error.
            return e.code() == MissingTopicErrors.TOPIC_NOT_FOUND
                    ? Optional.of(MissingTopicErrors.qualifiedTopicName(e, topic, cluster))
                    : Optional.empty();
        } catch (CommandFailure noResponse) {
            return Optional.empty(); // The send will report the unreachable cluster.
        }
    }

    /** Warns if a priority that was sent exceeds the topic's highest level. Returns its level, if that is known. */
    public static OptionalInt reportCappedPriority(
            RetryingClusterClient client, String topic, int priority, Consumer<String> notes) {
        try {
            int highest = client.requestOnce(asked -> asked.queues(topic)).stream()
                    .mapToInt(QueueRef::queueId)
                    .max()
                    .orElse(priority);
            if (priority > highest) {
                notes.accept("argosy: priority " + priority + " is delivered at level " + highest
                        + ", the highest level of topic " + topic);
            }
            return OptionalInt.of(Math.min(priority, highest));
        } catch (ArgosyException e) {
            notes.accept("argosy: cannot check the priority levels of topic " + topic + ": " + e.getMessage());
            return OptionalInt.empty();
        }
    }

    /** Reports an auto-created topic. With admin credentials, also warns if a deleted topic has the same name. */
    public static void reportTopicCreation(String topic, ClusterConnectionConfig cluster, Consumer<String> notes) {
        notes.accept("argosy: created topic " + topic);
        if (cluster.hasAdminCredentials()) {
            try (AdminClient admin = AdminClient.open(cluster.nonInteractive(), DELETED_TOPIC_LOOKUP_TIMEOUT)) {
                DeletedResource.Kind.TOPIC
                        .recreationWarnings(admin, admin.groups(), List.of(topic))
                        .forEach(notes);
            } catch (CommandFailure | ArgosyException e) {
                notes.accept("argosy: cannot check for a deleted topic with that name: " + e.getMessage());
            }
        }
    }

    /**
     * Converts a send failure into a CLI error. For "busy" and "unknown outcome" failures, adds a hint that the broker
     * group may have no leader, unless the failure came from a leader.
     */
    public static RuntimeException toCliFailure(
            ArgosyException failure, String topic, ClusterConnectionConfig cluster) {
        if (failure instanceof ArgosyException.Refused) {
            return MissingTopicErrors.explain(failure, topic, cluster);
        }
        if (failure instanceof ArgosyException.Busy busy && !busy.mayLackLeader()) {
            return CommandFailure.rejected(failure.getMessage());
        }
        return failure instanceof ArgosyException.Busy || failure instanceof ArgosyException.UnknownOutcome
                ? CommandFailure.failed(failure.getMessage() + ConnectionFailureProbe.NO_LEADER_HINT)
                : failure;
    }
}
