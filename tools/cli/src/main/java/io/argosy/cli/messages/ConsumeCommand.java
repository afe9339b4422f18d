package io.argosy.cli.messages;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.MissingTopicErrors;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.TopicBrowser;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.admin.query.KafkaFields;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.groups.IdleGroupCheck;
import io.argosy.cli.output.ProgressLine;
import io.argosy.client.ArgosyException;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code argosy consume}: prints the messages of a topic, either as a member of a consumer group or by reading the
 * queues directly.
 */
@Command(
        name = "consume",
        description = {
            "Consumes messages from a topic and prints them.",
            "With --group, the command receives the messages that the consumer group has not consumed"
                    + " yet. It acknowledges each message after printing it. Without --group, the command reads"
                    + " the queues directly and changes no offsets.",
            "Runs until Ctrl-C, unless you pass --count, --until-end or --idle.",
            "With -o json, prints one object per line. Exits with code 5 if fewer than --count"
                    + " messages arrived, if writing the output failed, or if the consumer group is paused or its"
                    + " offloaded messages do not arrive. The"
                    + " command can detect a pause, or a wait for offloaded messages, only if you pass the cluster secret.",
            "Also exits with code 5 if an export is incomplete: an open Kafka transaction holds back committed messages"
                    + " from --until-end without --group, a full storage has left unacknowledged messages before the beginning"
                    + " of a queue, or the key and headers of a Kafka record are too large."
        },
        footer = {
            "argosy consume orders --group billing --count 10",
            "argosy consume events --where \"TAGS MATCHES 'orders.*.eu'\"",
            "argosy consume orders --from 1h --until-end -o jsonl"
        })
public final class ConsumeCommand extends ClusterClientCommand implements Callable<Integer> {

    /** An idle command stops checking whether the consumer group is paused if one check takes longer than this. */
    private static final long SLOW_IDLE_CHECK_NANOS = Duration.ofSeconds(3).toNanos();

    /** A small batch size, because messages that are received but not printed must be returned to the broker. */
    private static final int BATCH_SIZE_MAX = 32;

    private static final int QUIET_BATCH_SIZE_MAX = 256;
    /** The maximum long-poll time of one request. */
    private static final Duration POLL_TIMEOUT_MAX = Duration.ofSeconds(10);
    /** A short long-poll time for {@code --until-end}, which exits once no more messages arrive. */
    private static final Duration POLL_TIMEOUT_AT_END = Duration.ofMillis(500);

