package io.argosy.server.remoting;

import java.util.Set;

/** The behavior of rocketmq-client-go that the broker must allow for. */
public final class GoClientQuirks {

    /**
     * The client treats any response to these requests as success. After an error, it would commit past a message that
     * is not retried, release all of its queues, or report a topic as created or deleted.
     */
    private static final Set<RequestCode> UNCHECKED_REQUESTS = Set.of(
            RequestCode.SEND_BACK, RequestCode.LIST_CONSUMER_IDS, RequestCode.CREATE_TOPIC, RequestCode.DELETE_TOPIC);

    private GoClientQuirks() {}

    public static boolean sent(RemotingFrame request) {
        return ClientLanguageCodes.name(request.language()).equals("GO");
    }

    /** Returns whether a timeout is the only way to tell the sender that this request has failed. */
    static boolean ignoresResponseCode(RemotingFrame request) {
        return sent(request)
                && RequestCode.of(request).filter(UNCHECKED_REQUESTS::contains).isPresent();
    }
}
