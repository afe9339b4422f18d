package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.leader.group.kafka.KafkaMembership;
import io.argosy.broker.leader.group.kafka.ShareHost;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.ShareHolder;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.feature.Feature;
import io.argosy.server.session.ClientKey;

/** Implements {@link ShareSessionApi}, and holds the dependencies of its requests. */
record ShareSessionService(
        ConsumeContext shared,
        ConsumeService.Collaborators collaborators,
        DeliveryLeadershipCheck leadershipCheck,
        ShareHost host,
        BatchLoader loader)
        implements ShareSessionApi {

    @Override
    public Session openSession(Caller caller, String group, String memberId, String clientName) {
        collaborators.state().features().disabledReason(Feature.SHARE_GROUPS).ifPresent(reason -> {
            throw new BrokerError(ErrorCode.UNSUPPORTED, reason);
        });
        var _ = shared.dependencies().topicAccess().authorizeGroup(caller, group);
        shared.enableAppendNotifications();
        String listedId = KafkaMembership.idPrefixOf(clientName) + memberId;
        return new LeaderShareSession(this, group, ClientKey.of(caller.identity(), listedId));
    }

    /** Forgets all sessions, after the leader has discarded their leases. Event loop only. */
    static void onStoppedServing(LeaderSubscriptions term, ClientRegistry clients) {
        for (ShareHolder holder : term.shareHolders().all()) {
            term.shareHolders().remove(holder);
            clients.removeKafkaMember(holder.clientId(), DepartureKind.NONE);
        }
    }
}
