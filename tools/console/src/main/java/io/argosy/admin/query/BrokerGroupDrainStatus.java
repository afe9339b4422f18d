package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.DescribeLeftRequest;
import io.argosy.proto.v1.DescribeLeftResponse;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.HeldTopic;
import io.argosy.proto.v1.Left;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * The data and dependencies that still prevent the removal of a broker group, collected from its leader and from the
 * other broker groups.
 *
 * @param retainedMessages the number of stored messages, read or unread
 * @param restorableDeletedTopics the deleted topics that could still be restored
 * @param producersStillSending the producers that still send to this broker group, which forwards their messages to another one, each
 *     with the age of its last send; they do not prevent the removal
 */
public record BrokerGroupDrainStatus(
        String brokerGroup,
        boolean draining,
        List<Left> remainingItems,
        long retainedMessages,
        List<HeldTopic> restorableDeletedTopics,
        SortedMap<String, Duration> producersStillSending) {

    private static final int PRODUCERS_SHOWN_MAX = 10;
    private static final int TOPICS_SHOWN_MAX = 10;

    public static DescribeLeftResponse describe(Group group, AdminClient admin) {
        return admin.request(group, stub -> stub.describeLeft(DescribeLeftRequest.getDefaultInstance()));
    }

    private static GroupFigures requireConsumerGroupStats(ListedGroup group) {
        return group.statistics()
                .orElseThrow(() -> CommandFailure.unreachable(
                        "cannot check the consumer groups of another broker group, because that broker group has"
                                + " no leader; check 'argosy raft status' and try again"));
    }

    /**
     * Determines what remains in the broker group.
     *
     * @throws CommandFailure if any broker group cannot be queried
     */
    public static BrokerGroupDrainStatus fetch(Group group, List<Group> all, AdminClient admin) {
        DescribeLeftResponse own = describe(group, admin);
        Set<String> elsewhere = new HashSet<>();
        Map<String, Set<String>> readers = new HashMap<>();
        Set<String> unstarted = new TreeSet<>(own.getUnstartedGroupsList());
        for (Group other : all) {
            if (other.name().equals(group.name())) {
                continue;
            }
            if (!other.leaving()) {
                admin.forGroup(other).topics().forEach(topic -> elsewhere.add(topic.getName()));
            }
            for (ListedGroup listed : admin.forGroup(other).groups("", true)) {
                GroupFigures reader = requireConsumerGroupStats(listed);
                if (reader.getTopicsCount() > 0 || reader.getClients() > 0) {
                    unstarted.remove(reader.getName());
                }
                reader.getTopicsList()
                        .forEach(topic -> readers.computeIfAbsent(topic, first -> new TreeSet<>())
                                .add(reader.getName()));
            }
        }
        List<Left> items = new ArrayList<>(own.getLeftList());
        for (HeldTopic topic : own.getTopicsList()) {
            Left.Builder about = Left.newBuilder().setTopic(topic.getName());
            if (!elsewhere.contains(topic.getName())
                    && !items.contains(about.setKind(Left.Kind.FIFO_TOPIC).build())
                    && !items.contains(about.setKind(Left.Kind.COMPACTED_TOPIC).build())
                    && !items.contains(about.setKind(Left.Kind.PINNED_TOPIC).build())
                    && !items.contains(about.setKind(Left.Kind.ORDERED_TOPIC).build())) {
                items.add(about.setKind(Left.Kind.ONLY_PLACE).build());
            }
            about.setKind(Left.Kind.UNREAD).setCount(topic.getMessages());
            for (String reader : readers.getOrDefault(topic.getName(), Set.of())) {
                if (topic.getMessages() > 0 && !topic.getReadersList().contains(reader)) {
                    // This consumer group reads the topic in another broker group, but has not read it in the broker
                    // group that is being drained. It still needs the messages stored there. So replace the report
                    // "nobody reads these messages" with "this consumer group has not read them".
                    items.remove(about.clearGroup().build());
                    items.add(about.setGroup(reader).build());
                }
            }
        }
        long retainedMessages =
                own.getTopicsList().stream().mapToLong(HeldTopic::getMessages).sum();
        if (retainedMessages > 0 && !unstarted.isEmpty()) {
            // A consumer group whose topic was deleted needs no message, unless the topic was created again.
            Set<String> hosted =
                    own.getTopicsList().stream().map(HeldTopic::getName).collect(Collectors.toSet());
            all.stream()
                    .flatMap(each -> describe(each, admin).getDeletedTopicsList().stream())
                    .filter(deleted -> !hosted.contains(deleted.getName()))
                    .forEach(deleted -> deleted.getReadersList().forEach(unstarted::remove));
            unstarted.forEach(name -> items.add(Left.newBuilder()
                    .setKind(Left.Kind.UNSTARTED)
                    .setGroup(name)
                    .setCount(retainedMessages)
                    .build()));
        }
        return new BrokerGroupDrainStatus(
                group.name(),
                own.getLeaving(),
                items,
                retainedMessages,
                own.getDeletedTopicsList(),
                activeProducers(group, admin));
    }

    /**
     * Returns the producers that still send to the draining broker group, with the time since each last did. Asks all
     * replicas, because each knows only the sends that it received.
     */
    private static SortedMap<String, Duration> activeProducers(Group group, AdminClient admin) {
        SortedMap<String, Duration> forwardedProducers = new TreeMap<>();
        admin.describeRespondingReplicas(group).stream()
                .flatMap(replica -> replica.getPassedProducersList().stream())
                .forEach(producer -> forwardedProducers.merge(
                        producer.getClientId(),
                        Duration.ofMillis(producer.getAgeMillis()),
                        BinaryOperator.minBy(Comparator.naturalOrder())));
        return forwardedProducers;
    }

    /** Returns a warning about producers that still send to the broker group, if there are any. */
    public Optional<String> activeProducersWarning() {
        if (producersStillSending.isEmpty()) {
            return Optional.empty();
        }
        String producers = producersStillSending.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .limit(PRODUCERS_SHOWN_MAX)
                .map(last -> System.lineSeparator() + "  " + ControlCharEscaper.escape(last.getKey()) + ", last "
                        + last.getValue().toSeconds() + " s ago")
                .collect(Collectors.joining());
        return Optional.of("warning: " + brokerGroup + " still forwards the sends of "
                + TextFormatting.formatCount(producersStillSending.size(), "producer")
                + ". Restart Node.js producers: they never refresh their route, so they fail once the broker"
                + " group is removed. Go and Rust producers switch within 30 s of the removal." + producers);
    }

    /**
     * Describes the data that removing the broker group would destroy: messages that were already consumed, and deleted
     * topics that could still be restored. Such data does not block the removal. Returns empty if there is none.
     */
    public Optional<String> describeDataLoss() {
        List<String> lost = new ArrayList<>();
        if (retainedMessages > 0) {
            lost.add(TextFormatting.formatCount(retainedMessages, "message")
                    + " that all consumer groups have read, but that could still be replayed");
        }
        if (!restorableDeletedTopics.isEmpty()) {
            lost.add(TextFormatting.formatCount(restorableDeletedTopics.size(), "deleted topic")
                    + " that could still be restored: "
                    + restorableDeletedTopics.stream()
                            .sorted(Comparator.comparingLong(HeldTopic::getMessages)
                                    .reversed())
                            .limit(TOPICS_SHOWN_MAX)
                            .map(topic -> topic.getName() + " with "
                                    + TextFormatting.formatCount(topic.getMessages(), "message"))
                            .collect(Collectors.joining(", "))
                    + (restorableDeletedTopics.size() > TOPICS_SHOWN_MAX
                            ? ", and more that 'argosy topic list --deleted' shows"
                            : ""));
        }
        return lost.isEmpty() ? Optional.empty() : Optional.of("this deletes " + String.join(", and ", lost));
    }

    public OutputFields<Left> remainingItemFields() {
        return new OutputFields<Left>()
                .json("kind", left -> left.getKind().name().toLowerCase(Locale.ROOT))
                .jsonIfSet("topic", Left::getTopic)
                .jsonIfSet("group", Left::getGroup)
                .json("count", Left::getCount)
                .json("more", Left::getMore)
                .json("until", left -> endTime(left).map(Instant::toString))
                .json("text", this::text);
    }

    private static Optional<Instant> endTime(Left left) {
        return Optional.of(left.getUntilMillis())
                .filter(millis -> millis > 0)
                .map(millis -> Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS));
    }

    /** Describes everything that still prevents the broker group's removal, one item per line. */
    public String text() {
        return remainingItems.stream()
                .map(left -> "  " + text(left))
                .collect(Collectors.joining(System.lineSeparator()));
    }

    /** Describes one item that prevents the broker group's removal, and what the operator can do about it. */
    private String text(Left left) {
        String here = " --broker-group " + brokerGroup;
        String topic = "topic " + left.getTopic();
        String until = endTime(left).map(Instant::toString).orElse("?");
        return switch (left.getKind()) {
            case UNREAD ->
                TextFormatting.formatCount(left.getCount(), "message") + " of " + topic
                        + (left.getGroup().isEmpty()
                                ? " that no consumer group reads. Consume them with a consumer group, or wait until they expire"
                                : " that " + left.getGroup()
                                        + " has not read. Wait for its consumers. If it no longer needs them: argosy group seek "
                                        + ShellQuoting.quote(left.getGroup()) + " " + left.getTopic() + " --to-latest"
                                        + here);
            case UNSTARTED ->
                TextFormatting.formatCount(left.getCount(), "message") + " that " + left.getGroup()
                        + " may need, because that consumer group reads no existing topic. Start its"
                        + " consumers. If it needs no existing message: argosy group alter "
                        + ShellQuoting.quote(left.getGroup())
                        + " --from latest";
            case DELAYED ->
                TextFormatting.formatCount(left.getCount(), "delayed message") + ", the last one due at " + until
                        + (left.getMore() ? " or later" : "")
                        + ". Wait until they are delivered. To see them: argosy timer list";
            case TRANSACTIONS ->
                (left.getMore() ? "at least " : "") + TextFormatting.formatCount(left.getCount(), "open transaction")
                        + ". Wait, or commit or roll them back: argosy txn list";
            case LETTERS ->
                TextFormatting.formatCount(left.getCount(), "dead letter") + " of " + left.getGroup()
                        + ": argosy dlq redrive " + left.getGroup() + " --only-this-group" + here;
            case FIFO_TOPIC ->
                topic + " is a FIFO topic and cannot move to another broker group. Delete the topic once it has"
                        + " been consumed. Alternatively, keep the broker group and move it to other machines:"
                        + " argosy raft replace";
            case COMPACTED_TOPIC ->
                topic + " is compacted and cannot move to another broker group. Copy its messages to a new topic, and"
                        + " delete it. Alternatively, keep the broker group and move it to other machines:"
                        + " argosy raft replace";
            case PINNED_TOPIC -> TopicPlacementPolicy.pinnedTopicText(left.getTopic());
            case KAFKA_TRANSACTIONS ->
                "Kafka transactions with other broker groups have not ended (" + left.getCount()
                        + "); stop their producers: argosy txn list";
            case ORDERED_TOPIC -> OrderedTopics.fixedHostsText(left.getTopic());
            case ONLY_PLACE ->
                topic + " has no queues in a remaining broker group: argosy broker-group drain " + brokerGroup;
            case HOME ->
                "this is the home broker group, which handles changes to users and permissions. Select"
                        + " another home: argosy cluster home OTHER";
            case OLD_ROUTES ->
                TextFormatting.formatCount(left.getCount(), "producer") + " may have old routes until " + until;
            case KIND_UNSPECIFIED, UNRECOGNIZED ->
                "data that this version of argosy does not recognize; upgrade the CLI for details";
        };
    }
}
