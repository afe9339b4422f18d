package io.argosy.broker.state.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ClusterSettingsApplierTest {

    @Test
    void settingsTakeEffectBeforeALaterEntryOfTheSameBatchIsVisible() {
        ReplicatedState state = ReplicatedState.of(new InMemoryStateStore());
        List<Boolean> sawLaterEntry = new ArrayList<>();
        state.settings()
                .onChange(() -> sawLaterEntry.add(state.topics().topic("later").isPresent()));
        var settings = new ReplaceClusterSettings(
                1, 0, new SettingsVersion(new UUID(1, 1), 1, "g1", 1), ByteBuffer.allocate(0));
        var later = new CreateTopic(1, "later", 1, Duration.ofDays(1));

        state.machine()
                .apply(List.of(
                        LogEntry.of(1, 1, EntryType.COMMAND, settings.encode()),
                        LogEntry.of(2, 1, EntryType.COMMAND, later.encode())));

        assertThat(sawLaterEntry).containsExactly(false);
        assertThat(state.topics().topic("later")).isPresent();
    }
}
