package io.argosy.cli.messages;

import com.google.protobuf.ByteString;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.BinaryFormat;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.admin.query.DisplayMessage;
import io.argosy.admin.query.DisplayMessage.Content;
import io.argosy.admin.query.FindMessages;
import io.argosy.admin.query.KafkaFields;
import io.argosy.admin.query.MessageFinder;
import io.argosy.admin.query.MessageFinder.Result;
import io.argosy.admin.query.MessageTraceFormat;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.wire.name.ShellQuoting;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy message}: finds and traces stored messages. */
@Command(
        name = "message",
        description = "Finds and traces messages.",
        subcommands = {
            MessageCommand.Get.class,
            MessageCommand.QueryByKey.class,
            MessageCommand.ListAll.class,
            ExplainMessageCommand.class
        },
        footer = {"argosy message query --key order-13", "argosy message list orders"})
public final class MessageCommand extends ParentCommand {

    static final String TOPIC_OF_ID_HELP =
            "Topic to which the message was sent. Use it if applications chose the same ID in several topics";

    @Command(
            name = "get",
            description = {
                "Shows a message by its ID. Also finds delayed messages that are not due yet.",
                "Offloaded messages are searched within five minutes of the time in the ID, or from --from to --to.",
                "Exits with code 4 if the message does not exist."
            },
            footer = "argosy message get 01F2A4C6E8001A2B3C0A1B2C3D00000001")
    static final class Get extends ClusterClientCommand implements Runnable {

        /**
         * A message can be stored several times under one ID, and this order selects the copy to show. A copy in a
         * regular queue comes first. Next is a copy that awaits its delivery time or its transaction's commit. A copy
         * in a dead-letter queue comes last.
         */
        private static final Comparator<DisplayMessage> COPY_PREFERENCE_ORDER = Comparator.comparing(
                        DisplayMessage::isDeadLetter)
                .thenComparing(message -> !message.isInQueue())
                .thenComparing(DisplayMessage::storedAt, Comparator.reverseOrder());

        private static final int PREVIEW_BYTES = 256;
        private static final int COPIES_MAX = 100;

        @Parameters(
                paramLabel = "ID",
                description = "Message ID, as reported by a client or by 'argosy consume -o json'")
        private String id = "";

        @Option(names = "--topic", paramLabel = "TOPIC", description = TOPIC_OF_ID_HELP)
        private String topic = "";

        @Option(
                names = "--hex",
                description = "Show the whole body in hexadecimal (default: the first " + PREVIEW_BYTES
                        + " bytes of a binary body)")
        private boolean hex;

        @Option(names = "--save-body", paramLabel = "FILE", description = "Write the exact body to this new file")
        private @Nullable Path bodyFile;

        @Option(
                names = "--from",
                paramLabel = "TIME",
                description = "Search only messages stored at or after this time: " + TimeArgumentParser.EXAMPLES)
        private String fromTime = "";

        @Option(names = "--to", paramLabel = "TIME", description = "Search only messages stored before this time")
        private String toTime = "";

        @Override
        public void run() {
            BrokerGroupFanOut fanOut = new BrokerGroupFanOut(connection::printNote);
            boolean complete = true;
            boolean skippedOffloaded = false;
            for (String wanted : MessageFinder.idSpellings(id)) {
                Result result = search(wanted, fanOut);
                Optional<DisplayMessage> message = result.messages().stream()
                        .filter(found -> topic.isEmpty() || topic.equals(found.originTopic()))
                        .min(COPY_PREFERENCE_ORDER);
                if (message.isPresent()) {
                    Optional.ofNullable(bodyFile).ifPresent(file -> saveBody(message.get(), file));
                    connection.printResult(
                            "Message", DisplayMessage.FIELDS.json(message.get()), () -> formatMessage(message.get()));
                    return;
                }
                complete &= result.complete();
                skippedOffloaded |= result.skippedOffloaded();
            }
            throw MessageFinder.notFound(id.strip(), complete, skippedOffloaded, fanOut);
        }

        private Result search(String wanted, BrokerGroupFanOut fanOut) {
            var byId = FindMessagesRequest.newBuilder().setMessageId(wanted).build();
            var query = new FindMessages(byId, fromTime, toTime, COPIES_MAX);
            FindMessagesRequest request = query.buildRequest();
            try (AdminClient admin = connection.openAdminClient()) {
                return new MessageFinder(admin, fanOut).find(admin.groups(), request, query.limit());
            }
        }

        private static void saveBody(DisplayMessage message, Path file) {
            Content content = message.content();
            if (!hasBody(content)) {
                throw CommandFailure.rejected("there is no body to save " + message.singleLineBody());
            }
            try {
                Files.write(
                        file,
                        ByteString.copyFrom(content.body().duplicate()).toByteArray(),
                        StandardOpenOption.CREATE_NEW);
            } catch (FileAlreadyExistsException e) {
                throw CommandFailure.usage(file + " already exists; choose another file");
            } catch (IOException e) {
                throw CommandFailure.failed("cannot write " + file + ": " + FileErrorText.describe(e));
            }
        }

