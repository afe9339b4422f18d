package io.argosy.broker.leader.consume;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.api.ShareSessionApi.ClosedBy;
import io.argosy.broker.api.ShareSessionApi.Request;
import io.argosy.broker.api.ShareSessionApi.Result;
import io.argosy.broker.api.ShareSessionApi.Sink;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.ShareHolder;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The session of one share consumer. It gets a new {@link ShareHolder} in each term in which this replica leads. Event loop only,
 * except for the methods of the API.
 */
final class LeaderShareSession implements ShareSessionApi.Session {

    final ShareSessionService service;
    final String group;
    final String clientId;
    final BatchLoader.Reader reader;

    /** The IDs of the topics in which the holder may have leases. */
    final Set<Integer> leasedTopicIds = new HashSet<>();

    /** Whether the last delivery was a message's last attempt. */
    boolean gotLastAttempt;

    /** Counts the requests, each of which begins with another topic. */
    int requestCount;

    private final LeaderSubscriptions term;
    private final ClientRegistry clients;
    private @Nullable ShareHolder holder;
    private Set<String> listedTopics = Set.of();
    private volatile boolean closed;

    LeaderShareSession(ShareSessionService service, String group, String clientId) {
        this.service = service;
        this.group = group;
        this.clientId = clientId;
        this.reader = service.loader().openReader();
        this.term = service.shared().term();
        this.clients = service.collaborators().clients();
    }

    @Override
    public Runnable fetch(CallContext context, Request request, Sink sink, Completion<Result> completion) {
        var operation = new ShareFetchOperation(this, context, request, sink, completion);
        service.shared().progress().runAsLeader(completion, () -> {
            if (closed) {
                completion.notLeader();
            } else {
                operation.start(renew(context, request.queues().keySet()));
            }
        });
        return () -> service.shared().loop().execute(operation::endWait);
    }

    /** Returns the open holder, and lists the consumer among the clients of its consumer group. */
    private ShareHolder renew(CallContext context, Set<String> topics) {
        ShareHolder current = holder;
        if (current == null || !term.shareHolders().isOpen(current)) {
            // The member's earlier connection can be broken without this replica having noticed.
            term.shareHolders().find(group, clientId).ifPresent(earlier -> release(earlier, ClosedBy.CONSUMER));
            current = new ShareHolder(group, clientId, term.nextUniqueLeaseNonce());
            holder = current;
            term.shareHolders().add(current);
            leasedTopicIds.clear();
        }
        if (!clients.renewKafkaMember(clientId) || !topics.equals(listedTopics)) {
            listedTopics = Set.copyOf(topics);
            clients.putShareConsumer(clientId, group, context.address(), List.copyOf(topics));
        }
        clients.extendExpiry(clientId, service.shared().deliverySettings().lockDuration(group));
        term.consumerCrashTracker().onPolled(clientId);
        requestCount++;
        return current;
    }

    @Override
    public void close(ClosedBy closedBy) {
        closed = true;
        reader.close();
        service.shared().loop().execute(() -> {
            if (holder != null && term.shareHolders().isOpen(holder)) {
                release(holder, closedBy);
            }
        });
    }

    private void release(ShareHolder ended, ClosedBy closedBy) {
        term.shareHolders().remove(ended);
        term.consumerCrashTracker().onDisconnected(clientId);
        clients.removeKafkaMember(clientId, DepartureKind.GRACEFUL);
        for (ActiveSubscription active : List.copyOf(term.subscriptions())) {
            if (active.key.group().equals(group) && term.findOpen(active.key).isPresent()) {
                active.subscription.leases.shareLeases.releaseAll(
                        ended, closedBy, service.shared().nowMillis());
                active.subscription.releaseClient(clientId, service.shared().nowMillis());
                active.wake();
            }
        }
    }
}
