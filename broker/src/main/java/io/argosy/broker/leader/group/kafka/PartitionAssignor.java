package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.state.group.MemberState.Partition;
import io.argosy.broker.state.group.MemberState.Topic;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Divides partitions among members. Applied to its own result, an assignor moves nothing. */
enum PartitionAssignor {
    /** Evens out the members' partition counts as far as their subscriptions allow, and moves few partitions. */
    UNIFORM {
        @Override
        void divide(List<TopicSize> topics, List<Share> shares) {
            Map<Topic, Integer> numbers = new HashMap<>();
            topics.forEach(topic -> numbers.put(topic.topic, numbers.size()));
            BitSet[] taken = new BitSet[topics.size()];
            Arrays.setAll(taken, number -> new BitSet());
            for (Share share : shares) {
                Partition.byTopic(share.member.previous).forEach((topic, indexes) -> {
                    Integer number = numbers.get(topic);
                    if (number != null && share.member.topics.get(number)) {
                        for (int index : indexes) {
                            if (index < topics.get(number).partitionCount && !taken[number].get(index)) {
                                taken[number].set(index);
                                share.add(number, index);
                            }
                        }
                    }
                });
            }
            for (int number = 0; number < topics.size(); number++) {
                var subscribers = new PriorityQueue<>(Share.BY_SIZE);
                subscribers.addAll(subscribersOf(number, shares));
                for (int index = 0; index < topics.get(number).partitionCount && !subscribers.isEmpty(); index++) {
                    if (!taken[number].get(index)) {
                        Share smallest = subscribers.remove();
                        smallest.add(number, index);
                        subscribers.add(smallest);
                    }
                }
            }
            TreeSet<Share> bySize = new TreeSet<>(Share.BY_SIZE);
            bySize.addAll(shares);
            for (boolean moved = true; moved; ) {
                moved = evenOut(bySize);
            }
        }
    },

    /** Gives each subscriber of a topic consecutive partitions, so that topics of equal size can be joined. */
    RANGE {
        @Override
        void divide(List<TopicSize> topics, List<Share> shares) {
            for (int number = 0; number < topics.size(); number++) {
                List<Share> subscribers = subscribersOf(number, shares);
                int count = topics.get(number).partitionCount;
                for (int i = 0, index = 0; i < subscribers.size(); i++) {
                    int end = index + count / subscribers.size() + (i < count % subscribers.size() ? 1 : 0);
                    while (index < end) {
                        subscribers.get(i).add(number, index++);
                    }
                }
            }
        }
    };

    record TopicSize(Topic topic, int partitionCount) {}

    /** @param topics positions in the list of topics */
    record Subscriber(BitSet topics, Set<Partition> previous) {}

    /** Returns the value of {@code group.remote.assignor}. */
    String configName() {
        return name().toLowerCase(Locale.ROOT);
    }

    static Optional<PartitionAssignor> named(String configName) {
        return Stream.of(values())
                .filter(each -> each.configName().equals(configName))
                .findFirst();
    }

    /** Returns the partitions of each member. The order of the members must not depend on the leader. */
    List<Set<Partition>> assign(List<TopicSize> topics, List<Subscriber> members) {
        List<Share> shares = new ArrayList<>();
        members.forEach(member -> shares.add(new Share(member, shares.size())));
        divide(topics, shares);
        return shares.stream().map(share -> share.toPartitions(topics)).toList();
    }

    abstract void divide(List<TopicSize> topics, List<Share> shares);

    private static List<Share> subscribersOf(int topic, List<Share> shares) {
        return shares.stream().filter(share -> share.member.topics.get(topic)).toList();
    }

    /**
     * Moves partitions from the largest share to the smallest that can take one, until each share has once had none to give.
     * Every move lowers the sum of the squared sizes, so repeated calls end.
     */
    private static boolean evenOut(NavigableSet<Share> bySize) {
        boolean moved = false;
        for (TreeSet<Share> donors = new TreeSet<>(bySize); !donors.isEmpty(); ) {
            Share donor = donors.last();
            donors.remove(donor);
            for (Share receiver : bySize) {
                if (receiver.size + 1 >= donor.size) {
                    break;
                }
                if (receiver.member.topics.intersects(donor.topics)) {
                    List<Share> both = List.of(donor, receiver);
                    both.forEach(bySize::remove);
                    donors.remove(receiver);
                    donor.giveTo(receiver);
                    bySize.addAll(both);
                    donors.addAll(both);
                    moved = true;
                    break;
                }
            }
        }
        return moved;
    }

    /** The partitions of one member during the computation. */
    static final class Share {
        static final Comparator<Share> BY_SIZE =
                Comparator.<Share>comparingInt(share -> share.size).thenComparingInt(share -> share.position);

        private final Subscriber member;
        private final int position;

        /** The most recent index is first, so that a partition that moves anyway is given away before an older one. */
        private final Map<Integer, Deque<Integer>> indexesByTopic = new HashMap<>();

        /** The topic with most partitions is first. A topic must be absent while its indexes change. */
        private final NavigableSet<Integer> topicsByCount = new TreeSet<>(
                Comparator.<Integer>comparingInt(topic -> -indexesOf(topic).size())
                        .thenComparingInt(topic -> topic));

        private final BitSet topics = new BitSet();
        private int size;

        Share(Subscriber member, int position) {
            this.member = member;
            this.position = position;
        }

        void add(int topic, int index) {
            topicsByCount.remove(topic);
            indexesOf(topic).push(index);
            topicsByCount.add(topic);
            topics.set(topic);
            size++;
        }

        /** Gives from the topic of which this share has most, so that each topic stays spread over the members. */
        void giveTo(Share receiver) {
            int topic = topicsByCount.stream()
                    .filter(receiver.member.topics::get)
                    .findFirst()
                    .orElseThrow();
            topicsByCount.remove(topic);
            receiver.add(topic, indexesOf(topic).pop());
            size--;
            if (indexesOf(topic).isEmpty()) {
                topics.clear(topic);
            } else {
                topicsByCount.add(topic);
            }
        }

        private Deque<Integer> indexesOf(int topic) {
            return indexesByTopic.computeIfAbsent(topic, absent -> new ArrayDeque<>());
        }

        Set<Partition> toPartitions(List<TopicSize> all) {
            Set<Partition> partitions = new HashSet<>();
            indexesByTopic.forEach((topic, indexes) ->
                    indexes.forEach(index -> partitions.add(new Partition(all.get(topic).topic, index))));
            return partitions;
        }
    }
}
