package io.argosy.broker.state.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.KafkaSettings;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of copies whose settings have no modification time, while another host is down. */
final class PartialChangesTest {
    private static final long NOW = 1000;
    private static final List<TopicSetting> CHANGED = List.of(
            TopicSetting.TTL,
            TopicSetting.MAX_MESSAGE_BYTES,
            TopicSetting.DELETE_RETENTION,
            TopicSetting.RETENTION_BYTES);

    private static final class Host {
        final InMemoryStateStore store = new InMemoryStateStore();
        final ReplicatedState state = ReplicatedState.of(store);
        final SettingsSynchronizer settings = new SettingsSynchronizer(state.topics(), state.consumerGroups());
        long logIndex;

        Host(int retentionDays, long changedMillis) {
            var initial = TopicSettings.NONE
                    .withQueueCount(1)
                    .withRetention(Duration.ofDays(retentionDays))
                    .withChangeTime(changedMillis);
            apply(CreateTopic.of(NOW, "t", initial));
        }

        void apply(Command command) {
            state.machine().apply(List.of(LogEntry.of(++logIndex, 1, EntryType.COMMAND, command.encode())));
        }

        void change(TopicSettings change, long millis) {
            apply(new ConfigureTopic(NOW, "t", change.withChangeTime(millis).asPartial()));
        }

        boolean copyFrom(Host source, int level) {
            long before = logIndex;
            for (Command copy : source.settings.readPage("", level).settingsCommands()) {
                settings.toLocalCommand(copy.encode(), level, NOW).ifPresent(this::apply);
            }
            return logIndex > before;
        }

        /** Reads the stored row. */
        TopicView topic() {
            return ReplicatedState.of(store).topics().topic("t").orElseThrow();
        }
    }

    private static TopicSettings changeOf(TopicSetting setting, long value) {
        return TopicSettings.of(TopicValues.NONE.with(setting, value), KafkaSettings.NONE, 0);
    }

    private static void synchronize(List<Host> hosts, int level) {
        boolean hasCopied = true;
        for (int round = 0; hasCopied; round++) {
            assertThat(round).as("rounds until no host copies anything").isLessThan(10);
            hasCopied = false;
            for (Host host : hosts) {
                for (Host source : hosts) {
                    hasCopied |= source != host && host.copyFrom(source, level);
                }
            }
        }
    }

    @Test
    void noOrderOfChangesAndCopiesReplacesAnUnnamedSetting() {
        for (int seed = 0; seed < 300; seed++) {
            var random = new Random(seed);
            var returning = new Host(400, random.nextInt(3));
            List<Host> hosts = new ArrayList<>(List.of(new Host(3, 0), new Host(5, 0)));
            Map<TopicSetting, Long> wanted = new EnumMap<>(TopicSetting.class);
            for (int step = 1; step <= 6; step++) {
                TopicSetting setting = CHANGED.get(random.nextInt(CHANGED.size()));
                long value = 1024L * random.nextInt(3);
                wanted.put(setting, value);
                hosts.get(random.nextInt(2)).change(changeOf(setting, value), NOW + step);
                synchronize(hosts, Feature.LEVEL_SUPPORTED);
            }

            hosts.add(random.nextInt(3), returning);
            synchronize(hosts, Feature.LEVEL_SUPPORTED);

            String name = "seed " + seed;
            assertThat(returning.topic().retention()).as(name).isEqualTo(Duration.ofDays(400));
            for (Host host : hosts) {
                assertThat(host.topic().values().bySetting()).as(name).containsAllEntriesOf(wanted);
                if (returning.topic().changedMillis() != 0) {
                    assertThat(host.topic().clusterWideSettings())
                            .as(name)
                            .isEqualTo(returning.topic().clusterWideSettings());
                }
            }
        }
    }

    @Test
    void concurrentChangesOfTwoCopiesBothReachTheHost() {
        var first = new Host(3, 0);
        var second = new Host(3, 0);
        var returning = new Host(400, 1);
        first.change(changeOf(TopicSetting.TTL, 5000), NOW);
        second.change(changeOf(TopicSetting.MAX_MESSAGE_BYTES, 2048), NOW + 1);

        synchronize(List.of(first, second), Feature.LEVEL_SUPPORTED);
        synchronize(List.of(returning, first, second), Feature.LEVEL_SUPPORTED);

        assertThat(returning.topic().defaultTtlMillis()).isEqualTo(5000);
        assertThat(returning.topic().maxMessageBytes()).isEqualTo(2048);
    }

    @Test
    void hostAtALowerFeatureLevelKeepsItsOtherSettings() {
        var copy = new Host(3, 0);
        var returning = new Host(400, 0);
        copy.change(changeOf(TopicSetting.TTL, 5000), NOW);

        synchronize(List.of(copy, returning), Feature.PARTIAL_CHANGES.level() - 1);

        assertThat(returning.topic().retention()).isEqualTo(Duration.ofDays(400));
        assertThat(returning.topic().defaultTtlMillis()).isEqualTo(5000);
        assertThat(copy.topic().clusterWideSettings())
                .isEqualTo(returning.topic().clusterWideSettings());
    }

    @Test
    void shorterRetentionWaitsAtTheHost() {
        var copy = new Host(3, 0);
        var returning = new Host(400, 1);
        copy.change(TopicSettings.NONE.withRetention(Duration.ofDays(7)), NOW);

        synchronize(List.of(copy, returning), Feature.LEVEL_SUPPORTED);

        assertThat(returning.topic().retention()).isEqualTo(Duration.ofDays(7));
        assertThat(returning.topic().retentionAt(NOW)).isEqualTo(Duration.ofDays(400));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyTheSettingThatConflictsWithThoseOfTheHostIsDropped(boolean hostCopiesFirst) {
        var copy = new Host(3, 0);
        var returning = new Host(400, 1);
        returning.change(changeOf(TopicSetting.MAX_COMPACTION_LAG, 1000), NOW);
        copy.change(changeOf(TopicSetting.MIN_COMPACTION_LAG, 2000), NOW + 1);
        copy.change(TopicSettings.NONE.withRetention(Duration.ofDays(900)), NOW + 2);

        synchronize(hostCopiesFirst ? List.of(returning, copy) : List.of(copy, returning), Feature.LEVEL_SUPPORTED);

        assertThat(returning.topic().retention()).isEqualTo(Duration.ofDays(900));
        assertThat(copy.topic().clusterWideSettings())
                .isEqualTo(returning.topic().clusterWideSettings());
        assertThat(copy.topic().compaction().minLag()).isZero();
    }

    @Test
    void removalOfAKafkaSettingReachesTheHostAndKeepsTheOthers() {
        var copy = new Host(3, 0);
        var returning = new Host(400, 1);
        returning.change(TopicSettings.of(TopicValues.NONE, KafkaSettings.of(Map.of("a", "1", "b", "2")), 0), NOW);
        copy.change(TopicSettings.of(TopicValues.NONE, new KafkaSettings(Map.of(), Set.of("a"), false), 0), NOW + 1);
        copy.change(TopicSettings.of(TopicValues.NONE, KafkaSettings.of(Map.of("c", "3")), 0), NOW + 2);

        synchronize(List.of(returning, copy), Feature.LEVEL_SUPPORTED);

        assertThat(returning.topic().publishSettings().kafka().values()).isEqualTo(Map.of("b", "2", "c", "3"));
    }
}
