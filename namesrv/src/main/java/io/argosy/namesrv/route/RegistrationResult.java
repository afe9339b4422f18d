package io.argosy.namesrv.route;

/** The result of applying a registration update to the route table. */
public sealed interface RegistrationResult {

    record Accepted() implements RegistrationResult {}

    /**
     * The result when the name server lacks the earlier state on which a heartbeat or incremental update builds. The
     * replica must then send a full registration.
     */
    record FullStateRequired() implements RegistrationResult {}

    /**
     * The result when a registration update is rejected, because it is stale or another broker group owns the group
     * name.
     *
     * @param temporary whether the rejection is temporary, because this name server has just started
     */
    record Rejected(String reason, boolean temporary) implements RegistrationResult {}
}
