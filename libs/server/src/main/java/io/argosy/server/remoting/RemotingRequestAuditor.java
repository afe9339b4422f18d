package io.argosy.server.remoting;

import io.argosy.server.remoting.RemotingAuditLog.Event;
import io.argosy.server.remoting.RemotingAuditLog.Kind;
import io.argosy.server.remoting.RemotingResponseCode.RejectedException;

/**
 * Writes the audit events of remoting requests. A request that calls the admin service is recorded by that service
 * instead.
 */
public record RemotingRequestAuditor(RemotingAuditLog audit) {

    /**
     * The length at which each text in an audit event is truncated. Without it, a client could write names of up to 64
     * KiB, the size of a request header, into the audit log.
     */
    private static final int FIELD_CHARS_MAX = 300;

    /**
     * Records that the request's user read messages from a topic.
     *
     * @param topic the topic name, including its namespace
     */
    public void recordRead(RemotingRequest request, String topic) {
        record(Kind.READ, request.user, request, "read messages", "topic:" + topic, "");
    }

    /**
     * Records that the request's user asked for a topic's messages to be delivered to a consumer group again.
     *
     * @param topic the topic name, including its namespace
     */
    public void recordRedelivery(RemotingRequest request, String topic, String group) {
        record(Kind.READ, request.user, request, "redeliver messages to group " + group, "topic:" + topic, "");
    }

    /** Records that the user lacks a permission, and returns the error for the client. */
    public RejectedException recordDenial(RemotingRequest request, String action, String resource, String reason) {
        record(Kind.REFUSAL, request.user, request, action, resource, reason);
        return new RejectedException(RemotingResponseCode.NO_PERMISSION, reason);
    }

    void recordFailedLogin(RemotingRequest request, String accessKey, String reason) {
        record(Kind.FAILED_LOGIN, accessKey, request, "log in", "", reason);
    }

    /**
     * Writes an audit event, but only if the request has a user. An event without a user would be misleading, because
     * the audit log uses an empty user name for callers that authenticated with the cluster secret.
     */
    private void record(
            Kind kind, String user, RemotingRequest request, String action, String resource, String details) {
        if (!user.isEmpty()) {
            String address = request.clientAddress();
            audit.record(
                    new Event(kind, truncate(user), address, truncate(action), truncate(resource), truncate(details)));
        }
    }

    private static String truncate(String text) {
        return text.length() <= FIELD_CHARS_MAX ? text : text.substring(0, FIELD_CHARS_MAX) + "...";
    }
}
