package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.QueueInfo;
import java.util.List;

/** Describes the settings and queues of a topic in all broker groups that host it. */
public record DescribeTopic(String name) implements ClusterQuery.Admin<DescribeTopic.Result> {

    /**
     * The offset range of one queue.
     *
     * @param oneOfMany whether the topic spans several broker groups
     */
    public record Queue(QueueInfo info, String brokerGroup, boolean oneOfMany) {}

    public static final OutputFields<Queue> QUEUES = new OutputFields<Queue>()
            .both("QUEUE", "queueId", queue -> queue.info.getQueueId())
            .both("MIN OFFSET", "minOffset", queue -> queue.info.getMinOffset(), ColumnLayout.PLAIN.leftOut(1))
            .both("MAX OFFSET", "maxOffset", queue -> queue.info.getMaxOffset())
            .both("MESSAGES", "messages", queue -> queue.info.getMaxOffset() - queue.info.getMinOffset())
            .json("brokerGroup", Queue::brokerGroup)
            .column("BROKER GROUP", queue -> queue.oneOfMany ? queue.brokerGroup : "", ColumnLayout.SPARSE);

    public record Result(TopicSettingsByBrokerGroup topic, List<Queue> queues) implements QueryResult {
        @Override
        public String kind() {
            return "TopicDescription";
        }

        @Override
        public ObjectNode json() {
            return topic.json().set("queueList", QUEUES.array(queues));
        }
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut each) {
        var parts = each.ask(admin, each.groups(admin), where -> admin.at(where).describeTopic(name, false));
        return new Result(
                TopicSettingsByBrokerGroup.of(parts, DescribeTopicResponse::getTopic),
                BrokerGroupFanOut.rows(
                        parts,
                        DescribeTopicResponse::getQueuesList,
                        (queue, group) -> new Queue(queue, group, parts.size() > 1)));
    }
}
