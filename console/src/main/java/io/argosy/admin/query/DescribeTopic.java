package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.QueueInfo;
import java.util.List;

/** Describes the settings and queues of a topic in all broker groups that host it. */
public record DescribeTopic(String name) implements Query.Admin<DescribeTopic.Result> {

    /**
     * The offset range of one queue.
     *
     * @param oneOfMany whether the topic spans several broker groups
     */
    public record Queue(QueueInfo info, String brokerGroup, boolean oneOfMany) {}

    public static final Fields<Queue> QUEUES = new Fields<Queue>()
            .both("QUEUE", "queueId", queue -> queue.info.getQueueId())
            .both("MIN OFFSET", "minOffset", queue -> queue.info.getMinOffset(), Look.PLAIN.leftOut(1))
            .both("MAX OFFSET", "maxOffset", queue -> queue.info.getMaxOffset())
            .both("MESSAGES", "messages", queue -> queue.info.getMaxOffset() - queue.info.getMinOffset())
            .json("brokerGroup", Queue::brokerGroup)
            .column("BROKER GROUP", queue -> queue.oneOfMany ? queue.brokerGroup : "", Look.SPARSE);

    public record Result(TopicPlaces topic, List<Queue> queues) implements Report {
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
    public Result run(AdminClient admin, EachBrokerGroup each) {
        var parts = each.ask(admin, each.groups(admin), where -> admin.at(where).describeTopic(name, false));
        return new Result(
                TopicPlaces.of(parts, DescribeTopicResponse::getTopic),
                EachBrokerGroup.rows(
                        parts,
                        DescribeTopicResponse::getQueuesList,
                        (queue, group) -> new Queue(queue, group, parts.size() > 1)));
    }
}
