package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.topic.Topics;
import java.time.InstantSource;
import java.util.concurrent.Executor;

/** Which consumer has which message, as the leader decided ahead of the log, with what it takes to change that. */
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
