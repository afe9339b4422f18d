package io.argosy.broker.state.settings;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.TestSettings;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.AllFailPolicy;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.SettingsTimestamp;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The states of two broker groups, and what one takes from the other. */
class SettingsSynchronizerTest {
    private static final long NOW = 1000;

    private final BrokerGroup first = new BrokerGroup();
    private final BrokerGroup other = new BrokerGroup();

    private static final class BrokerGroup {
        final InMemoryStateStore store = new InMemoryStateStore();
        final ReplicatedState state = ReplicatedState.of(store);
        final SettingsSynchronizer settings = new SettingsSynchronizer(state.topics(), state.progress());
        long index;
        boolean withReserves = true;

        BrokerGroup() {
            apply(new CreateTopic(NOW, "t", 2, Duration.ofDays(3)));
        }

        void apply(Command command) {
            state.machine().apply(List.of(LogEntry.of(++index, 1, EntryType.COMMAND, command.encode())));
        }

        void keepFor(int hours, long changedMillis) {
            TopicSettings change = retentionSettings(Optional.empty(), Optional.of(Duration.ofHours(hours)));
            apply(new ConfigureTopic(NOW, "t", change.changedAt(changedMillis)));
        }

        void reserve(long bytes, long changedMillis) {
            TopicSettings change = retentionSettings(Optional.empty(), Optional.empty());
            apply(new ConfigureTopic(
                    NOW,
                    "t",
                    change.withReserve(Optional.of(TopicReserve.unchecked(bytes)))
                            .changedAt(changedMillis)));
        }

        void attempts(String group, int attempts, long changedMillis) {
            ConsumerGroupSettings change = TestSettings.attempts(attempts);
            apply(new ConfigureConsumerGroup(NOW, group, change.changedAt(changedMillis)));
        }

        /** Returns how many entries that took. */
        long syncFrom(BrokerGroup source) {
            long before = index;
            String after = "";
            do {
                SettingsSynchronizer.Page page = source.settings.page(after, withReserves && source.withReserves);
                page.copies()
                        .forEach(copy -> settings.toLocalCommand(copy.encode(), NOW)
                                .filter(settings::isSupported)
                                .ifPresent(this::apply));
                after = page.next();
            } while (!after.isEmpty());
            return index - before;
        }

        TopicView topic() {
            return state.topics().topic("t").orElseThrow();
        }

        ConsumerGroupSettings group() {
            return state.progress().settings("g");
        }
    }

    @Test
    void reserveAndItsRemovalAreCopied() {
        first.reserve(500, 2000);
        exchange();
        assertThat(other.topic().reserveBytes()).isEqualTo(500);

        other.reserve(0, 3000);
        exchange();
        assertThat(first.topic().reserveBytes()).isZero();
    }

    @Test
    void brokerGroupWithoutReservesClearsNoReserveAndGetsItAfterItsUpgrade() {
        other.withReserves = false;
        first.reserve(500, 2000);
        exchange();
        other.keepFor(100, 3000);
        exchange();

        assertThat(first.topic().retention()).hasHours(100);
        assertThat(first.topic().reserveBytes()).isEqualTo(500);
        assertThat(other.topic().reserveBytes()).isZero();

        other.withReserves = true;
        exchange();

        assertThat(first.topic().reserveBytes()).isEqualTo(500);
        assertThat(other.topic().reserveBytes()).isEqualTo(500);
    }

    private void exchange() {
        first.syncFrom(other);
        other.syncFrom(first);

        assertThat(first.syncFrom(other) + other.syncFrom(first))
                .as("then it is quiet")
                .isZero();
    }

    @Test
    void newestSettingsWinAndSurviveARestart() {
        first.keepFor(9, 10);
        other.keepFor(1, 20);
        first.attempts("g", 3, 20);
        other.apply(new ConfigureConsumerGroup(
                NOW,
                "g",
                ConsumerGroupSettings.NONE
                        .keepingFilters(Optional.of(Duration.ofHours(1)))
                        .changedAt(10)));

        exchange();

        assertThat(first.topic().sharedSettings()).isEqualTo(other.topic().sharedSettings());
        assertThat(first.topic().retention()).hasHours(1);
        assertThat(other.group()).isEqualTo(first.group());
        assertThat(other.group().keepFilters()).isEmpty();
        assertThat(ReplicatedState.of(first.store).topics().topic("t")).contains(first.topic());
        assertThat(ReplicatedState.of(other.store).progress().settings("g")).isEqualTo(first.group());
    }

