package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.query.Deleted;
import io.argosy.admin.query.ListDeleted;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.Listing;
import io.argosy.cli.connection.OnEachGroup;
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
public final class ListTopicsCommand extends OnEachGroup {

    /** The values of {@code --sort}. */
    enum Order {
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
    private @Nullable Order order;

    @Option(
            names = "--deleted",
            description = "List the deleted topics that can be restored, most recently deleted first")
    private boolean deleted;

    @Override
    protected void checkWords() {
        CommandFailure.usageIf(deleted && order != null, "--deleted cannot be combined with --sort");
    }

    @Override
    protected void run(AdminClient admin, EachBrokerGroup each) {
        if (deleted) {
            common.output().list(new ListDeleted(Deleted.Kind.TOPIC).run(admin, each));
            return;
        }
        Listing<ListTopics.Row> topics = new ListTopics().run(admin, each);
        if (order != null) {
            topics.items().sort(Comparator.comparing(ListTopics.Row::topic, order.comparator()));
        }
        common.output().list(topics);
        common.sayIfUserSeesNone(topics.items());
    }
}
