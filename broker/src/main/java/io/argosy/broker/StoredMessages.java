package io.argosy.broker;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.log.search.Explaining;
import io.argosy.broker.log.search.Life;
import io.argosy.broker.log.search.LogIndexer;
import io.argosy.broker.log.search.MessageSearch;
import io.argosy.broker.log.search.Query;
import io.argosy.broker.protocol.admin.AdminParts;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftStatus;
import io.argosy.server.process.Lifecycle;
import java.util.Set;

/**
 * Assembles the message search of this replica. Its on-disk index is derived from the log and can be deleted safely.
 */
final class StoredMessages implements AdminParts.Messages {

    private final RaftNode node;
    private final MessageSearch messages;
    private final Explaining explaining;

    StoredMessages(Replica replica, Leading leading, Lifecycle lifecycle) {
        Ground ground = replica.ground;
        ReplicatedState state = replica.state;
        node = replica.node;
        LogIndexer index = lifecycle.add(
                "index for searches",
                LogIndexer.start(
                        node,
                        replica.messageLog,
                        ground.clock,
                        replica.folder.disk,
                        ground.config.dataFolder().resolve("query")));
        messages = new MessageSearch(
                index,
                node,
                replica.messageLog,
                new MessageSearch.Stored(
                        state.topics(),
                        state.queues(),
                        new QueueReader(replica.messageLog, state.topics()),
                        state.waiting()),
                ground.nanoClock);
        explaining = new Explaining(
                messages,
                state.progress(),
                (group, topic) -> leading.clients().filters(group, topic).orElse(Set.of()),
                leading.consuming()::isLastAttempt,
                ground.clock);
    }

    @Override
    public MessageSearch.Page find(Query query) {
        requireOlderLog();
        return messages.find(query);
    }

    @Override
    public Life life(String id, String group) {
        requireOlderLog();
        return explaining.life(id, group);
    }

    /**
     * Rejects searches on a follower that is still backfilling older entries, so that the caller tries another replica.
     */
    private void requireOlderLog() {
        RaftStatus status = node.status();
        if (status.hollow() && !status.leading()) {
            throw new NotCommittedException("older messages are still being copied from another replica");
        }
    }
}
