package io.argosy.cli.dlq;

import static io.argosy.admin.format.ControlCharEscaper.escape;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.connection.SingleBrokerGroupCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.BuryMessageResponse;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy dlq move}: moves one message to the dead-letter queue of a consumer group. */
@Command(
        name = "move",
        description = {
            "Moves one message to the dead-letter queue of a consumer group, even if it is in flight.",
            "To find the queue and offset of a failing message, run 'argosy group describe'. To"
                    + " deliver the message again later, run 'argosy dlq redrive --only-this-group'."
        },
        footer = "argosy dlq move billing orders 3 1042")
final class MoveToDlqCommand extends SingleBrokerGroupCommand {

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the consumer group")
    private String group = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic = "";

    @Parameters(index = "2", paramLabel = "QUEUE", description = "Number of the queue that holds the message")
    private int queue;

    @Parameters(index = "3", paramLabel = "OFFSET", description = "Offset of the message in the queue")
    private long offset;

    @Override
    protected void validateArgs() {
        CommandFailure.throwUsageErrorIf(queue < 0 || offset < 0, "QUEUE and OFFSET must be 0 or more");
    }

    /**
     * Selects the broker group that hosts the topic. Fails if there are several, because a queue number identifies a
     * queue only within one broker group.
     */
    @Override
    protected Group selectGroup(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Group> places = fanOut.groupsHosting(admin, topic);
        fanOut.requireAllAvailable("may have the message");
        return AdminClient.requireSingleGroup(places);
    }

    @Override
    protected void run(AdminClient admin, Group brokerGroup) {
        BuryMessageRequest request = BuryMessageRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .setQueueId(queue)
                .setOffset(offset)
                .build();
        BuryMessageResponse moved = admin.request(brokerGroup, stub -> stub.buryMessage(request));
        connection.printResult("DeadLetterMoved", resultJson(moved, brokerGroup.name()), () -> resultText(moved));
    }

    private ObjectNode resultJson(BuryMessageResponse moved, String where) {
        ObjectNode body = JsonDocuments.newObject()
                .put("name", group)
                .put("topic", topic)
                .put("queueId", queue)
                .put("offset", offset)
                .put("messageId", moved.getMessageId())
                .put("messageGroup", moved.getMessageGroup())
                .put("client", moved.getClientId());
        if (moved.hasHeldOffset()) {
            body.put("groupWaitsForOffset", moved.getHeldOffset()).put("groupWaitsForClient", moved.getHeldBy());
        }
        return body.put("brokerGroup", where);
    }

    private String resultText(BuryMessageResponse moved) {
        StringJoiner lines = new StringJoiner(System.lineSeparator(), "", System.lineSeparator());
        lines.add("message " + escape(moved.getMessageId()) + " is now in the dead-letter queue of " + group);
        if (!moved.getClientId().isEmpty()) {
            lines.add("client " + escape(moved.getClientId())
                    + " received the message last and may still be processing it");
        }
        if (!moved.getMessageGroup().isEmpty()) {
            String state = moved.hasHeldOffset()
                    ? " stays blocked until offset " + moved.getHeldOffset()
                            + " is finished. That message was last delivered to client " + escape(moved.getHeldBy())
                    : " resumes: its next message can be delivered now";
            lines.add("message group " + escape(moved.getMessageGroup()) + state);
        }
        return lines.toString();
    }
}
