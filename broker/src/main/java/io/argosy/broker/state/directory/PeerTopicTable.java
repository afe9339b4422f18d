package io.argosy.broker.state.directory;

import static io.argosy.broker.state.store.KeyRange.PEER_TOPICS;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CommandStringCodec;
import io.argosy.broker.state.command.RecordPeerTopics;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The FIFO, ordered, compacted and pinned topics of the other broker groups. Each has a row without a value, whose key ends with the
 * names of the broker group and the topic, as texts. The applier thread writes; any thread may read.
 */
public final class PeerTopicTable implements CommandApplier {

    private final List<RecordPeerTopics> unwritten = new ArrayList<>();
    private volatile Map<String, Set<String>> topicsByHost = Map.of();

    public PeerTopicTable(StateStore store) {
        reload(store);
    }

    public Set<String> topicsOf(String host) {
        return Collections.unmodifiableSet(topicsByHost.getOrDefault(host, Set.of()));
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.PEER_TOPICS);
    }

    @Override
    public void reload(StateStore store) {
        Map<String, Set<String>> loaded = new ConcurrentHashMap<>();
        store.scan(PEER_TOPICS, (key, value) -> {
            ByteBuffer names = PEER_TOPICS.suffixOf(key);
            topicsIn(loaded, CommandStringCodec.get(names)).add(CommandStringCodec.get(names));
            return true;
        });
        topicsByHost = loaded;
        unwritten.clear();
    }

    private static Set<String> topicsIn(Map<String, Set<String>> byHost, String host) {
        return byHost.computeIfAbsent(host, name -> ConcurrentHashMap.newKeySet());
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        RecordPeerTopics command = RecordPeerTopics.decode(payload);
        Set<String> topics = topicsIn(topicsByHost, command.brokerGroup());
        command.topics().forEach(command.hosted() ? topics::add : topics::remove);
        unwritten.add(command);
        return NO_RESULT;
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        for (RecordPeerTopics command : unwritten) {
            byte[] host = CommandStringCodec.encode(command.brokerGroup());
            for (String topic : command.topics()) {
                byte[] name = CommandStringCodec.encode(topic);
                byte[] key = PEER_TOPICS
                        .newKey(host.length + name.length)
                        .put(host)
                        .put(name)
                        .array();
                if (command.hosted()) {
                    batch.put(PEER_TOPICS.family(), key, new byte[0]);
                } else {
                    batch.delete(PEER_TOPICS.family(), key);
                }
            }
        }
        unwritten.clear();
    }
}
