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
     * The maximum length of a recorded text. A client chooses the names in its request, and a header can have 64 KiB.
     */
    private static final int CHARS_MAX = 300;

    /** @param topic the full name of the topic */
    public void read(RemotingRequest request, String topic) {
        record(Kind.READ, request.user, request, "read messages", "topic:" + topic, "");
    }

    /** @param topic the full name of the topic */
    public void redelivered(RemotingRequest request, String topic, String group) {
        record(Kind.READ, request.user, request, "redeliver messages to group " + group, "topic:" + topic, "");
    }

    /** Records that the user lacks a permission, and returns the error for the client. */
    public RejectedException denied(RemotingRequest request, String action, String resource, String why) {
        record(Kind.REFUSAL, request.user, request, action, resource, why);
        return new RejectedException(RemotingResponseCode.NO_PERMISSION, why);
    }

    void failedLogin(RemotingRequest request, String accessKey, String why) {
        record(Kind.FAILED_LOGIN, accessKey, request, "log in", "", why);
    }

    /** The audit log attributes an event without a user to the cluster secret, so such requests are left out. */
    private void record(
            Kind kind, String user, RemotingRequest request, String action, String resource, String details) {
        if (!user.isEmpty()) {
            String address = request.address();
            audit.record(new Event(kind, cut(user), address, cut(action), cut(resource), cut(details)));
        }
    }

    private static String cut(String text) {
        return text.length() <= CHARS_MAX ? text : text.substring(0, CHARS_MAX) + "...";
    }
}
