package io.argosy.server.session;

import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SubscriptionEntry;
import java.util.List;

/** Told of each client's signs of life, by its {@link ClientKey}; called on network threads, must not block. */
public interface ClientSightings {

    /** For servers that need not know which clients are alive. */
    ClientSightings IGNORED = new ClientSightings() {
        @Override
        public void seen(String client, ClientType type, String group) {}

        @Override
        public void gone(String client) {}
    };

    /** @param group of a consumer, else empty */
    void seen(String client, ClientType type, String group);

    /** What a consumer reads, of its settings; told after {@link #seen}. */
    default void subscribed(String client, List<SubscriptionEntry> subscriptions) {}

    /** What a producer writes, of its settings; told after {@link #seen}. */
    default void publishes(String client, List<Resource> topics) {}

    /** What a client is and where it runs; told after {@link #seen}. */
    default void described(String client, ClientProgram program) {}

    /** The client said goodbye. */
    void gone(String client);

    /** Whether this server has anything for clients of that type. */
    static boolean served(ClientType type) {
        return switch (type) {
            case CLIENT_TYPE_UNSPECIFIED, PRODUCER, PUSH_CONSUMER, SIMPLE_CONSUMER, PULL_CONSUMER -> true;
            case LITE_PUSH_CONSUMER, LITE_SIMPLE_CONSUMER, UNRECOGNIZED -> false;
        };
    }
}
