package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.commit;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.offset;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.protocol.ApiKeys;

/** OffsetCommit and OffsetFetch in consumer groups without members. */
final class OffsetScenarios {

    /** The first version of OffsetCommit with topic IDs. */
    private static final int WITH_IDS = 10;

    private OffsetScenarios() {}

    static void versions(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"));
        String group = s.group();
        s.observeEachVersion(
                ApiKeys.OFFSET_COMMIT,
                version -> s.call(commit(group, topic, offset(2).setCommittedMetadata("v" + version)), version));
        s.observeEachVersion(ApiKeys.OFFSET_FETCH, version -> s.call(committed(group, topic, List.of(0, 1)), version));
        s.ask("all topics", committed(group, topic).setTopics(null));
        s.ask("no topics", committed(group, topic).setTopics(List.of()));
        s.ask("stable offsets", committed(group, topic).setRequireStable(true));
    }

    static void values(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"));
        String group = s.group();
        BiConsumer<String, OffsetCommitRequestPartition> roundTrip = (label, offset) -> {
            s.ask(label, commit(group, topic, offset));
            s.ask(label + ", read", committed(group, topic));
        };
        roundTrip.accept("zero", offset(0));
        roundTrip.accept("end", offset(3));
        roundTrip.accept("backwards", offset(1));
        roundTrip.accept("metadata of 4096 bytes", offset(1).setCommittedMetadata("m".repeat(4096)));
        roundTrip.accept("metadata of 4097 bytes", offset(2).setCommittedMetadata("m".repeat(4097)));
        roundTrip.accept("null metadata", offset(1).setCommittedMetadata(null));
        roundTrip.accept("leader epoch", offset(2).setCommittedLeaderEpoch(7));
        roundTrip.accept("beyond the end", offset(100));
        roundTrip.accept("negative", offset(-1));
        s.given(commit(group, topic, offset(3), offset(2)));
        s.ask("repeated partition, read", committed(group, topic));
    }

    static void topicIds(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"));
        String group = s.group();
        s.observe("OFFSET_COMMIT v10", s.call(commit(group, topic, offset(2)), WITH_IDS));
        s.ask("read", committed(group, topic));
        s.observe(
                "unknown partition",
                s.call(commit(group, topic, offset(0).setPartitionIndex(UNKNOWN_PARTITION), offset(1)), WITH_IDS));
        s.observe("zero ID", s.errors(s.call(commit(group, s.unknownTopic(), offset(0)), WITH_IDS)));
        s.delete(topic);
        s.observe("deleted topic", s.call(commit(group, topic, offset(3)), WITH_IDS));
        Topic successor = s.createTopic(topic.name());
        s.observe("earlier topic of the name", s.call(commit(group, topic, offset(3)), WITH_IDS));
        s.ask("earlier topic of the name, read", committed(group, successor));
        s.observe("later topic of the name", s.call(commit(group, successor, offset(0)), WITH_IDS));
        s.ask("later topic of the name, read", committed(group, successor));
    }

    static void unknownNames(Scenario s) {
        Topic topic = s.topic(batch("a"));
        String group = s.group();
        s.ask("group", committed(group, topic));
        s.ask("group, all topics", committed(group, topic).setTopics(null));
        s.ask("topic, commit", commit(group, s.unknownTopic(), offset(0)));
        s.ask("topic, read", committed(group, s.unknownTopic()));
        s.ask("partition, commit", commit(group, topic, offset(0).setPartitionIndex(UNKNOWN_PARTITION), offset(1)));
        s.ask("partition, read", committed(group, topic, List.of(UNKNOWN_PARTITION, 0)));
        s.ask("empty group name, commit", commit("", topic, offset(1)));
        s.ask("empty group name, read", committed("", topic));
        s.observe("empty group name, read in version 1", s.call(committed("", topic), 1));
    }
}
