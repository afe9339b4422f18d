package io.argosy.server.remoting;

import java.util.Set;

/** The behavior of rocketmq-client-go that the broker must allow for. */
final class GoClient {

    /**
     * The client treats any response to these requests as success. After an error, it would commit past a message that
     * is not retried, release all of its queues, or report a topic as created or deleted.
     */
    private static final Set<Integer> UNCHECKED_REQUESTS =
            Set.of(Retries.SEND_BACK, Sessions.CONSUMER_LIST, Changes.CREATE_TOPIC, Changes.DELETE_TOPIC);

    private GoClient() {}

    static boolean sent(Frame request) {
        return Language.name(request.language()).equals("GO");
    }

    /** Returns whether a timeout is the only way to tell the sender that this request has failed. */
    static boolean ignoresResponseCode(Frame request) {
        return sent(request) && UNCHECKED_REQUESTS.contains(request.code());
    }
}
