package io.argosy.server.session;

import java.util.List;

/**
 * A listener for the heartbeats, settings and termination of clients. Each client is identified by its
 * {@link ClientKey}, which combines client ID and user. Called on network threads and must not block.
 */
public interface ClientActivityListener {

    /** A no-op listener, for servers that do not track clients. */
    ClientActivityListener IGNORED = new ClientActivityListener() {
        @Override
        public void onActivity(String client, ClientKind kind, String group) {}

        @Override
        public void onTermination(String client) {}
    };

    /**
     * Reports that a client is alive.
     *
     * @param group the consumer group, or empty if the client is not a consumer
     */
    void onActivity(String client, ClientKind kind, String group);

    /** Reports the subscriptions in a consumer's settings. Called after {@link #onActivity}. */
    default void onSubscriptions(String client, List<TopicSubscription> subscriptions) {}

    /** Reports the topics in a producer's settings. Called after {@link #onActivity}. */
    default void onPublishTopics(String client, List<String> topics) {}

    /** Reports a client's library and address. Called after {@link #onActivity}. */
    default void onLibraryInfo(String client, ClientLibraryInfo library) {}

    void onTermination(String client);

    /** A consumer's subscription to a topic, with a tag expression or an SQL92 condition. */
    record TopicSubscription(String topic, boolean isSqlFilter, String expression) {}
}
