package io.argosy.broker.docs;

import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Builds the table of limits from the constants that enforce them, most of which are not public. */
final class LimitsTable {

    private enum Unit {
        COUNT,
        BYTES,
        /** A {@link Duration}, or a number of milliseconds. */
        TIME
    }

    /** @param constants the maximum, or the minimum and the maximum, as {@code Class#FIELD} below {@code io.argosy} */
    private record Limit(String subject, Unit unit, List<String> constants) {

        Limit(String subject, Unit unit, String... constants) {
            this(subject, unit, List.of(constants));
        }
    }

    private static final List<Limit> LIMITS = List.of(
            new Limit("Message body size", Unit.BYTES, "broker.leader.publish.MessageValidator#BODY_BYTES_MAX"),
            new Limit("Request size", Unit.BYTES, "server.listener.ClientListenerFactory#REQUEST_BYTES_MAX"),
            new Limit("Messages per request", Unit.COUNT, "server.listener.ClientListenerFactory#MESSAGES_MAX"),
            new Limit(
                    "Fields in a gRPC request other than a send",
                    Unit.COUNT,
                    "wire.grpc.ProtobufFieldLimit#FIELDS_MAX"),
            new Limit(
                    "Header size of a remoting request",
                    Unit.BYTES,
                    "server.remoting.RemotingConnection#HEADER_BYTES_MAX"),
            new Limit(
                    "Size of a Kafka Produce request",
                    Unit.BYTES,
                    "broker.protocol.kafka.LargeProduceRequest#BYTES_MAX"),
            new Limit(
                    "Size of any other Kafka request",
                    Unit.BYTES,
                    "broker.protocol.kafka.KafkaConnection#FRAME_BYTES_MAX"),
            new Limit("Fields in a Kafka request", Unit.COUNT, "broker.protocol.kafka.RequestDecoder#FIELDS_MAX"),
            new Limit(
                    "Elements per array in a Kafka request",
                    Unit.COUNT,
                    "broker.protocol.kafka.RequestDecoder#ARRAY_ELEMENTS_MAX"),
            new Limit(
                    "Size of a Kafka response without its records",
                    Unit.BYTES,
                    "broker.protocol.kafka.ResponseEncoder#FIELD_BYTES_MAX"),
            new Limit(
                    "Bytes in a Kafka transactional ID",
                    Unit.COUNT,
                    "wire.name.ResourceNames#TRANSACTIONAL_ID_BYTES_MAX"),
            new Limit(
                    "Remembered Kafka transactional IDs",
                    Unit.COUNT,
                    "broker.state.transaction.TransactionalIdStore#IDS_MAX"),
            new Limit(
                    "Memory for open Kafka transactions",
                    Unit.BYTES,
                    "broker.state.transaction.ProducerTransactionTable#OPEN_BYTES_MAX"),
            new Limit(
                    "User properties per message, except from remoting producers",
                    Unit.COUNT,
                    "wire.name.MessageAttributeRules#PROPERTIES_MAX"),
            new Limit(
                    "Total size of a message's properties, tag and keys",
                    Unit.BYTES,
                    "wire.name.MessageAttributeRules#BYTES_MAX"),
            new Limit(
                    "The same size for a message from a remoting producer",
                    Unit.BYTES,
                    "wire.name.RemotingAttributeRules#BYTES_MAX"),
            new Limit(
                    "Message group length",
                    Unit.BYTES,
                    "broker.leader.publish.MessageValidator#MESSAGE_GROUP_BYTES_MAX"),
            new Limit("Message ID length", Unit.BYTES, "broker.leader.publish.MessageValidator#MESSAGE_ID_BYTES_MAX"),
            new Limit("Delay of a delayed message", Unit.TIME, "broker.leader.timer.DelayedMessageAdmission#DELAY_MAX"),
            new Limit(
                    "Waiting delayed and half messages per broker group",
                    Unit.COUNT,
                    "broker.leader.retention.PendingMessageBudget#MESSAGES_MAX"),
            new Limit(
                    "Total size of waiting delayed and half messages per broker group",
                    Unit.BYTES,
                    "broker.leader.retention.PendingMessageBudget#BYTES_MAX"),
            new Limit("Topics in an atomic send", Unit.COUNT, "broker.leader.publish.AtomicSendPublisher#TOPICS_MAX"),
            new Limit("Characters in a topic name", Unit.COUNT, "wire.name.ResourceNames#TOPIC_CHARS_MAX"),
            new Limit("Characters in a consumer group name", Unit.COUNT, "wire.name.ResourceNames#GROUP_CHARS_MAX"),
            new Limit(
                    "Bytes in the name of a consumer group with only Kafka consumers",
                    Unit.COUNT,
                    "wire.name.ResourceNames#KAFKA_GROUP_BYTES_MAX"),
            new Limit(
                    "Characters in a RocketMQ or Argosy client ID",
                    Unit.COUNT,
                    "wire.protocol.ClientHeaders#CLIENT_ID_CHARS_MAX"),
            new Limit("Queues per topic in one broker group", Unit.COUNT, "broker.state.topic.TopicLimits#QUEUES_MAX"),
            new Limit(
                    "Partitions of a pinned topic on several broker groups",
                    Unit.COUNT,
                    "wire.route.PartitionMap#PARTITIONS_MAX"),
            new Limit("Queues per broker group", Unit.COUNT, "broker.state.topic.TopicTable#BROKER_GROUP_QUEUES_MAX"),
            new Limit(
                    "Retention period, unless it is `forever`",
                    Unit.TIME,
                    "broker.state.topic.TopicLimits#RETENTION_MIN",
                    "broker.state.topic.TopicLimits#RETENTION_MAX"),
            new Limit(
                    "Reserve of a topic or namespace", Unit.BYTES, "broker.state.topic.TopicLimits#RESERVE_BYTES_MAX"),
            new Limit(
                    "Deleted topics, or deleted consumer groups, that can be restored",
                    Unit.COUNT,
                    "broker.state.command.UndoWindow#SOFT_DELETED_MAX"),
            new Limit(
                    "Messages per receive, RocketMQ gRPC clients",
                    Unit.COUNT,
                    "broker.protocol.rocketmq.ReceiveAndPullFieldCodec#BATCH_MAX"),
            new Limit(
                    "Messages per receive, push consumer of the RocketMQ Java gRPC client",
                    Unit.COUNT,
                    "wire.protocol.PushBatchSizePolicy#MESSAGES_MAX"),
            new Limit("Messages per receive, Argosy simple consumer", Unit.COUNT, "broker.api.ReadLimits#MESSAGES_MAX"),
            new Limit(
                    "Messages per receive, Argosy push consumer",
                    Unit.COUNT,
                    "wire.protocol.RangeDelivery#RECEIVE_MESSAGES_MAX"),
            new Limit(
                    "In-flight messages per consumer group and topic",
                    Unit.COUNT,
                    "broker.leader.leases.ConsumeConfig#PENDING_UPDATES_MAX"),
            new Limit(
                    "Invisible duration",
                    Unit.TIME,
                    "broker.leader.consume.ConsumeValidator#RECEIVE_INVISIBLE_MILLIS_MIN",
                    "broker.leader.consume.ConsumeValidator#INVISIBLE_MILLIS_MAX"),
            new Limit(
                    "Acknowledgement timeout",
                    Unit.TIME,
                    "broker.state.command.ConsumerGroupSettings#ACK_TIMEOUT_MIN",
                    "broker.state.command.ConsumerGroupSettings#ACK_TIMEOUT_MAX"),
            new Limit(
                    "Time for which an Argosy push consumer renews a lease",
                    Unit.TIME,
                    "wire.protocol.LeaseRenewalTerms#TOTAL_LEASE_MAX"),
            new Limit(
                    "Topics per RocketMQ gRPC or Argosy consumer",
                    Unit.COUNT,
                    "server.session.ClientSettingsNegotiator#SUBSCRIPTIONS_MAX"),
            new Limit(
                    "Characters in all filters of a consumer",
                    Unit.COUNT,
                    "server.session.ClientSettingsNegotiator#FILTER_CHARACTERS_MAX"),
            new Limit("Tags in a tag filter", Unit.COUNT, "broker.state.filter.MessageFilter#TAGS_MAX"),
            new Limit("Characters in a tag filter", Unit.COUNT, "broker.state.filter.MessageFilter#TAG_CHARACTERS_MAX"),
            new Limit("Characters in an SQL filter", Unit.COUNT, "broker.state.filter.SqlParser#LENGTH_MAX"),
            new Limit("Operators and operands in an SQL filter", Unit.COUNT, "broker.state.filter.SqlParser#NODES_MAX"),
            new Limit("Nesting depth of an SQL filter", Unit.COUNT, "broker.state.filter.SqlParser#DEPTH_MAX"),
            new Limit(
                    "Characters stored of a consumer's failure reason",
                    Unit.COUNT,
                    "wire.protocol.ConsumerFailureText#CHARS_MAX"),
            new Limit("Size of an access token", Unit.BYTES, "wire.access.BearerTokens#TOKEN_CHARS_MAX"),
            new Limit("Token issuers", Unit.COUNT, "wire.access.TokenIssuers#ISSUERS_MAX"),
            new Limit(
                    "Total size of all users and permissions",
                    Unit.BYTES,
                    "wire.access.ClusterSettingsValidator#SETTINGS_BYTES_MAX"));

