package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.GroupMeasurements;
import io.argosy.proto.v1.ClientEnd;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v2.ClientType;
import io.argosy.wire.protocol.ShareConsumerTerms;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Lists connected and recently disconnected clients, with one row for each broker group that a client uses.
 *
 * @param group a consumer group, or empty for all clients
 */
public record ListClients(String group) implements ClusterQuery.Admin<ListResult<ListClients.Row>> {

    /**
     * One client in one broker group.
     *
     * @param now when the response was received
     */
    public record Row(ClientInfo client, String brokerGroup, Instant now) {
        public boolean isConnected() {
            return client.getEnd() == ClientEnd.CLIENT_END_NONE;
        }

        public Instant toInstant(long millisAgo) {
            return now.minusMillis(millisAgo).truncatedTo(ChronoUnit.SECONDS);
        }

        /** Extracts a value from a disconnected client. Returns empty for a connected client. */
        public <V> Optional<V> valueIfDisconnected(Function<ClientInfo, V> value) {
            return isConnected() ? Optional.empty() : Optional.of(value.apply(client));
        }

        boolean closedNormally() {
            return client.getEnd() == ClientEnd.CLIENT_END_GOODBYE;
        }

        public Optional<Double> consumedPerSecond() {
            return client.hasTakenPerSecond()
                    ? Optional.of(Math.round(10 * client.getTakenPerSecond()) / 10.0)
                    : Optional.empty();
        }
    }

    public static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .columnAndJson("CLIENT", "name", row -> row.client.getClientId())
            .json("brokerGroup", Row::brokerGroup)
            .json("type", row -> type(row.client))
            .jsonIfSet("group", row -> row.client.getGroup())
            .jsonIfSet("user", row -> row.client.getUser())
            .jsonIfSet("namespace", row -> row.client.getNamespace())
            .json("topics", row -> row.client.getTopicsList())
            .json("moreTopics", row -> row.client.getMoreTopics())
            .column("ACTIVITY", row -> activityText(row.client), ColumnLayout.PLAIN.wrapped())
            .json("language", row -> language(row.client))
            .json("clientVersion", row -> row.client.getVersion())
            .json("behaviors", row -> row.client.getBehaviorsList())
            .json("address", row -> row.client.getAddress())
            .json("replica", row -> row.client.getReplicaId())
            .json("lastHeard", row -> row.toInstant(row.client.getSilentMillis()))
            .json("connected", Row::isConnected)
            .json("takenPerSecond", Row::consumedPerSecond)
            .column(
                    "CONSUMED/S",
                    row -> row.isConnected() ? row.consumedPerSecond() : Optional.empty(),
                    ColumnLayout.SPARSE.withHideOrder(5))
            .column("LAST SEEN", row -> formatAge(row.client.getSilentMillis()), ColumnLayout.PLAIN.withHideOrder(4))
            .json("leftAt", row -> row.valueIfDisconnected(client -> row.toInstant(client.getLeftMillis())))
            .json("left", row -> row.valueIfDisconnected(client -> row.closedNormally() ? "goodbye" : "silence"))
            .column(
                    "DISCONNECTED",
                    row -> row.valueIfDisconnected(client -> formatAge(client.getLeftMillis())
                            + (row.closedNormally() ? ", closed normally" : ", timed out")),
                    ColumnLayout.SPARSE.wrapped())
            .column(
                    "REPLICA",
                    row -> row.brokerGroup + "/" + (row.client.getReplicaId() == 0 ? "?" : row.client.getReplicaId()),
                    ColumnLayout.PLAIN.withHideOrder(3))
            .column(
                    "PROGRAM",
                    row -> (language(row.client) + " " + row.client.getVersion()).strip(),
                    ColumnLayout.PLAIN.withHideOrder(2))
            .column("ADDRESS", row -> row.client.getAddress(), ColumnLayout.PLAIN.withHideOrder(1));

    public static final OutputFields<Row> BEHAVIOR_FIELDS = new OutputFields<Row>()
            .json(row -> row, FIELDS)
            .column("CLIENT", row -> row.client.getClientId())
            .column("BEHAVIORS", row -> String.join(", ", row.client.getBehaviorsList()), ColumnLayout.PLAIN.wrapped());

    /** Orders connected clients first, then disconnected clients, most recent first. */
    private static final Comparator<Row> ORDER = Comparator.<Row>comparingLong(
                    row -> row.isConnected() ? -1 : row.client.getLeftMillis())
            .thenComparing(row -> row.client.getClientId());

    private static String formatAge(long millis) {
        return Durations.formatRounded(Duration.ofMillis(millis)) + " ago";
    }

    private static String activityText(ClientInfo client) {
        String topics = String.join(", ", client.getTopicsList()) + (client.getMoreTopics() ? ", ..." : "");
        if (!client.getGroup().isEmpty()) {
            return ("consumes " + topics).strip() + " as " + client.getGroup();
        }
        return isProducer(client) ? ("produces " + topics).strip() : "";
    }

    /** Returns whether the client is a producer or consumer. Other clients, such as the CLI, only queried routes. */
    private static boolean isProducerOrConsumer(ClientInfo client) {
        return client.getClientType() != 0 || !client.getGroup().isEmpty();
    }

    /** Shows "JAVA" for Argosy's push consumer, which reports "ARGOSY" so that brokers can recognize it. */
    private static String language(ClientInfo client) {
        return client.getLanguage().equals("ARGOSY") ? "JAVA" : client.getLanguage();
    }

    private static boolean isProducer(ClientInfo client) {
        return client.getClientType() == ClientType.PRODUCER_VALUE;
    }

    /** Returns the client type, such as {@code push-consumer}. */
    private static String type(ClientInfo client) {
        if (client.getVersion().equals(ShareConsumerTerms.LIBRARY_VERSION)) {
            return "share-consumer";
        }
        ClientType type = ClientType.forNumber(client.getClientType());
        return type == null || type == ClientType.CLIENT_TYPE_UNSPECIFIED
                ? "unknown"
                : type.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Row> rows = fanOut.queryRows(
                admin,
                brokerGroup -> admin.forGroup(brokerGroup).clients(group),
                (client, where) -> new Row(client, where, Instant.now()));
        rows.removeIf(row -> !isProducerOrConsumer(row.client));
        rows.sort(ORDER);
        return new ListResult<>("Client", rows, FIELDS);
    }

    /** Returns each disconnected client once, although several broker groups may report it. */
    public static List<GroupMeasurements.DisconnectedConsumer> disconnectedConsumers(List<Row> rows) {
        Map<String, GroupMeasurements.DisconnectedConsumer> left = new LinkedHashMap<>();
        for (Row row : rows) {
            if (!row.isConnected()) {
                String id = row.client.getClientId();
                Instant at = row.toInstant(row.client.getLeftMillis());
                left.putIfAbsent(id, new GroupMeasurements.DisconnectedConsumer(id, at, !row.closedNormally()));
            }
        }
        return List.copyOf(left.values());
    }
}
