package io.argosy.server.remoting;

import io.argosy.proto.v2.Status;
import io.argosy.wire.access.Quota;

/** The response codes of the remoting protocol, and their mapping from gRPC statuses. */
public final class RemotingResponseCode {

    public static final int SUCCESS = 0;

    /** Producers retry a send on another broker after this code. */
    public static final int ERROR = 1;

    /** Java producers before 5.3.0 do not retry a send after this code; see {@link #forProducer}. */
    public static final int BUSY = 2;

    public static final int UNKNOWN_CODE = 3;

    /** The request is invalid. Clients do not retry it. */
    public static final int ILLEGAL = 13;

    /** Producers of all versions retry a send on another broker after this code. */
    public static final int UNAVAILABLE = 14;

    public static final int NO_PERMISSION = 16;
    public static final int NO_TOPIC = 17;

    /**
     * The pull found no new message. After this code and {@link #FILTERED}, clients pull again from the offset in the
     * response.
     */
    public static final int NO_MESSAGE = 19;

    public static final int FILTERED = 20;
    public static final int MOVED = 21;

    public static final int NOT_FOUND = 22;

    public static final int ILLEGAL_FILTER = 23;
    public static final int NO_SUBSCRIPTION = 24;
    public static final int SUBSCRIPTION_OUTDATED = 25;

    public static final int NOT_ONLINE = 206;

    private RemotingResponseCode() {}

    /** Returns the exception that rejects an invalid request. */
    public static RejectedException illegal(String why) {
        return new RejectedException(ILLEGAL, why);
    }

    /** Returns the code for a response to a send. Only an exhausted quota makes a retry on another broker pointless. */
    static int forProducer(int code, String reason) {
        return code == BUSY && !reason.contains(Quota.USED_UP) ? UNAVAILABLE : code;
    }

    public static int of(Status status) {
        return switch (status.getCode()) {
            case OK -> SUCCESS;
            case TOO_MANY_REQUESTS, HA_NOT_AVAILABLE -> BUSY;
            case FORBIDDEN, UNAUTHORIZED -> NO_PERMISSION;
            case TOPIC_NOT_FOUND -> NO_TOPIC;
            case INTERNAL_ERROR,
                    INTERNAL_SERVER_ERROR,
                    PROXY_TIMEOUT,
                    REQUEST_TIMEOUT,
                    MASTER_PERSISTENCE_TIMEOUT,
                    SLAVE_PERSISTENCE_TIMEOUT,
                    FAILED_TO_CONSUME_MESSAGE -> ERROR;
            default -> ILLEGAL;
        };
    }

    /** Thrown by a handler to reject its request with a response code and a reason. */
    public static final class RejectedException extends RuntimeException {

        private static final long serialVersionUID = 1;

        public final int code;

        public RejectedException(int code, String why) {
            super(why, null, false, false);
            this.code = code;
        }

        public String why() {
            return String.valueOf(getMessage());
        }
    }
}
