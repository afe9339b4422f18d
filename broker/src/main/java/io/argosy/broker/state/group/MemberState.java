package io.argosy.broker.state.group;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The subscription and the partitions of a member that the broker assigns partitions to (KIP-848). The components are encoded
 * in order, like those of {@link GroupGeneration}, and the epochs as signed varints. A set of partitions is a list of topics,
 * each with its name, its ID (two fixed 64-bit numbers) and a list of indexes. The epoch of an assignment follows its index.
 *
 * @param previousEpoch the epoch that the member still has if it has missed a response
 * @param assigned the partitions that the member may read, each with the epoch of its assignment
 * @param revoking the partitions that the member must release, each with the epoch of its assignment
 * @param target the partitions that the member will have once all members have released theirs
 */
public record MemberState(
        Subscription subscription,
        int epoch,
        int previousEpoch,
        Map<Partition, Integer> assigned,
        Map<Partition, Integer> revoking,
        Set<Partition> target) {

    public static final MemberState NEW = new MemberState(Subscription.NONE, 0, 0, Map.of(), Map.of(), Set.of());

    /** Each text is empty if the consumer has not set it. */
    public record Subscription(List<String> topics, String pattern, String assignor, String rack) {
        public static final Subscription NONE = new Subscription(List.of(), "", "", "");
    }

    /** A topic that is created again has another ID. */
    public record Topic(String name, UUID id) {
        public static final Comparator<Topic> ORDER =
                Comparator.comparing(Topic::name).thenComparing(Topic::id);
    }

    /** A queue of a topic in any broker group. */
    public record Partition(Topic topic, int index) {

        /** Returns the sorted indexes of each topic. */
        public static SortedMap<Topic, List<Integer>> byTopic(Collection<Partition> partitions) {
            SortedMap<Topic, List<Integer>> indexes = new TreeMap<>(Topic.ORDER);
            for (Partition partition : partitions) {
                indexes.computeIfAbsent(partition.topic, topic -> new ArrayList<>())
                        .add(partition.index);
            }
            indexes.values().forEach(Collections::sort);
            return indexes;
        }
    }

    /** Returns the partitions that no other member may get. */
    public Map<Partition, Integer> owned() {
        Map<Partition, Integer> owned = new HashMap<>(assigned);
        owned.putAll(revoking);
        return owned;
    }

    public MemberState withSubscription(Subscription next) {
        return new MemberState(next, epoch, previousEpoch, assigned, revoking, target);
    }

    public MemberState withEpochs(int next, int previous) {
        return new MemberState(subscription, next, previous, assigned, revoking, target);
    }

    public MemberState withPartitions(Map<Partition, Integer> nextAssigned, Map<Partition, Integer> nextRevoking) {
        return new MemberState(subscription, epoch, previousEpoch, nextAssigned, nextRevoking, target);
    }

    public MemberState withTarget(Set<Partition> next) {
        return new MemberState(subscription, epoch, previousEpoch, assigned, revoking, next);
    }

    void writeTo(CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(subscription.topics.size());
        GroupGeneration.writeTexts(out, subscription.topics);
        GroupGeneration.writeTexts(out, List.of(subscription.pattern, subscription.assignor, subscription.rack));
        out.writeSInt32NoTag(epoch);
        out.writeSInt32NoTag(previousEpoch);
        write(out, assigned.keySet(), assigned);
        write(out, revoking.keySet(), revoking);
        write(out, target, Map.of());
    }

    private static void write(CodedOutputStream out, Set<Partition> partitions, Map<Partition, Integer> epochs)
            throws IOException {
        var topics = Partition.byTopic(partitions);
        out.writeUInt32NoTag(topics.size());
        for (var entry : topics.entrySet()) {
            Topic topic = entry.getKey();
            out.writeStringNoTag(topic.name);
            out.writeFixed64NoTag(topic.id.getMostSignificantBits());
            out.writeFixed64NoTag(topic.id.getLeastSignificantBits());
            out.writeUInt32NoTag(entry.getValue().size());
            for (int index : entry.getValue()) {
                out.writeUInt32NoTag(index);
                out.writeSInt32NoTag(epochs.getOrDefault(new Partition(topic, index), 0));
            }
        }
    }

    static MemberState readFrom(CodedInputStream in) throws IOException {
        return new MemberState(
                new Subscription(
                        GroupGeneration.readList(in, in::readString),
                        in.readString(),
                        in.readString(),
                        in.readString()),
                in.readSInt32(),
                in.readSInt32(),
                readPartitions(in),
                readPartitions(in),
                readPartitions(in).keySet());
    }

    private static Map<Partition, Integer> readPartitions(CodedInputStream in) throws IOException {
        Map<Partition, Integer> epochs = new HashMap<>();
        for (int topics = in.readUInt32(); topics > 0; topics--) {
            Topic topic = new Topic(in.readString(), new UUID(in.readFixed64(), in.readFixed64()));
            for (int left = in.readUInt32(); left > 0; left--) {
                epochs.put(new Partition(topic, in.readUInt32()), in.readSInt32());
            }
        }
        return epochs;
    }
}