        private static boolean hasBody(Content content) {
            return !content.isTombstone() && content.missingPermissionText().isEmpty();
        }

        private String formatBody(DisplayMessage message) {
            Content content = message.content();
            if (!hasBody(content) || !(hex || content.isBinary())) {
                return message.singleLineBody() + System.lineSeparator();
            }
            int shown = hex ? Integer.MAX_VALUE : PREVIEW_BYTES;
            return BinaryFormat.hexDump(content.body(), shown)
                    + (content.body().remaining() > shown
                            ? "(use --hex to show the rest)" + System.lineSeparator()
                            : "");
        }

        private String formatMessage(DisplayMessage message) {
            Content content = message.content();
            StringBuilder text = new StringBuilder();
            appendLine(text, "id", message.id());
            appendLine(text, "topic", message.topic() + ", " + message.location());
            appendLine(
                    text,
                    "held back",
                    message.heldBackBy().map(HeldBackFormat::describe).orElse(""));
            appendLine(text, "stored", message.storedAt().toString());
            appendLine(
                    text,
                    "sent",
                    content.bornAt() + ", from " + content.bornHost().orElse(""));
            appendLine(text, "keys", message.keys());
            content.kafka()
                    .key()
                    .ifPresent(key -> appendLine(
                            text, "key hex", HexFormat.ofDelimiter(" ").formatHex(key.toByteArray())));
            appendLine(text, "tag", content.tag().orElse(""));
            appendLine(text, "group", content.messageGroup().orElse(""));
            appendLine(text, "priority", content.priority().map(String::valueOf).orElse(""));
            appendLine(text, "trace", content.traceParent().orElse(""));
            content.properties().forEach((name, value) -> appendLine(text, "property", name + " = " + value));
            content.kafka().headerLines().forEach(header -> appendLine(text, "header", header));
            appendLine(
                    text,
                    "size",
                    hasBody(content) ? TextFormatting.formatCount(content.body().remaining(), "byte") : "");
            content.kafka().keySchemaId().ifPresent(schema -> appendLine(text, "schema ID", schema + " (key)"));
            BinaryFormat.schemaId(content.body())
                    .ifPresent(schema -> appendLine(text, "schema ID", schema + " (body)"));
            return text + System.lineSeparator() + formatBody(message);
        }

        private static void appendLine(StringBuilder text, String name, String value) {
            if (!value.isEmpty()) {
                text.append(TextFormatting.format("%-9s %s%n", name, ControlCharEscaper.escape(value)));
            }
        }
    }

    @Command(
            name = "query",
            description = {
                "Finds messages by message key, such as an order number, and lists them newest first.",
                "If you omit the topic, the command searches all topics that you may read. It then also"
                        + " shows the state of each message in every consumer group.",
                "Offloaded messages are searched only with both --from and --to.",
                "Exits with code 5 if the search did not finish within --timeout."
            },
            footer = "argosy message query orders --key order-13")
    static final class QueryByKey extends ClusterClientCommand implements Callable<Integer> {

        @Parameters(arity = "0..1", paramLabel = "TOPIC", description = "Search only this topic")
        private @Nullable String topic;

        @Option(
                names = {"-k", "--key"},
                paramLabel = "KEY",
                description = "Message key to search for (exact match)")
        private @Nullable String key;

        @Option(
                names = "--key-base64",
                paramLabel = "BASE64",
                description = "Key to search for, in Base64. Use it instead of --key for a Kafka key that is not text")
        private @Nullable String keyBase64;

        @Mixin
        private final SearchOptions searchOptions = new SearchOptions();

        @Override
        public Integer call() {
            CommandFailure.throwUsageErrorIf(
                    (key == null) == (keyBase64 == null), "specify either --key or --key-base64");
            if ("".equals(key)) {
                throw CommandFailure.usage("--key is empty; specify a key, or run 'argosy message list "
                        + (topic == null ? "TOPIC" : ShellQuoting.quoteLastArgument(topic)) + "' to list all messages");
            }
            // Reject an empty topic name instead of searching all topics, because it probably comes from an unset
            // script variable.
            CommandFailure.rejectIfPresent("".equals(topic), "the topic name is empty; omit it to search all topics");
            var request = FindMessagesRequest.newBuilder().setTopic(topic == null ? "" : topic);
            return searchOptions.searchAndPrint(
                    connection,
                    keyBase64 == null
                            ? request.setKey(Objects.requireNonNull(key))
                            : FindMessages.withBase64Key(request, keyBase64));
        }
    }

