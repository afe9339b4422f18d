package io.argosy.broker.leader.group.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.group.kafka.PartitionAssignor.Subscriber;
import io.argosy.broker.leader.group.kafka.PartitionAssignor.TopicSize;
import io.argosy.broker.state.group.MemberState.Partition;
import io.argosy.broker.state.group.MemberState.Topic;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionAssignorTest {

    private static List<TopicSize> topics(int... counts) {
        return IntStream.range(0, counts.length)
                .mapToObj(i -> new TopicSize(new Topic("t" + i, new UUID(0, i)), counts[i]))
                .toList();
    }

    private static List<Subscriber> subscribers(int count, int topicCount, List<Set<Partition>> previous) {
        BitSet all = new BitSet();
        all.set(0, topicCount);
        return IntStream.range(0, count)
                .mapToObj(i -> new Subscriber(all, i < previous.size() ? previous.get(i) : Set.of()))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 200})
    void uniformMovesOnlyThePartitionsOfANewMember(int topicCount) {
        List<TopicSize> topics =
                topics(IntStream.range(0, topicCount).map(i -> 200 / topicCount).toArray());
        var before = PartitionAssignor.UNIFORM.assign(topics, subscribers(20, topicCount, List.of()));
        var after = PartitionAssignor.UNIFORM.assign(topics, subscribers(21, topicCount, before));

        assertThat(before).allMatch(partitions -> partitions.size() == 10);
        assertThat(after.get(20)).hasSize(9);
        for (int i = 0; i < 20; i++) {
            assertThat(after.get(i)).isSubsetOf(before.get(i)).hasSizeGreaterThan(8);
        }
    }

    @Test
    void uniformDividesTenThousandTopicsQuicklyAndSpreadsEach() {
        List<TopicSize> topics = topics(IntStream.range(0, 10_000).map(i -> 8).toArray());
        var before = PartitionAssignor.UNIFORM.assign(topics, subscribers(1, topics.size(), List.of()));

        var threads = ManagementFactory.getThreadMXBean();
        long startNanos = threads.getCurrentThreadCpuTime();
        var after = PartitionAssignor.UNIFORM.assign(topics, subscribers(2, topics.size(), before));

        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - startNanos))
                .isLessThan(Duration.ofSeconds(10));
        assertThat(Partition.byTopic(after.get(1)).values())
                .hasSameSizeAs(topics)
                .allMatch(indexes -> indexes.size() == 4);
    }

    @Test
    void rangeGivesAMemberTheSameIndexesOfEqualTopics() {
        var targets = PartitionAssignor.RANGE.assign(topics(5, 5), subscribers(2, 2, List.of()));

        assertThat(Partition.byTopic(targets.get(0)).values()).containsExactly(List.of(0, 1, 2), List.of(0, 1, 2));
        assertThat(Partition.byTopic(targets.get(1)).values()).containsExactly(List.of(3, 4), List.of(3, 4));
    }

    @ParameterizedTest
    @EnumSource(PartitionAssignor.class)
    void everySubscribedPartitionGetsOneSubscriberAndStaysThere(PartitionAssignor assignor) {
        Random random = new Random(1);
        List<Set<Partition>> targets = List.of();
        for (int round = 0; round < 300; round++) {
            List<TopicSize> topics = topics(random.ints(6, 1, 12).toArray());
            List<Subscriber> members = new ArrayList<>();
            for (int i = 0, count = 1 + random.nextInt(8); i < count; i++) {
                BitSet subscribed = BitSet.valueOf(new long[] {random.nextInt(64)});
                members.add(new Subscriber(subscribed, i < targets.size() ? targets.get(i) : Set.of()));
            }
            targets = assignor.assign(topics, members);

            List<Subscriber> again = new ArrayList<>();
            BitSet subscribed = new BitSet();
            for (int i = 0; i < members.size(); i++) {
                again.add(new Subscriber(members.get(i).topics(), targets.get(i)));
                subscribed.or(members.get(i).topics());
            }
            for (Subscriber member : again) {
                for (Partition partition : member.previous()) {
                    int topic = (int) partition.topic().id().getLeastSignificantBits();
                    assertThat(member.topics().get(topic)).isTrue();
                    assertThat(partition.index()).isLessThan(topics.get(topic).partitionCount());
                    assertThat(again)
                            .noneMatch(other -> assignor == PartitionAssignor.UNIFORM
                                    && other.topics().get(topic)
                                    && other.previous().size() + 1
                                            < member.previous().size());
                }
            }
            assertThat(targets.stream().flatMap(Set::stream))
                    .doesNotHaveDuplicates()
                    .hasSize(subscribed.stream()
                            .map(topic -> topics.get(topic).partitionCount())
                            .sum());
            assertThat(assignor.assign(topics, again)).isEqualTo(targets);
        }
    }
}
