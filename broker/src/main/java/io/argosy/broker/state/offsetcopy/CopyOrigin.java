package io.argosy.broker.state.offsetcopy;

/**
 * The circumstances in which a host's offsets were loaded. If any of them changes, the copy must be loaded again.
 *
 * @param hostHistory changes with a restore or a forced recovery of the host
 * @param coordinatorHistory the same for the coordinator, whose log may then lack changes of the copy
 */
public record CopyOrigin(String hostName, long hostHistory, long coordinatorEpoch, long coordinatorHistory) {}
