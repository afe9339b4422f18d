package io.argosy.server.remoting;

/** Records requests of remoting clients. Implementations are called on any thread and must not block. */
@FunctionalInterface
public interface RemotingAuditLog {

    /** An implementation that discards all events, for servers that have no audit log. */
    RemotingAuditLog NONE = event -> {};

    /** The kind under which the audit log lists an event. */
    enum Kind {
        READ,
        REFUSAL,
        FAILED_LOGIN
    }

    /**
     * The audit event of one request.
     *
     * @param user the authenticated user or, for a failed login, the access key that the client sent
     * @param address the address of the client, as {@code host:port}
     * @param resource the affected resource, such as {@code topic:orders}; may be empty
     * @param details further information, such as the reason for a rejection; may be empty
     */
    record Event(Kind kind, String user, String address, String action, String resource, String details) {}

    void record(Event event);
}