    private LimitsTable() {}

    static String markdown() throws ReflectiveOperationException {
        StringBuilder table = new StringBuilder("| Subject | Maximum or range |\n|---|---|\n");
        for (Limit limit : LIMITS) {
            List<String> values = new ArrayList<>();
            for (String constant : limit.constants()) {
                values.add(format(limit.unit(), readConstant(constant)));
            }
            table.append("| " + limit.subject() + " | " + String.join(" to ", values) + " |\n");
        }
        return table.toString();
    }

    private static long readConstant(String constant) throws ReflectiveOperationException {
        String[] parts = constant.split("#", -1);
        Field field = Class.forName("io.argosy." + parts[0]).getDeclaredField(parts[1]);
        field.setAccessible(true);
        Object value = Objects.requireNonNull(field.get(null));
        return value instanceof Duration duration ? duration.toMillis() : ((Number) value).longValue();
    }

    private static String format(Unit unit, long value) {
        return switch (unit) {
            case COUNT -> String.format(Locale.ROOT, "%,d", value);
            case BYTES -> formatInLargestUnit(value, List.of("bytes", "KiB", "MiB", "GiB"), 1024, 1024, 1024);
            case TIME -> formatInLargestUnit(value, List.of("ms", "s", "min", "h", "days"), 1000, 60, 60, 24);
        };
    }

    private static String formatInLargestUnit(long value, List<String> units, int... factors) {
        long amount = value;
        int unit = 0;
        while (unit < factors.length && amount % factors[unit] == 0) {
            amount /= factors[unit++];
        }
        return format(Unit.COUNT, amount) + " " + units.get(unit);
    }
}
