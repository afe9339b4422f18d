package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RemotingResponseCode.SUCCESS;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RequestCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The version number ({@code subVersion}) of each of a consumer's subscriptions, as of one heartbeat. Each pull also
 * carries a version. If that is higher than the heartbeat's, the consumer may have changed its filter without this
 * replica knowing. That can happen because the Java client skips a heartbeat while another is in flight. Thread-safe.
 */
final class SubscriptionVersions {

    private final AtomicBoolean requestInFlight = new AtomicBoolean();

    /** The versions by topic. Guarded by this, because pulls and responses arrive on different threads. */
    private final Map<String, Long> versions = new HashMap<>();

    /** Reads each topic's version from a heartbeat's {@code subscriptionDataSet}. */
    SubscriptionVersions(List<RemotingJson> subscriptions) {
        for (RemotingJson entry : subscriptions) {
            long version = version(entry);
            if (version > 0) {
                versions.put(entry.text("topic").orElse(""), version);
            }
        }
    }

    /** Returns the version of a subscription. The C++ client sends it as a string. */
    private static long version(RemotingJson entry) {
        return entry.text("subVersion")
                .filter(text -> text.matches("\\d{1,18}"))
                .map(Long::parseLong)
                .orElseGet(() -> entry.getLong("subVersion"));
    }

    /** Returns {@link Long#MAX_VALUE} if the version is unknown. A Java client's first version is the time of subscribing. */
    synchronized long of(String topic) {
        return versions.getOrDefault(topic, Long.MAX_VALUE);
    }

    boolean isOutdated(String topic, long pullVersion) {
        return pullVersion > of(topic);
    }

    /**
     * Asks the client for its current subscription after a pull carried an unknown version number. If the filter is
     * unchanged, the new version is accepted. Clients raise the version at every rebalance, and waiting for their next
     * heartbeat could take 30 seconds.
     */
    void refresh(RemotingConnection connection, String group, String topic, RawFilterExpression known) {
        if (!connection.isWritable() || !requestInFlight.compareAndSet(false, true)) {
            return;
        }
        Map<String, String> fields =
                Map.of("consumerGroup", group, "clientId", connection.state().clientId(group));
        connection.sendRequest(RequestCode.GET_CONSUMER_STATE.number(), fields, ByteString.EMPTY, response -> {
            requestInFlight.set(false);
            subscriptionsIn(response).stream()
                    .filter(entry -> entry.text("topic").orElse("").equals(topic))
                    .filter(entry -> RemotingClientSessions.filter(entry).equals(known))
                    .forEach(entry -> updateIfNewer(topic, version(entry)));
        });
    }

    private synchronized void updateIfNewer(String topic, long version) {
        versions.merge(topic, version, Math::max);
    }

    /** None if the response is invalid; the consumer's pulls are then rejected until its next heartbeat. */
    private static List<RemotingJson> subscriptionsIn(RemotingFrame response) {
        if (response.code() != SUCCESS || response.body().size() > RemotingRequest.JSON_BODY_BYTES_MAX) {
            return List.of();
        }
        try {
            return RemotingJson.parse(response.body().toStringUtf8()).getObjectList("subscriptionSet");
        } catch (IllegalArgumentException notJson) {
            return List.of();
        }
    }
}
