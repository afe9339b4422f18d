package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseContext;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Releases the leases of departed consumers, and discards outdated delivery state. Event loop only. */
record LeaseMaintenance(LeaseContext leases, LeaderSubscriptions term) {

    void releaseLeases(String clientId) {
        long now = leases.clock().millis();
        long visibleAtMillis = now + ConsumeConfig.DEPARTED_CONSUMER_REDELIVERY_DELAY.toMillis();
        term.consumerCrashTracker().onDisconnected(clientId);
        for (ActiveSubscription subscription : List.copyOf(term.subscriptions())) {
            subscription.subscription.leases.adjustForClockJump(now);
            subscription.subscription.releaseClient(clientId, visibleAtMillis);
            subscription.wake();
        }
    }

    /**
     * Runs periodic maintenance, such as releasing the unacknowledged messages of departed consumers for redelivery.
     * Those messages are normally released as soon as the consumer leaves. This method covers consumers that left
     * before this replica became the leader.
     */
    void run() {
        Set<String> clients = new TreeSet<>();
        term.subscriptions()
                .forEach(subscription -> clients.addAll(subscription.subscription.leases.autoRenewingClients()));
        for (String client : clients) {
            if (!leases.liveness().alive(client)) {
                releaseLeases(client);
            }
        }
        term.consumerCrashTracker().evictDisconnected();
        term.markOldDeliveriesAsReceived();
        term.evictIdleAssignments();
        term.refreshBackoffs();
    }
}
