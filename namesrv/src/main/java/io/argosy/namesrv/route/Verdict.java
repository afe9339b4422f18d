package io.argosy.namesrv.route;

/** The result of applying a registration update to the route table. */
public sealed interface Verdict {

    record Accepted() implements Verdict {}

    /** The table lacks the state on which the update is based, so the replica must send a full registration. */
    record SendFull() implements Verdict {}

    /**
     * The update was rejected because it is stale or another broker group owns the name.
     *
     * @param notYet whether the rejection is temporary, because this name server has just started
     */
    record Refused(String reason, boolean notYet) implements Verdict {}
}