    /**
     * The long-poll time if the topic spans several broker groups. It is short, because one request waits at only one
     * broker group while the others may have messages.
     */
    private static final Duration MULTI_GROUP_POLL_TIMEOUT = Duration.ofSeconds(1);

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic = "";

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description = "Consumer group to join. Without this option, nothing is acknowledged")
    private @Nullable String group;

    @Option(
            names = "--namespace",
            paramLabel = "NAME",
            description = "Client namespace that contains the topic; see 'argosy namespace'")
    private String namespace = "";

    @Option(
            names = {"-n", "--count"},
            paramLabel = "N",
            description = "Stop after this many messages (default: no limit)")
    private long count = Long.MAX_VALUE;

    @Option(
            names = "--idle",
            paramLabel = "DURATION",
            description =
                    "Stop when no message has arrived for this long, such as 5s. Without --idle, the command waits"
                            + " indefinitely, or for as long as --timeout if you pass that option")
    private @Nullable Duration idleTimeout;

    @Option(
            names = "--until-end",
            description = "Stop after reading the messages that exist when the command starts. With --group, stop"
                    + " when no more messages are available to the consumer group")
    private boolean untilEnd;

    @Mixin
    private MessageFilterOptions filter = new MessageFilterOptions();

    @Option(
            names = "--from",
            paramLabel = "WHERE",
            description = "Where to start when reading without --group. Use 'beginning' (default), 'end', an offset,"
                    + " or -N for the last N messages of each queue. You can also use a time, such as "
                    + TimeArgumentParser.EXAMPLES)
    private @Nullable String startPosition;

    @Option(
            names = "--queue",
            paramLabel = "N",
            description = "Read only this queue, or this partition of a pinned topic. Cannot be combined with --group")
    private @Nullable Integer queue;

    @Option(
            names = "--raw",
            description =
                    "Print control characters unescaped, even on a terminal. Use this only for messages that you trust")
    private boolean raw;

    @Option(names = "--quiet", description = "Print only the final message count, not the messages")
    private boolean quiet;

    private long consumedCount;
    private boolean incomplete;
    private boolean hasOffloadedBacklog;
    private boolean reportedHeldBack;
    private long lastMessageNanos;
    /** Turned off once a check takes longer than {@link #SLOW_IDLE_CHECK_NANOS}. */
    private boolean checksIdleGroup = true;

    /** The latest notice that the consumer group is paused, or empty if it was not paused when last asked. */
    private Optional<String> pauseNotice = Optional.empty();

    private Optional<String> expiryNotice = Optional.empty();

    @Override
    public Integer call() {
        connection.namespace(namespace);
        filter.validate();
        filter.wildcardWarning().ifPresent(connection::printNote);
        CommandFailure.throwUsageErrorIf(count < 1, "--count must be 1 or more");
        CommandFailure.throwUsageErrorIf(
                group != null && (startPosition != null || queue != null),
                (startPosition != null ? "--from" : "--queue")
                        + " cannot be combined with --group, because a consumer group continues from its committed offsets in"
                        + " all queues. To change the offsets, use 'argosy group seek'");
        TopicBrowser.StartPosition start = TopicBrowser.start(startPosition == null ? "beginning" : startPosition);
        try (RetryingClusterClient client = connection.config().client(requestTimeout());
                ProgressLine progress =
                        new ProgressLine("messages", quiet ? connection.progressWriter() : Optional.empty())) {
            var printer = new MessagePrinter(
                    connection,
                    raw,
                    !quiet && TopicBrowser.brokerGroupCount(client, topic) > 1,
                    () -> client.request(asked -> asked.partitionMap(topic)));
            // The sink prints a message, and returns false if the output could not be written.
            Predicate<ReceivedMessage> sink = quiet ? message -> true : printer::print;
            Predicate<ReceivedMessage> counting = message -> {
                boolean taken = sink.test(message);
                if (taken) {
                    consumedCount++;
                    progress.add(1);
                }
                return taken;
            };
            lastMessageNanos = System.nanoTime();
            if (group != null) {
                receive(client, group, counting);
            } else {
                browseTopic(client, start, counting);
            }
            if (printer.incompleteCount() > 0) {
                incomplete = true;
                connection.printNote(
                        "argosy: " + TextFormatting.formatCountWithWasOrWere(printer.incompleteCount(), "message")
                                + " marked as incomplete, because " + KafkaFields.INCOMPLETE_REASON
                                + ". Copy such records with a Kafka client");
            }
        } catch (ArgosyException.Refused e) {
            throw MissingTopicErrors.explain(e, topic, connection.config());
        }
        if (quiet) {
            connection.printResult(
                    "ConsumeReport",
                    JsonDocuments.newObject().put("topic", topic).put("messages", consumedCount),
                    () -> TextFormatting.formatCount(consumedCount, "message") + System.lineSeparator());
        }
        if (count == Long.MAX_VALUE || consumedCount >= count) {
            return incomplete || (pauseNotice.isPresent() && consumedCount < count)
                    ? CliExitCodes.PARTIAL
                    : CliExitCodes.OK;
        }
        connection.printNote(TextFormatting.format(
                "argosy: received %,d of %s", consumedCount, TextFormatting.formatCount(count, "message")));
        return CliExitCodes.PARTIAL;
    }

    // --- consuming with a consumer group

    private void receive(RetryingClusterClient client, String name, Predicate<ReceivedMessage> sink) {
        List<QueueRef> queues = client.request(asked -> asked.queues(topic));
        long brokerGroups = TopicBrowser.brokerGroupCount(client, topic);
        // A topic that does not exist yet has a route to one broker group, or to all if it is a dead-letter topic. A
        // receive would
        // wait for its creation forever. Any other topic exists, and the broker group of its first queue may be down.
        if (brokerGroups == 1 || ResourceNames.isDlqTopic(Namespaces.join(namespace, topic))) {
            long _ = client.request(asked -> TopicBrowser.firstOffset(asked, queues.get(0)));
        }
        Duration await = brokerGroups > 1 && pollTimeout().compareTo(MULTI_GROUP_POLL_TIMEOUT) > 0
                ? MULTI_GROUP_POLL_TIMEOUT
                : pollTimeout();
        try (SimpleConsumer consumer = client.simpleConsumer(name)
                        .subscribe(topic, filter.toFilter())
                        .awaitDuration(await)
                        .build();
                MessageLeaseRenewer renewer = new MessageLeaseRenewer(consumer);
                GracefulCommandShutdown stop = new GracefulCommandShutdown()) {
            // Start with small batches, so that few unprinted messages must be handed back to the broker if "| head"
            // closes the pipe.
            int batch = 1;
            int emptyInARow = 0;
            while (consumedCount < count && !stop.isRequested()) {
                int wanted = (int) Math.min(batch, count - consumedCount);
                batch = Math.min(batch * 2, quiet ? QUIET_BATCH_SIZE_MAX : BATCH_SIZE_MAX);
                List<ReceivedMessage> messages = receive(client, consumer, wanted, await, stop);
                if (messages.isEmpty()) {
                    // Each receive asks only one broker group, so the topic is empty only after one empty response per
                    // broker group.
                    boolean nothing = ++emptyInARow >= brokerGroups;
                    boolean ends = nothing && (untilEnd || isIdle());
                    if (emptyInARow == brokerGroups || ends) {
                        explainIdleGroup(name);
                    }
                    if (ends && !waitsForOffloadedBacklog()) {
                        return;
                    }
                    continue;
                }
                emptyInARow = 0;
                renewer.startRenewing(messages);
                int printed = 0;
                while (printed < messages.size() && !stop.isRequested() && sink.test(messages.get(printed))) {
                    printed++;
                }
                int released = renewer.ackPrintedAndReleaseRest(printed);
                lastMessageNanos = System.nanoTime();
                if (released > 0 && !stop.isRequested()) {
                    throw outputFailure(TextFormatting.format(
                            ": %s written and acknowledged, and the next %,d %s returned to consumer group %s",
                            TextFormatting.formatCountWithWasOrWere(consumedCount, "message"),
                            released,
                            released == 1 ? "was" : "were",
                            name));
                }
            }
        }
    }

    /** Lets {@code --until-end} wait for a download, and marks the result as incomplete after the command's timeout. */
    private boolean waitsForOffloadedBacklog() {
        if (!untilEnd || !hasOffloadedBacklog || pauseNotice.isPresent()) {
            return false;
        }
        if (System.nanoTime() - lastMessageNanos < connection.timeout().toNanos()) {
            return true;
        }
        incomplete = true;
        connection.printNote("argosy: topic " + topic + " has more messages, which are offloaded and were not delivered"
                + " within --timeout; 'argosy backup status' shows whether the store is failing");
        return false;
    }

    /** Tells the user about a pause, or expired or held-back messages, because the topic would otherwise look empty. */
    private void explainIdleGroup(String name) {
        if (!checksIdleGroup && !hasOffloadedBacklog) {
            return;
        }
        long startNanos = System.nanoTime();
        IdleGroupCheck check = new IdleGroupCheck(connection, name);
        Optional<String> now = check.pauseNotice();
        checksIdleGroup = System.nanoTime() - startNanos < SLOW_IDLE_CHECK_NANOS;
        if (!now.equals(pauseNotice)) {
            now.ifPresent(connection::printNote);
        }
        pauseNotice = now;
        hasOffloadedBacklog = check.hasOffloadedBacklog(Namespaces.join(namespace, topic));
        if (!reportedHeldBack) {
            List<String> notices = check.heldBackNotices(Namespaces.join(namespace, topic));
            notices.forEach(connection::printNote);
            reportedHeldBack = !notices.isEmpty();
        }
        if (expiryNotice.isEmpty()) {
            expiryNotice = check.expiryNotice(Namespaces.join(namespace, topic));
            expiryNotice.ifPresent(connection::printNote);
        }
    }

    private List<ReceivedMessage> receive(
            RetryingClusterClient client,
            SimpleConsumer consumer,
            int wanted,
            Duration await,
            GracefulCommandShutdown stop) {
        Duration time = await.plus(connection.timeout());
        try {
            return stop.runInterruptibly(() ->
                    client.request(time, asked -> consumer.receive(wanted, MessageLeaseRenewer.INVISIBLE_DURATION)));
        } catch (ArgosyException | CommandFailure e) {
            if (stop.isRequested()) {
                return List.of();
            }
            throw e;
        }
    }

    // --- reading without a consumer group

    private void browseTopic(
            RetryingClusterClient client, TopicBrowser.StartPosition start, Predicate<ReceivedMessage> sink) {
        try (TopicBrowser browser = new TopicBrowser(client, topic, filter.tags(), filter.sql(), start, queue)) {
            for (String deleted : browser.deletedOffsets()) {
                connection.printNote("argosy: " + deleted + " were deleted, so reading starts after them");
            }
            for (String omitted : browser.omittedOffsets()) {
                incomplete |= untilEnd;
                connection.printNote("argosy: " + omitted + " are omitted: a full storage has left only unacknowledged"
                        + " messages there, which 'argosy message list' shows");
            }
            if (untilEnd && !browser.includeHeldBackMessages()) {
                connection.printNote(
                        "argosy: the broker is too old to report messages that an open Kafka transaction holds back");
            }
            lastMessageNanos = System.nanoTime();
            while (consumedCount < count && !(untilEnd && browser.hasReadPreexistingMessages())) {
                Optional<List<ReceivedMessage>> messages = browser.next(pollTimeout(), untilEnd);
                if (messages.isEmpty()) {
                    boolean awaitsOldMessages = untilEnd && !browser.hasReadPreexistingMessages();
                    if ((isIdle() || awaitsOldMessages) && isFinished(browser)) {
                        break;
                    }
                    continue;
                }
                for (ReceivedMessage message : messages.get()) {
                    if (consumedCount < count && !sink.test(message)) {
                        if (connection.isPiped()) {
                            // The process reading the pipe has exited. This is not an error: without a consumer group,
                            // no message is lost.
                            return;
                        }
                        throw outputFailure(" after " + TextFormatting.formatCount(consumedCount, "message"));
                    }
                }
                lastMessageNanos = System.nanoTime();
            }
            List<String> heldBack = untilEnd && consumedCount < count ? browser.heldBackOffsets() : List.of();
            if (!heldBack.isEmpty()) {
                incomplete = true;
                HeldBackReport.print(connection, Namespaces.join(namespace, topic), heldBack);
            }
        }
    }

    /**
     * Returns whether all queues of the topic have been read to their end. Throws if unread messages exist but none
     * arrives within the timeout, so that a slow cluster or an unreadable message is not mistaken for an empty topic.
     */
    private boolean isFinished(TopicBrowser browser) {
        if (browser.isAtEnd()) {
            return true;
        }
        Duration timeout = idleTimeout().orElse(Duration.ZERO).plus(connection.timeout());
        if (sinceLastMessage().compareTo(timeout) < 0) {
            return false;
        }
        throw CommandFailure.unreachable("topic " + topic + " has more messages, but the command received none within "
                + Durations.format(timeout)
                + "; check 'argosy cluster status', or use a longer --timeout");
    }

    // --- stop conditions

    /** Returns how long to wait for a new message: {@code --idle}, or else {@code --timeout} as in older scripts. */
    private Optional<Duration> idleTimeout() {
        return idleTimeout != null || untilEnd ? Optional.ofNullable(idleTimeout) : connection.explicitTimeout();
    }

    /**
     * Returns the timeout of a single request, which is normally {@code --timeout}. That option has a second meaning if
     * neither {@code --idle} nor {@code --until-end} is given: how long to wait for new messages before exiting. Such a
     * value may be too short for a request, so the default request timeout is returned instead.
     */
    private Duration requestTimeout() {
        boolean timeoutIsIdle = idleTimeout == null && !untilEnd;
        return timeoutIsIdle ? ClusterConnectionConfig.TIMEOUT_DEFAULT : connection.timeout();
    }

    private Duration pollTimeout() {
        Duration most = untilEnd ? POLL_TIMEOUT_AT_END : POLL_TIMEOUT_MAX;
        return idleTimeout().filter(given -> given.compareTo(most) < 0).orElse(most);
    }

    private Duration sinceLastMessage() {
        return Duration.ofNanos(System.nanoTime() - lastMessageNanos);
    }

    private boolean isIdle() {
        return idleTimeout()
                .filter(given -> sinceLastMessage().compareTo(given) >= 0)
                .isPresent();
    }

    private CommandFailure outputFailure(String whatWasDone) {
        return new CommandFailure(
                consumedCount == 0 ? CliExitCodes.FAILED : CliExitCodes.PARTIAL,
                "the output cannot be written (" + connection.stdoutFailureReason() + ")" + whatWasDone);
    }
}
