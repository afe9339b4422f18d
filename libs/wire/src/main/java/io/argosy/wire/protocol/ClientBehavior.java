package io.argosy.wire.protocol;

import static io.argosy.wire.protocol.KnownClient.ARGOSY;
import static io.argosy.wire.protocol.KnownClient.CPP;
import static io.argosy.wire.protocol.KnownClient.DOTNET;
import static io.argosy.wire.protocol.KnownClient.GO;
import static io.argosy.wire.protocol.KnownClient.JAVA;
import static io.argosy.wire.protocol.KnownClient.JAVA_5_2_0;
import static io.argosy.wire.protocol.KnownClient.JAVA_5_2_2;
import static io.argosy.wire.protocol.KnownClient.KAFKA_JAVA;
import static io.argosy.wire.protocol.KnownClient.KAFKA_UNNAMED;
import static io.argosy.wire.protocol.KnownClient.LIBRDKAFKA;
import static io.argosy.wire.protocol.KnownClient.NODE_JS;
import static io.argosy.wire.protocol.KnownClient.OTHER_GRPC;
import static io.argosy.wire.protocol.KnownClient.PYTHON;
import static io.argosy.wire.protocol.KnownClient.PYTHON_OR_NODE_JS_WITH_TLS;
import static io.argosy.wire.protocol.KnownClient.REMOTING_CPP;
import static io.argosy.wire.protocol.KnownClient.REMOTING_GO;
import static io.argosy.wire.protocol.KnownClient.REMOTING_JAVA;
import static io.argosy.wire.protocol.KnownClient.REMOTING_JAVA_4_9_8;
import static io.argosy.wire.protocol.KnownClient.REMOTING_JAVA_BEFORE_4_6;
import static io.argosy.wire.protocol.KnownClient.REMOTING_OTHER;
import static io.argosy.wire.protocol.KnownClient.RUST;

import java.util.Locale;
import java.util.Set;

/** The client behaviors that servers adapt to. docs/internals/client-behaviors.md has the effect and the test of each row. */
public enum ClientBehavior {
    // gRPC
    READS_ROUTE_FLAGS(ARGOSY),
    MAPS_KEYS_BY_POSITION(ARGOSY),
    SKIPS_UNAVAILABLE_BROKER_GROUPS(ARGOSY),
    KEEPS_UNRESPONSIVE_CONNECTIONS(JAVA, JAVA_5_2_0, JAVA_5_2_2, OTHER_GRPC),
    RESOLVES_NAMES_ONCE(ARGOSY, JAVA, JAVA_5_2_0, JAVA_5_2_2, OTHER_GRPC),
    WAITS_FOR_UNRESPONSIVE_REPLICAS(GO, RUST, DOTNET),
    USES_ONE_ADDRESS(DOTNET, PYTHON_OR_NODE_JS_WITH_TLS),
    USES_ONE_HOST_NAME(CPP, PYTHON, NODE_JS),
    VERIFIES_ONE_HOST_NAME(PYTHON, NODE_JS),
    NEEDS_LOCALHOST_BY_NAME(PYTHON_OR_NODE_JS_WITH_TLS),
    STARTS_AT_FIRST_ADDRESS(CPP),
    NEEDS_IPV6_BRACKETS(RUST, CPP, DOTNET, PYTHON, NODE_JS, PYTHON_OR_NODE_JS_WITH_TLS),
    NEEDS_SCHEME_PREFIX(NODE_JS),
    PINS_QUEUES(ARGOSY),
    ALWAYS_NAMES_A_QUEUE(JAVA, JAVA_5_2_0, JAVA_5_2_2, CPP, DOTNET, RUST),
    ALWAYS_NAMES_QUEUE_ZERO(NODE_JS),
    MAY_SEND_TO_READ_ONLY_QUEUES(OTHER_GRPC, JAVA, JAVA_5_2_0, JAVA_5_2_2, NODE_JS, PYTHON, GO, CPP, DOTNET, RUST),
    READS_KEEPALIVES(ARGOSY),
    ACCEPTS_ANY_BATCH_SIZE(ARGOSY),
    RECONNECTS_AT_ONCE(ARGOSY),
    REPORTS_ITS_CONSUMER_TYPE(ARGOSY),
    CONNECTS_TO_SEVERAL_REPLICAS(JAVA, JAVA_5_2_0, JAVA_5_2_2),
    NEVER_REUSES_ITS_ID(JAVA, JAVA_5_2_0, JAVA_5_2_2),
    LIMITS_BATCHES_TO_ITS_CACHE(JAVA, JAVA_5_2_0, JAVA_5_2_2),
    RETRIES_ON_ANOTHER_ADDRESS_LIST(JAVA_5_2_0, JAVA_5_2_2),
    REVEALS_CACHE_SPACE(JAVA_5_2_0),
    SENDS_SECONDS_AS_MILLIS(NODE_JS),
    NEEDS_EXPONENTIAL_BACKOFF(NODE_JS),
    NEEDS_REPEATED_SETTINGS(NODE_JS),
    REOPENS_CLOSED_STREAMS(NODE_JS),
    HIDES_STARTUP_ERRORS(PYTHON),
    GIVES_UP_WHEN_THROTTLED(PYTHON),

