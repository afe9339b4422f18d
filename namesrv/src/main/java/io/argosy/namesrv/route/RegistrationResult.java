package io.argosy.namesrv.route;

/** The result of applying a registration update to the route table. */
public sealed interface RegistrationResult {

    record Accepted() implements RegistrationResult {}

    /** The table lacks the state on which the update is based, so the replica must send a full registration. */
    record FullStateRequired() implements RegistrationResult {}

    /**
     * The update was rejected because it is stale or another broker group owns the name.
     *
     * @param notYet whether the rejection is temporary, because this name server has just started
     */
    record Rejected(String reason, boolean notYet) implements RegistrationResult {}
}
