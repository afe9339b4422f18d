package io.argosy.cli.groups;

import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.DeleteGroupOffsets;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.wire.name.ResourceNames;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code argosy group forget}: deletes a consumer group's offsets for a topic that it no longer reads. */
@Command(
        name = "forget",
        description = {
            "Deletes a consumer group's offsets for a topic that it no longer reads, so that the topic stops"
                    + " counting as lag.",
            "The command is rejected while a consumer in the consumer group reads the topic. If the"
                    + " consumer group subscribes to the topic again later, it starts at the position set with"
                    + " 'argosy group alter --from'."
        },
        footer = "argosy group forget billing orders --yes")
final class DeleteGroupOffsetsCommand extends ClusterChangeCommand {

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the consumer group")
    private String name = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic = "";

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    protected ClusterChange change() {
        confirmation.requireConfirmed(
                connection.clusterLabel(),
                () -> "this deletes the offsets of consumer group " + name + " for topic " + topic
                        + (topic.equals(ResourceNames.RETRY_PREFIX + name)
                                ? ", and that topic with all its retries"
                                : ""));
        return new DeleteGroupOffsets(name, topic);
    }
}
