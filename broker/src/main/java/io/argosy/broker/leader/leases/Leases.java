package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.Leadership;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.topic.Topics;
import io.argosy.raft.RaftNode;
import java.time.InstantSource;
import java.util.concurrent.Executor;

/** The dependencies that the lease and dead-letter code shares: the event loop, the log and the applied state. */
public record Leases(
        RaftNode raft,
        Leadership leadership,
        ConsumeConfig config,
        WorkingMemory memory,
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
