package io.argosy.client;

import io.argosy.client.internal.BrokerSessions;
import io.argosy.client.internal.RouteQueue;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Subscription;
import io.argosy.proto.v2.SubscriptionEntry;
import io.argosy.wire.protocol.ProtoTimes;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Supplies the settings that a consumer announces to each broker: its type, consumer group and subscriptions.
 * Subclasses can also handle the settings with which a broker responds.
 */
class ConsumerSessionDescriptor implements BrokerSessions.Owner {

    private final ClientType type;
    private final String namespace;
    private final String group;
    private final Supplier<Map<String, Filter>> filtersByTopic;
    private final Optional<Duration> longPollTimeout;

    ConsumerSessionDescriptor(
            ClientType type,
            String namespace,
            String group,
            Supplier<Map<String, Filter>> filtersByTopic,
            Optional<Duration> longPollTimeout) {
        this.type = type;
        this.namespace = namespace;
        this.group = group;
        this.filtersByTopic = filtersByTopic;
        this.longPollTimeout = longPollTimeout;
    }

    @Override
    public final ClientType type() {
        return type;
    }

    @Override
    public final Optional<String> group() {
        return Optional.of(group);
    }

    @Override
    public final Settings.Builder settings() {
        Subscription.Builder subscription = Subscription.newBuilder().setGroup(RouteQueue.resource(namespace, group));
        filtersByTopic
                .get()
                .forEach((topic, filter) -> subscription.addSubscriptions(SubscriptionEntry.newBuilder()
                        .setTopic(RouteQueue.resource(namespace, topic))
                        .setExpression(filter.toProto())));
        longPollTimeout.ifPresent(time -> subscription.setLongPollingTimeout(ProtoTimes.toProto(time)));
        return Settings.newBuilder().setSubscription(subscription);
    }

    @Override
    public void onSettings(Settings settings) {}
}