    @ParameterizedTest
    @EnumSource
    void backoffSettingIsCopied(AllFailPolicy what) {
        first.apply(new ConfigureConsumerGroup(
                NOW,
                "g",
                ConsumerGroupSettings.NONE
                        .ifAllFail(Optional.of(AllFailPolicy.GO_ON))
                        .changedAt(10)));
        exchange();
        assertThat(other.group().waitsIfAllFail()).isFalse();

        other.apply(new ConfigureConsumerGroup(
                NOW,
                "g",
                ConsumerGroupSettings.NONE.ifAllFail(Optional.of(what)).changedAt(20)));
        exchange();

        assertThat(first.group().waitsIfAllFail()).isEqualTo(what != AllFailPolicy.GO_ON);
        assertThat(ReplicatedState.of(first.store).progress().settings("g")).isEqualTo(other.group());
    }

    @Test
    void creationSettingsOfATopicOverrideDefaultsButNotLaterChanges() {
        Duration hour = Duration.ofHours(1);
        long revision = first.settings.revision();
        first.apply(
                new CreateTopic(NOW, "u", 2, hour, FullLogPolicy.REFUSE, TopicType.NORMAL, SettingsTimestamp.CREATION));
        assertThat(first.settings.revision()).isNotEqualTo(revision);
        other.apply(new CreateTopic(NOW, "u", 2, Duration.ofDays(3)));

        exchange();
        assertThat(other.state.topics().topic("u").map(TopicView::sharedSettings))
                .isEqualTo(first.state.topics().topic("u").map(TopicView::sharedSettings));
        assertThat(other.state.topics().topic("u").orElseThrow().retention()).isEqualTo(hour);

        first.keepFor(9, 10);
        other.apply(new DeleteTopic(NOW, "t"));
        other.apply(
                new CreateTopic(NOW, "t", 2, hour, FullLogPolicy.REFUSE, TopicType.NORMAL, SettingsTimestamp.CREATION));

        exchange();
        assertThat(List.of(first.topic().retention(), other.topic().retention()))
                .containsOnly(Duration.ofHours(9));
    }

    @Test
    void ofTwoChangesAtTheSameTimeBothGroupsChooseTheSame() {
        first.keepFor(9, 10);
        other.keepFor(1, 10);
        first.attempts("g", 3, 10);
        other.attempts("g", 4, 10);

        exchange();

        assertThat(other.topic().retention()).hasHours(9);
        assertThat(first.group().attempts()).contains(4);
    }

    @Test
    void operatorChangeWinsRegardlessOfItsTimestamp() {
        first.keepFor(9, 5000);
        first.attempts("g", 3, 5000);
        exchange();

        other.keepFor(1, 10);
        other.attempts("g", 2, 0);
        exchange();

        assertThat(first.topic().retention()).hasHours(1);
        assertThat(first.group().attempts()).contains(2);
    }

    @Test
    void staleCopyHasNoEffect() {
        first.keepFor(9, 10);
        first.attempts("g", 3, 10);
        List<Command> late = first.settings.page("", false).copies();
        other.keepFor(1, 20);
        other.attempts("g", 2, 20);

        late.forEach(other::apply);

        assertThat(other.topic().retention()).hasHours(1);
        assertThat(other.group().attempts()).contains(2);
    }

    @Test
    void moreQueuesDoNotMakeOldSettingsNew() {
        first.keepFor(9, 10);
        other.apply(new ConfigureTopic(
                NOW,
                "t",
                new TopicSettings(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        OptionalInt.of(5),
                        OptionalInt.empty(),
                        20)));

        exchange();

        assertThat(other.topic().retention()).hasHours(9);
        assertThat(List.of(first.topic().queueCount(), other.topic().queueCount()))
                .containsExactly(2, 5);
    }

