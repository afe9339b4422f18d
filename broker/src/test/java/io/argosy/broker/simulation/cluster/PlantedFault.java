package io.argosy.broker.simulation.cluster;

/** Each fault disables one rule of the design, and so shows that a design without the rule is unsafe. */
enum PlantedFault {
    NONE,
    /** A broker group does not store its callers, and so depends on the name servers to learn of them. */
    CALLER_NOT_STORED,
    /** A broker group that does not respond is assumed to have no topics, as by a name server that has restarted. */
    UNRESPONSIVE_MEANS_EMPTY,
    /** A send is stored although its topic is not pinned yet. */
    PIN_NOT_AWAITED,
    /** A host executes the batches of one coordinator in the order of their arrival. */
    SEQUENCE_IGNORED,
    /** A host's new leader executes the batches for its predecessor. */
    HOST_TERM_IGNORED,
    /** A deposed coordinator forwards commits. */
    LEADER_NOT_CONFIRMED,
    /** A host executes the batches of a broker group that is no longer the coordinator. */
    EPOCH_IGNORED
}
