package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.ListDeletedResources;
import io.argosy.admin.query.ListResult;
import io.argosy.admin.query.ListTopics;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.TopicFigures;
import java.util.Comparator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy topic list}: lists all topics with their message counts. */
@Command(
        name = "list",
        description = {
            "Lists all topics. For each topic, shows how many messages are stored and how many were" + " ever written.",
            "Exits with code 5 if a broker group could not be queried."
        },
        footer = {"argosy topic list", "argosy topic list --deleted"})
public final class ListTopicsCommand extends MultiBrokerGroupCommand {

    /** The values of {@code --sort}. */
    enum SortOrder {
        /** Sorts by the number of messages ever written, largest first. */
        written,
        /** Sorts by the number of stored messages, largest first. */
        messages,
        name;

        private Comparator<ListedTopic> comparator() {
            return switch (this) {
                case written -> most(TopicFigures::getWritten);
                case messages -> most(TopicFigures::getMessages);
                case name -> Comparator.comparing(ListedTopic::name);
            };
        }

        private static Comparator<ListedTopic> most(ToLongFunction<TopicFigures> figure) {
            return Comparator.<ListedTopic>comparingLong(
                            topic -> topic.figures().map(figure::applyAsLong).orElse(0L))
                    .reversed()
                    .thenComparing(ListedTopic::name);
        }
    }

    @Option(
            names = "--sort",
            paramLabel = "ORDER",
            description =
                    "Sort order: ${COMPLETION-CANDIDATES}. Numbers are sorted largest first (default: by broker group)")
    private @Nullable SortOrder order;

    @Option(
            names = "--deleted",
            description = "List the deleted topics that can be restored, most recently deleted first")
    private boolean deleted;

    @Override
    protected void validateArgs() {
        CommandFailure.usageIf(deleted && order != null, "--deleted cannot be combined with --sort");
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut each) {
        if (deleted) {
            common.output().list(new ListDeletedResources(DeletedResource.Kind.TOPIC).run(admin, each));
            return;
        }
        ListResult<ListTopics.Row> topics = new ListTopics().run(admin, each);
        if (order != null) {
            topics.items().sort(Comparator.comparing(ListTopics.Row::topic, order.comparator()));
        }
        common.output().list(topics);
        common.noteIfEmptyForUser(topics.items());
    }
}
