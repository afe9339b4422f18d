package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.Durations;
import io.argosy.admin.format.OutputFields;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Lists the topics, with one row for each broker group that hosts a topic. */
public record ListTopics() implements ClusterQuery.Admin<ListResult<ListTopics.Row>> {

    public record Row(ListedTopic topic, String brokerGroup) {

        /** Creates a row without message counts. */
        public Row(TopicInfo settings, String brokerGroup) {
            this(new ListedTopic(settings, Optional.empty()), brokerGroup);
        }

        /** Returns the topic type. Older brokers report none, which means normal. */
        public String type() {
            return topic.settings().getType() == TopicType.TOPIC_TYPE_FIFO ? "fifo" : "normal";
        }

        String permission() {
            return switch (topic.settings().getPermission()) {
                case TOPIC_PERMISSION_READ -> "read";
                case TOPIC_PERMISSION_WRITE -> "write";
                case TOPIC_PERMISSION_NONE -> "none";
                case TOPIC_PERMISSION_READ_WRITE, TOPIC_PERMISSION_UNSPECIFIED, UNRECOGNIZED -> "read-write";
            };
        }

        String whenFull() {
            return topic.settings().getWhenFull() == WhenFull.WHEN_FULL_REFUSE ? "refuse" : "delete-oldest";
        }

        /**
         * Extracts a value about the topic's previous retention period. Returns empty unless the retention was
         * shortened and the change has not taken effect yet.
         */
        Optional<Long> ifShortened(ToLongFunction<TopicInfo> value) {
            return Optional.of(value.applyAsLong(topic.settings())).filter(millis -> millis != 0);
        }
    }

    public static final OutputFields<Row> FIELDS = new OutputFields<Row>()
            .both("TOPIC", "name", row -> row.topic.name())
            .both("BROKER GROUP", "brokerGroup", Row::brokerGroup, ColumnLayout.PLAIN.leftOut(2))
            .json("topicId", row -> row.topic.settings().getTopicId())
            .both("QUEUES", "queues", row -> row.topic.settings().getQueueCount(), ColumnLayout.PLAIN.leftOut(6))
            .json("retentionMillis", row -> row.topic.settings().getRetentionMillis())
            .column(
                    "RETENTION",
                    row -> Durations.format(row.topic.settings().getRetentionMillis()),
                    ColumnLayout.PLAIN.leftOut(3))
            .json("oldRetentionMillis", row -> row.ifShortened(TopicInfo::getOldRetentionMillis))
            .both(
                    "RETENTION FROM",
                    "retentionFrom",
                    row -> row.ifShortened(TopicInfo::getOldRetentionUntilMillis)
                            .map(DeletedResource::time),
                    ColumnLayout.SPARSE.leftOut(1))
            .both("WHEN FULL", "whenFull", Row::whenFull, ColumnLayout.PLAIN.leftOut(1))
            .both("TYPE", "type", Row::type)
            .both("PERMISSION", "permission", Row::permission, ColumnLayout.PLAIN.leftOut(4))
            .both(
                    "MESSAGES",
                    "messages",
                    row -> row.topic.figures().map(TopicFigures::getMessages),
                    ColumnLayout.SPARSE.at(1))
            .both(
                    "WRITTEN",
                    "written",
                    row -> row.topic.figures().map(TopicFigures::getWritten),
                    ColumnLayout.SPARSE.at(2).leftOut(5));

    @Override
    public ListResult<Row> run(AdminClient admin, BrokerGroupFanOut each) {
        return new ListResult<>(
                "Topic", each.list(admin, where -> admin.at(where).topics("", true), Row::new), FIELDS);
    }
}
