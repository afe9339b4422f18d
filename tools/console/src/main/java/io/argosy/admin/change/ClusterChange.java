package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;

/** An operation that changes a cluster. Implementations are records that validate their parameters when created. */
public interface ClusterChange {

    /**
     * Applies the change.
     *
     * @param fanOut selects the broker groups, receives warnings, and records whether the change is incomplete
     * @throws CommandFailure if the change is rejected or fails
     */
    ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut);
}
