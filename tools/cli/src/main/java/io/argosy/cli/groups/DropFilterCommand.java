package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.proto.v1.DropFilterRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code argosy group drop-filter}: makes a consumer group forget a message filter that only offline consumers used.
 * The broker then stops keeping the matching messages for those consumers.
 */
@Command(
        name = "drop-filter",
        description = {
            "Removes the filter of offline consumers from a consumer group, so that messages stop"
                    + " waiting for those consumers.",
            "The consumer group permanently skips the messages that match only this filter. 'argosy group"
                    + " describe' lists the filters of offline consumers."
        },
        footer = "argosy group drop-filter billing orders refund --yes")
final class DropFilterCommand extends MultiBrokerGroupCommand {

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the consumer group")
    private String name = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic = "";

    @Parameters(
            index = "2",
            paramLabel = "FILTER",
            description = "Filter expression, as shown by 'argosy group describe'")
    private String filter = "";

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    protected void validateArgs() {
        confirmation.requireConfirmed(
                connection.clusterLabel(),
                () -> "consumer group " + name
                        + " will never receive the pending messages that match only this filter");
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        DropFilterRequest request = DropFilterRequest.newBuilder()
                .setGroup(name)
                .setTopic(topic)
                .setExpression(filter)
                .build();
        var done = fanOut.sendChange(admin, fanOut.groups(admin), stub -> stub.dropFilter(request));
        connection.printOneLineResult(
                "FilterDropped",
                JsonDocuments.newObject()
                        .put("name", name)
                        .put("topic", topic)
                        .put("expression", filter)
                        .put("brokerGroup", BrokerGroupFanOut.formatGroupNames(done)),
                "dropped filter " + filter + " of consumer group " + name + " in topic " + topic);
    }
}
