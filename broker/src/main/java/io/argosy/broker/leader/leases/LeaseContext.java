package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.raft.RaftNode;
import java.time.InstantSource;
import java.util.concurrent.Executor;

/**
 * The shared dependencies of message delivery and dead-lettering, such as the event loop, the Raft node and the
 * replicated state of consumer groups.
 */
public record LeaseContext(
        RaftNode raft,
        LeadershipView leadership,
        ConsumeConfig config,
        LeaderMemoryBudget memory,
        ProgressReplicator replicator,
        EventLoop loop,
        Executor workers,
        InstantSource clock,
        QueueMessageSource queueMessages,
        FilterScanner scanner,
        DeliverySettingsResolver deliverySettings,
        ConsumerGroupTable groupTable,
        TopicCatalog topics,
        CommandProposer proposer,
        ClientLiveness liveness,
        LogWriteMeter logWrites) {}
