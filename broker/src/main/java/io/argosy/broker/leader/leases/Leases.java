package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.topic.Topics;
import java.time.InstantSource;
import java.util.concurrent.Executor;

/**
 * The components that the lease and dead-letter code shares: the leader's lease state, and the services that read
 * messages and replicate changes.
 */
public record Leases(
        LiveTerm term,
        ChangeProposer proposer,
        EventLoop loop,
        Executor workers,
        InstantSource clock,
        QueueMessages queueMessages,
        Scout scout,
        GroupPolicies policies,
        AppliedProgress applied,
        Topics topics,
        Proposals proposals,
        ClientLiveness liveness) {}
