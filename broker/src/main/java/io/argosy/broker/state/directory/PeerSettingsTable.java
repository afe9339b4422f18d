package io.argosy.broker.state.directory;

import static io.argosy.broker.state.store.KeyRange.PEER_SETTINGS;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CommandStringCodec;
import io.argosy.broker.state.command.RecordPeerSettings;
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
 * The changed settings of the topics that only other broker groups host. A copy that is created during their outage needs them.
 * Each has a row whose key ends with the names of the broker group and the topic, as texts, and whose value is a CONFIGURE command.
 * The applier thread writes; any thread may read.
 */
public final class PeerSettingsTable implements CommandApplier {

    private final List<RecordPeerSettings> unwritten = new ArrayList<>();
    private volatile Map<String, Map<String, ByteString>> settingsByHost = Map.of();

    public PeerSettingsTable(StateStore store) {
        reload(store);
    }

    /** Returns the encoded commands by topic. */
    public Map<String, ByteString> settingsOf(String host) {
        return Collections.unmodifiableMap(settingsByHost.getOrDefault(host, Map.of()));
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.PEER_SETTINGS);
    }

    @Override
    public void reload(StateStore store) {
        Map<String, Map<String, ByteString>> loaded = new ConcurrentHashMap<>();
        store.scan(PEER_SETTINGS, (key, value) -> {
            ByteBuffer names = PEER_SETTINGS.suffixOf(key);
            settingsIn(loaded, CommandStringCodec.get(names))
                    .put(CommandStringCodec.get(names), ByteString.copyFrom(value));
            return true;
        });
        settingsByHost = loaded;
        unwritten.clear();
    }

    private static Map<String, ByteString> settingsIn(Map<String, Map<String, ByteString>> byHost, String host) {
        return byHost.computeIfAbsent(host, _ -> new ConcurrentHashMap<>());
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        RecordPeerSettings command = RecordPeerSettings.decode(payload);
        Map<String, ByteString> recorded = settingsIn(settingsByHost, command.brokerGroup());
        command.settingsByTopic().forEach((topic, settings) -> {
            if (settings.isEmpty()) {
                recorded.remove(topic);
            } else {
                recorded.put(topic, settings);
            }
        });
        unwritten.add(command);
        return NO_RESULT;
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        for (RecordPeerSettings command : unwritten) {
            command.settingsByTopic().forEach((topic, settings) -> {
                byte[] key = PeerTopicTable.keyOf(PEER_SETTINGS, command.brokerGroup(), topic);
                if (settings.isEmpty()) {
                    batch.delete(PEER_SETTINGS.family(), key);
                } else {
                    batch.put(PEER_SETTINGS.family(), key, settings.toByteArray());
                }
            });
        }
        unwritten.clear();
    }
}
