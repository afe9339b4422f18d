package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.Json;
import io.argosy.cli.basics.Confirmation;
import io.argosy.cli.connection.OnEachGroup;
import io.argosy.proto.v1.DropFilterRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code argosy group drop-filter}: removes the filter of offline consumers, so that messages stop waiting for them.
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
final class DropFilterCommand extends OnEachGroup {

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
    private final Confirmation confirmation = new Confirmation();

    @Override
    protected void checkWords() {
        confirmation.require(
                common.cluster(),
                () -> "consumer group " + name
                        + " will never receive the pending messages that match only this filter");
    }

    @Override
    protected void run(AdminClient admin, EachBrokerGroup each) {
        DropFilterRequest request = DropFilterRequest.newBuilder()
                .setGroup(name)
                .setTopic(topic)
                .setExpression(filter)
                .build();
        var done = each.send(admin, each.groups(admin), stub -> stub.dropFilter(request));
        common.tell(
                "FilterDropped",
                Json.object()
                        .put("name", name)
                        .put("topic", topic)
                        .put("expression", filter)
                        .put("brokerGroup", EachBrokerGroup.names(done)),
                "dropped filter " + filter + " of consumer group " + name + " in topic " + topic);
    }
}
