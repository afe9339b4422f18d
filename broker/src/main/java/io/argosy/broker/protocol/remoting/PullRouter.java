package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.server.remoting.RemotingRequest;

/** Chooses how the pull of a remoting client reaches the messages. */
public interface PullRouter {

    /** Forwards every pull to the leader. */
    PullRouter FORWARDING =
            (request, forwarding, context, pull, completion) -> forwarding.pull(context, pull, completion);

    /**
     * Serves a pull. The completion runs on any thread.
     *
     * @param forwarding runs a pull on the leader, wherever that is, and retries it after a failover
     */
    void pull(
            RemotingRequest request,
            PullByOffsetApi forwarding,
            CallContext context,
            PullRequest pull,
            Completion<PullResult> completion);
}
