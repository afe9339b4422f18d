package io.argosy.server.session;

import java.util.List;

/** Told of each client's signs of life, by its {@link ClientKey}; called on network threads, must not block. */
public interface ClientSightings {

    /** For servers that need not know which clients are alive. */
    ClientSightings IGNORED = new ClientSightings() {
        @Override
        public void seen(String client, ClientKind kind, String group) {}

        @Override
        public void gone(String client) {}
    };

    /** @param group of a consumer, else empty */
    void seen(String client, ClientKind kind, String group);

    /** What a consumer reads, of its settings; told after {@link #seen}. */
    default void subscribed(String client, List<TopicSubscription> subscriptions) {}

    /** What a producer writes, of its settings; told after {@link #seen}. */
    default void publishes(String client, List<String> topics) {}

    /** What a client is and where it runs; told after {@link #seen}. */
    default void described(String client, ClientProgram program) {}

    /** The client said goodbye. */
    void gone(String client);

    /** A consumer's subscription to a topic, with a tag expression or an SQL92 condition. */
    record TopicSubscription(String topic, boolean sql, String expression) {}
}
