package io.argosy.cli.messages;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.query.DisplayMessage;
import io.argosy.admin.query.Partitions;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FindMessagesResponse;
import io.argosy.proto.v1.FoundMessage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy tail}: prints the last messages of a topic and then follows new messages, without a consumer group. */
@Command(
        name = "tail",
        description = {
            "Prints the last messages of a topic, then follows new messages. It does not affect consumer groups.",
            "Runs until Ctrl-C. With -o json, prints one object per line."
        },
        footer = {"argosy tail orders", "argosy tail orders --lines 100 --no-follow"})
public final class TailCommand extends ClusterClientCommand implements Callable<Integer> {

    private static final long PAUSE_MILLIS = 300;
    private static final int PAGE_SIZE = 500;

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic = "";

    @Option(
            names = {"-n", "--lines"},
            paramLabel = "N",
            description = "Number of existing messages to print first (default: 10)")
    private int lines = 10;

    @Option(names = "--no-follow", description = "Exit after printing the existing messages")
    private boolean noFollow;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "Output template for each message: " + MessageOutputTemplate.HELP)
    private @Nullable String format;

    @Mixin
    private final MessageFilterOptions filter = new MessageFilterOptions();

    /** Maps each broker group's name to the pagination token from which its next new messages are read. */
    private final Map<String, String> pageTokens = new HashMap<>();

    /** The begin index of the newest Kafka transaction that was reported, by broker group. */
    private final Map<String, Long> reportedTransactions = new ConcurrentHashMap<>();

    private final BinaryBodyWarning binaryWarning = new BinaryBodyWarning();

    private final Map<String, Partitions> partitions = new ConcurrentHashMap<>();

    @Override
    public Integer call() throws InterruptedException {
        CommandFailure.throwUsageErrorIf(lines < 0 || lines > 1000, "--lines must be from 0 to 1000");
        MessageOutputTemplate template =
                format == null ? MessageOutputTemplate.DEFAULT : MessageOutputTemplate.of(format);
        FindMessagesRequest.Builder request = FindMessagesRequest.newBuilder().setTopic(topic);
        filter.applyTo(request);
        filter.wildcardWarning().ifPresent(connection::printNote);
        BrokerGroupFanOut fanOut = new BrokerGroupFanOut(connection::printNote);
        try (AdminClient admin = connection.openAdminClient()) {
            List<Group> groups = admin.groups();
            List<DisplayMessage> last = new ArrayList<>();
            boolean complete = true;
            for (GroupResult<NewestMessages> part :
                    fanOut.queryWithLeaderCheck(admin, groups, group -> fetchNewest(admin, group, request))) {
                last.addAll(part.response().messages);
                complete &= part.response().complete;
                pageTokens.put(part.group().name(), part.response().endPageToken);
            }
            last.sort((one, other) -> other.storedAt().compareTo(one.storedAt()));
            List<DisplayMessage> begin = new ArrayList<>(last.subList(0, Math.min(lines, last.size())));
            Collections.reverse(begin);
            begin.forEach(message -> print(template, message));
            if (!complete) {
                connection.printNote(
                        "argosy: the search timed out before it covered the whole topic, so there may be more messages. Use"
                                + " a longer --timeout");
            }
            if (noFollow && !complete) {
                return CliExitCodes.PARTIAL;
            }
            while (!noFollow && !connection.isOutputBroken()) {
                boolean more = false;
                for (Group group : groups) {
                    more |= pageTokens.containsKey(group.name()) && printNextPage(admin, group, request, template);
                }
                if (!more) {
                    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
                }
            }
        }
        return fanOut.exitCode();
    }

    /**
     * The newest messages of one broker group.
     *
     * @param endPageToken the pagination token from which to follow new messages
     * @param complete false if the search timed out before it found enough messages
     */
    private record NewestMessages(List<DisplayMessage> messages, String endPageToken, boolean complete) {}

    /** Fetches page by page. A page can be short if messages are large or the filter matches few of them. */
    private NewestMessages fetchNewest(AdminClient admin, Group group, FindMessagesRequest.Builder request) {
        long endNanos = System.nanoTime() + connection.timeout().toNanos();
        int wanted = Math.max(1, lines);
        List<DisplayMessage> messages = new ArrayList<>();
        String end = noFollow ? "" : fetchStableEnd(admin, group, request);
        String following = end;
        do {
            var page = request.clone().setNewestFirst(true).setLimit(wanted - messages.size());
            FindMessagesResponse response = fetchPage(admin, group, page.setNext(following));
            response.getMessagesList().forEach(found -> messages.add(toMessage(admin, group, found)));
            reportOnce(group, response.getBlockingTransactionsList().stream());
            reportSkippedOffloaded(group, response);
            following = response.getNext();
        } while (!following.isEmpty() && messages.size() < lines && System.nanoTime() - endNanos < 0);
        return new NewestMessages(messages, end, following.isEmpty() || messages.size() >= lines);
    }

    private void reportSkippedOffloaded(Group group, FindMessagesResponse response) {
        if (response.getSkippedOffloaded()) {
            connection.printNote("argosy: the filter was not applied to the offloaded messages of broker group "
                    + group.name() + ". To search them, run 'argosy message list' with --from and --to");
        }
    }

    /** Returns the token before the topic's open Kafka transactions. A later one would skip the messages that they hold back. */
    private static String fetchStableEnd(AdminClient admin, Group group, FindMessagesRequest.Builder request) {
        return fetchPage(admin, group, request.clone().setFromMillis(Long.MAX_VALUE))
                .getEnd();
    }

    private DisplayMessage toMessage(AdminClient admin, Group group, FoundMessage found) {
        var queue = new QueueRef(found.getTopic(), group.name(), found.getQueueId());
        Partitions known = partitions.compute(
                group.name(),
                (name, old) -> old == null
                                || (!old.byQueue().isEmpty() && !old.byQueue().containsKey(queue))
                        ? Partitions.fetch(admin, List.of(new GroupResult<>(group, found.getTopic())), Stream::of)
                        : old);
        return DisplayMessage.of(found, group.name()).withPartition(known);
    }

    /** Prints the next page of new messages, and returns whether another page is available immediately. */
    private boolean printNextPage(
            AdminClient admin, Group group, FindMessagesRequest.Builder request, MessageOutputTemplate template) {
        FindMessagesResponse response = fetchPage(
                admin, group, request.clone().setLimit(PAGE_SIZE).setNext(pageTokens.getOrDefault(group.name(), "")));
        for (FoundMessage found : response.getMessagesList()) {
            print(template, toMessage(admin, group, found));
        }
        pageTokens.put(group.name(), response.getNext().isEmpty() ? response.getEnd() : response.getNext());
        reportOnce(group, response.getBlockingTransactionsList().stream().filter(HeldBackFormat::isLasting));
        reportSkippedOffloaded(group, response);
        return !response.getNext().isEmpty();
    }

    private void reportOnce(Group group, Stream<BlockingTransaction> transactions) {
        long reported = reportedTransactions.getOrDefault(group.name(), 0L);
        transactions
                .filter(blocking -> blocking.getTransaction().getBeginIndex() > reported)
                .forEach(blocking -> {
                    connection.printNote(HeldBackFormat.note(blocking));
                    reportedTransactions.merge(
                            group.name(), blocking.getTransaction().getBeginIndex(), Math::max);
                });
    }

    private static FindMessagesResponse fetchPage(AdminClient admin, Group group, FindMessagesRequest.Builder request) {
        FindMessagesRequest asked = request.build();
        return admin.request(group, stub -> stub.findMessages(asked));
    }

    private void print(MessageOutputTemplate template, DisplayMessage message) {
        if (template.includesBody() && connection.output().isTable()) {
            binaryWarning.warnIfBinary(message, connection);
        }
        Supplier<String> line = () -> template.render(message, connection.isTerminal()) + System.lineSeparator();
        connection.output().printStreamItem("Message", message, DisplayMessage.FIELDS, line);
    }
}