    /** Older replicas stop at a row with a time. */
    @Test
    void settingsFromBelowTheFeatureLevelHaveNoTimestampAndOverwriteNothing() {
        first.keepFor(9, 0);
        first.attempts("g", 3, 0);
        other.attempts("g", 4, 0);
        first.attempts("only-here", 5, 0);

        exchange();

        assertThat(first.topic().changedMillis() + first.group().changedMillis())
                .isZero();
        assertThat(other.topic().retention()).hasDays(3);
        assertThat(first.group().attempts()).contains(3);
        assertThat(other.state.progress().settings("only-here").attempts()).contains(5);
    }

    @Test
    void deletedConsumerGroupComesBackOnlyWithALaterChange() {
        first.attempts("g", 3, 10);
        exchange();
        assertThat(other.state.progress().isOnlyCopied("g")).isTrue();
        assertThat(first.state.progress().isOnlyCopied("g")).isFalse();

        other.apply(new DeleteConsumerGroup(NOW, "g", 1, 0));
        assertThat(other.syncFrom(first)).isZero();

        first.attempts("g", 4, 20);
        assertThat(other.syncFrom(first)).isOne();
    }

    @Test
    void settingsArePagedAndEachChangeBumpsTheRevision() {
        for (int i = 0; i < SettingsSynchronizer.PAGE + 5; i++) {
            first.attempts("g" + i, 3, 10);
        }
        long revision = first.settings.revision();
        first.keepFor(9, 10);

        assertThat(first.settings.revision()).isNotEqualTo(revision);
        assertThat(other.syncFrom(first)).isEqualTo(SettingsSynchronizer.PAGE + 6);
    }

    @Test
    void topicThatIsSpreadHasItsSettingsAndItsReadersFromTheFirstEntryOn() {
        List<Subscriber> readers = List.of(
                new Subscriber("picky", false, List.of(new RetainedFilter(false, "paid", 7))),
                new Subscriber("pulling", true, List.of()));
        TopicSettings settings = new TopicSettings(
                Optional.of(FullLogPolicy.REFUSE),
                Optional.of(Duration.ofHours(1)),
                Optional.empty(),
                Optional.of(TopicPermission.WRITE),
                OptionalInt.of(2),
                OptionalInt.empty(),
                10);

        first.apply(new ExtendTopicToBrokerGroup(NOW, "wide", settings, readers));
        first.apply(new ExtendTopicToBrokerGroup(NOW, "t", settings, readers));

        ReplicatedState restarted = ReplicatedState.of(first.store);
        TopicView wide = restarted.topics().topic("wide").orElseThrow();
        assertThat(wide.permission()).isEqualTo(TopicPermission.WRITE);
        assertThat(wide.changedMillis()).isEqualTo(10);
        assertThat(restarted.progress().subscribers(wide.topicId())).isEqualTo(readers);
        assertThat(restarted.progress().unread(wide.topicId()))
                .extracting(FirstUnreadOffset::offset)
                .containsExactly(0L, 0L, 0L, 0L);
        assertThat(restarted.progress().subscribers(first.topic().topicId()))
                .as("of a topic that was there")
                .isEmpty();
    }

    @Test
    void acknowledgementTimeoutIsCopiedOnlyOnceAllReplicasCanApplyIt() {
        Optional<Duration> timeout = Optional.of(Duration.ofMinutes(1));
        first.apply(new ConfigureConsumerGroup(
                NOW, "g", ConsumerGroupSettings.NONE.ackTimeout(timeout).changedAt(NOW)));
        other.apply(new RaiseFeatureLevel(NOW, Feature.ACK_TIMEOUT.level() - 1));
        assertThat(other.syncFrom(first)).isZero();

        other.apply(new RaiseFeatureLevel(NOW, Feature.ACK_TIMEOUT.level()));
        other.syncFrom(first);

        assertThat(other.group().ackTimeout()).isEqualTo(timeout);
    }
}