    // Remoting
    SENDS_ONE_WAY(
            REMOTING_JAVA, REMOTING_JAVA_BEFORE_4_6, REMOTING_JAVA_4_9_8, REMOTING_GO, REMOTING_CPP, REMOTING_OTHER),
    READS_ORDER_TOPIC_CONF(REMOTING_JAVA, REMOTING_JAVA_BEFORE_4_6, REMOTING_JAVA_4_9_8),
    CHECKS_ROUTE_BEFORE_CREATING(REMOTING_JAVA, REMOTING_JAVA_BEFORE_4_6, REMOTING_JAVA_4_9_8),
    READS_IPV6_HOSTS(REMOTING_JAVA, REMOTING_JAVA_4_9_8),
    HEARTBEATS_AFTER_ROUTE_REFRESH(REMOTING_JAVA_4_9_8),
    FAILS_ON_MISSING_FIELD(REMOTING_JAVA, REMOTING_JAVA_BEFORE_4_6, REMOTING_JAVA_4_9_8, REMOTING_GO),
    IGNORES_RESPONSE_CODES(REMOTING_GO),
    DELETES_THROUGH_ONE_BROKER(REMOTING_GO),
    MISREPORTS_SQL_FILTERS(REMOTING_GO),
    RETRIES_INVALID_OFFSET(REMOTING_CPP),
    CANNOT_WAIT_FOR_COMMITS(REMOTING_CPP),
    READS_RESETS_AS_LIST(REMOTING_CPP),

    // Kafka
    LOSES_RECORDS_WHILE_VALIDATING(KAFKA_JAVA),
    EXPLAINS_ONLY_UNEXPECTED_ERRORS(KAFKA_JAVA),
    RAISES_EPOCH_EARLY(KAFKA_JAVA),
    FAILS_ON_UNNAMED_TOPICS(KAFKA_JAVA),
    FOLLOWS_REDIRECTS_WITHOUT_RACK(KAFKA_JAVA, LIBRDKAFKA),
    REPARTITIONS_RETRIES(KAFKA_UNNAMED),
    FAILS_ON_SEQUENCE_ERRORS(LIBRDKAFKA),
    ABORTS_ON_CREDENTIAL_ERRORS(LIBRDKAFKA),
    NEEDS_FAILED_BROKER_LISTED(LIBRDKAFKA);

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    final Set<KnownClient> clients;

    ClientBehavior(KnownClient... clients) {
        this.clients = Set.of(clients);
    }

    /** Returns the name that operators see. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