    @Command(
            name = "list",
            description = {
                "Lists the messages of a topic, newest first.",
                "Exits with code 5 if the search did not finish within --timeout."
            },
            footer = {
                "argosy message list orders --from 1h --limit 20",
                "argosy message list orders --where 'price > 5'"
            })
    static final class ListAll extends ClusterClientCommand implements Callable<Integer> {

        @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
        private String topic = "";

        @Mixin
        private final MessageFilterOptions filter = new MessageFilterOptions();

        @Mixin
        private final SearchOptions searchOptions = new SearchOptions();

        @Override
        public Integer call() {
            FindMessagesRequest.Builder request =
                    FindMessagesRequest.newBuilder().setTopic(topic);
            filter.applyTo(request);
            filter.wildcardWarning().ifPresent(connection::printNote);
            return searchOptions.searchAndPrint(connection, request);
        }
    }

    /** The time range, limit and order options of a message search. Also runs the search and prints the result. */
    static final class SearchOptions {

        @Option(
                names = "--from",
                paramLabel = "TIME",
                description = "Include only messages stored at or after this time: " + TimeArgumentParser.EXAMPLES)
        private String fromTime = "";

        @Option(names = "--to", paramLabel = "TIME", description = "Include only messages stored before this time")
        private String toTime = "";

        @Option(
                names = {"-n", "--limit"},
                paramLabel = "N",
                description = "Maximum number of messages (default: 100)")
        private int limit = 100;

        @Option(names = "--oldest-first", description = "List the oldest messages first")
        private boolean oldestFirst;

        Integer searchAndPrint(ClusterConnectionOptions connection, FindMessagesRequest.Builder request) {
            CommandFailure.throwUsageErrorIf(limit < 1, "--limit must be 1 or more");
            var query = new FindMessages(request.setNewestFirst(!oldestFirst).build(), fromTime, toTime, limit);
            query.buildRequest(); // Validates the time range now, before credentials are checked.

            BrokerGroupFanOut fanOut = new BrokerGroupFanOut(connection::printNote);
            FindMessages.Result search = connection.run(query, fanOut);
            connection.output().printListWith(search.toListResult(), search.listFields());
            if (search.unknownOutcomeCount() > 0) {
                connection.printNote("argosy: the state of " + search.unknownOutcomeCount()
                        + " of these messages could not be determined in time. Use a longer --timeout, or run 'argosy message"
                        + " explain ID' for one message");
            }
            Result result = search.matches();
            connection.warnIfLimitReached(result.messages().size(), "--limit", limit);
            if (result.messages().stream().anyMatch(DisplayMessage::isParkedTransaction)
                    && connection.output().isTable()) {
                connection.printNote(
                        "argosy: a parked transaction needs your decision: " + MessageTraceFormat.RESOLVE_HINT);
            }
            if (!result.blocking().isEmpty()) {
                result.blocking().forEach(blocking -> connection.printNote(HeldBackFormat.note(blocking)));
                connection.printNote("argosy: the records of open transactions are not shown");
            }
            if (result.skippedOffloaded()) {
                connection.printNote("argosy: offloaded messages were not searched. To include them, pass both --from"
                        + " and --to; the broker then downloads all files of that time range");
            }
            if (result.complete()) {
                if (result.messages().isEmpty()
                        && !result.skippedOffloaded()
                        && connection.output().isTable()) {
                    connection.printNote("argosy: " + noMatchText(request));
                }
                return fanOut.exitCode();
            }
            // Say how much of the log was searched, if known. The broker hides this number from ordinary users by
            // reporting 0.
            String read = result.readBytes() == 0
                    ? ""
                    : TextFormatting.format(" after %,d MiB of the log", result.readBytes() >> 20);
            connection.printNote(
                    "argosy: the search timed out" + read
                            + ", so there may be more messages. Use a longer --timeout, or narrow the search with --from and --to");
            return CliExitCodes.PARTIAL;
        }

        private String noMatchText(FindMessagesRequest.Builder request) {
            String where = request.getTopic().isEmpty() ? "any topic that you may read" : request.getTopic();
            String which = where + (fromTime.isEmpty() && toTime.isEmpty() ? "" : " in that time range");
            if (!request.getKey().isEmpty()) {
                return "no message of " + which + " has this key; "
                        + KafkaFields.hintForPastedLabel(request.getKey())
                                .filter(hint -> !request.hasBinaryKey())
                                .orElse("the key must match exactly");
            }
            if (!request.getSql().isEmpty()) {
                return "no message of " + which
                        + " matches the --where condition. The condition tests message properties, not the body";
            }
            return request.getTags().isEmpty()
                    ? "there is no message of " + which
                    : "no message of " + which + " has this tag";
        }
    }
}
