package io.argosy.broker.api;

import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;

/** Lets a follower serve a busy remoting consumer from its own log, for as long as the leader permits (ADR 119). Thread-safe. */
public interface FollowerPullApi {

    /** Completes the pull with messages, or ends it with {@link Completion#notLeader} if the leader must serve it. */
    void pullLocally(CallContext context, PullRequest request, Completion<PullResult> completion);

    /** Passes the pull to the leader, and keeps the permit in its response for the consumer's next pulls. */
    void pullFromLeader(
            PullByOffsetApi leader, CallContext context, PullRequest request, Completion<PullResult> completion);
}
