package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.MissingTopicErrors;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.Sleeper;
import io.argosy.admin.change.ChangeResult;
import io.argosy.admin.change.SendMessage;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.admin.query.KafkaFields;
import io.argosy.cli.basics.RemovableShutdownHook;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.output.ProgressLine;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.QueueRef;
import io.argosy.proto.v2.Code;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.protocol.KafkaAttributes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy produce}: sends one message, the lines of a file, or generated test messages to a topic. */
@Command(
        name = "produce",
        description = {
            "Sends messages to a topic: one message with -m, one per line with --file, or generated test"
                    + " messages with --count.",
            "Exits with code 5 if only some messages were acknowledged. With --file, the command then"
                    + " reports the first line that failed. If the command stopped before the end of the file,"
                    + " it prints the --skip-lines value that resumes the import."
        },
        footer = {
            "argosy produce orders -m 'first order' --key order-1",
            "argosy produce orders --file orders.csv --columns key=id,body=item",
            "argosy produce prices --tombstone --key apple",
            "argosy produce reminders -m 'call back' --after 10m",
            "argosy produce jobs -m 'page the engineer' --priority 9 --ttl 30s",
            "argosy produce orders --file orders.csv --columns id=number,body=item --producer-name import"
        })
public final class ProduceCommand extends ClusterClientCommand implements Callable<Integer> {

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic = "";

    @Option(
            names = "--namespace",
            paramLabel = "NAME",
            description = "Client namespace that contains the topic; see 'argosy namespace'")
    private String namespace = "";

    @ArgGroup(multiplicity = "1")
    private BodySourceOptions source = new BodySourceOptions();

    @Option(
            names = "--size",
            paramLabel = "BYTES",
            defaultValue = "100",
            converter = SizeConverter.class,
            description = "Size of generated bodies, such as 100 or 1KiB (default: ${DEFAULT-VALUE})")
    private int sizeBytes;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Maximum number of messages per second (default: no limit)")
    private @Nullable Integer rate;

    @Option(
            names = "--skip-lines",
            paramLabel = "N",
            description = "With --file: skip the first N lines, such as a header row or lines that were already sent")
    private long skipLines;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "With --file: layout of each line (default: %%v). In the layout, %%k is the key, %%g is"
                    + " the message group, %%i is the message ID, %%p is the priority,"
                    + " %%v is the body and \\t is a tab. For example, '%%k %%v' reads a key,"
                    + " a space and the body. Fields separated by commas, semicolons or tabs can be quoted as in"
                    + " CSV. Use the value 'json' to read the output of 'argosy consume -o jsonl'; the messages of"
                    + " one source queue then go to one queue, in order. The field priority applies only if the field kind"
                    + " is Message or DeadLetter, as in that output")
    private @Nullable String format;

    @Option(
            names = "--columns",
            paramLabel = "PART=TITLE[,...]",
            description = "With --file: read a CSV file that has a header row. Map message fields to columns with"
                    + " FIELD=HEADER pairs, such as key=id,body=item. The fields are body, key, tag, id, priority and group"
                    + " (the message group)")
    private @Nullable String columns;

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "Message key, by which you can find the message later. To select the queue by a key, use"
                    + " --partition-key instead. A compacted topic requires a key, and selects the queue by the first"
                    + " one. Can be repeated")
    private List<String> keys = new ArrayList<>();

    @Option(
            names = "--key-base64",
            paramLabel = "BASE64",
            description = "Key in Base64. Use it instead of --key for a Kafka key that is not text")
    private @Nullable String keyBase64;

    @Option(
            names = "--keep-queue-ids",
            description =
                    "With --format json: send each message to the queue in its field partition or queueId, even in a compacted topic")
    private boolean keepsQueueIds;

    @Option(
            names = {"-t", "--tag"},
            paramLabel = "TAG",
            description = "Message tag, on which consumers can filter")
    private @Nullable String tag;

    @Option(
            names = {"-p", "--property", "--prop"},
            paramLabel = "NAME=VALUE",
            description = "User property of the message. Can be repeated")
    private Map<String, String> properties = new LinkedHashMap<>();

    @Option(
            names = "--partition-key",
            paramLabel = "KEY",
            description = "Key that selects the queue: messages with the same partition key go to the same queue")
    private @Nullable String partitionKey;

    @Option(
            names = "--message-group",
            paramLabel = "NAME",
            description =
                    "Message group, for FIFO topics. Messages of the same message group are delivered in order, one at a"
                            + " time")
    private @Nullable String messageGroup;

    @Option(
            names = "--priority",
            paramLabel = "N",
            description =
                    "Priority of the message, for priority topics. The lowest priority is 0; higher is more urgent")
    private @Nullable Integer priority;

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            description =
                    "Time to live, such as 30s, counted from when the message becomes deliverable. Push and simple"
                            + " consumers skip expired messages, unless already prefetched (default: the topic's time to live)")
    private @Nullable Duration ttl;

    @Option(
            names = "--producer-name",
            paramLabel = "NAME",
            description =
                    "Send with your own message IDs under this name. An ID that was stored under the same name and user"
                            + " within the topic's deduplication window is acknowledged but not stored again, so an interrupted import can be"
                            + " run again. The IDs come from --id, from %%i in --format, from the field id in --columns, or from the JSON"
                            + " field messageId")
    private @Nullable String producerName;

    @Option(names = "--id", paramLabel = "ID", description = "With -m and --producer-name: the message ID")
    private @Nullable String id;

    @ArgGroup
    private @Nullable DeliveryTimeOptions deliveryTimeOptions;

    @Option(
            names = "--queue",
            paramLabel = "N",
            description = "Send to this queue, or this partition of a pinned topic. Both are numbered from 0")
    private @Nullable Integer queue;

    @Option(
            names = "--compress",
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "Compression for each batch of messages: none, lz4 or zstd (default: ${DEFAULT-VALUE})")
    private Compression compression = Compression.NONE;

    @Option(names = "--oneway", description = "Send without waiting for an acknowledgement. Failures are not reported")
    private boolean oneWay;

    /** The maximum delivery delay that brokers accept. */
    private static final Duration DELAY_MAX = Duration.ofDays(366);

    private Optional<Instant> dueTime = Optional.empty();
    private LineToMessageParser lineFormat = new LineToMessageParser.PlainFormat();

    private long startNanos;
    private Optional<ByteBuffer> binaryKey = Optional.empty();
    private boolean hasSentKafkaAttributes;
    private int highestPriority;

    /** The number of input lines with more CSV cells than {@code --format} has fields, for the final warning. */
    private long linesWithExtraCells;

    /** The mutually exclusive options that set the delivery time of delayed messages. */
    static final class DeliveryTimeOptions {
        @Option(
                names = "--at",
                paramLabel = "TIME",
                description = "Deliver the message at this time, such as 2026-01-31T12:00:00Z. The time must include a"
                        + " time zone")
        private @Nullable String deliverAt;

        @Option(
                names = "--after",
                paramLabel = "DURATION",
                description = "Deliver the message after this delay, such as 10m")
        private @Nullable Duration delay;

        Optional<Instant> time() {
            return Optional.ofNullable(deliverAt)
                    .map(text -> TimeArgumentParser.parseWithOffset(text)
                            .orElseThrow(() -> CommandFailure.usage("invalid --at " + text
                                    + ": use a time with a time zone, such as 2026-01-31T12:00:00Z")));
        }
    }

    /** The mutually exclusive options that select the source of the message bodies. */
    static final class BodySourceOptions {
        @Option(
                names = {"-m", "--message"},
                paramLabel = "TEXT",
                description = "Body of a single message to send")
        private @Nullable String text;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "Send each line of this file as one message. Use - for standard input. Lines are sent in"
                        + " batches, so all lines of a short file may go to the same queue")
        private @Nullable Path file;

        @Option(
                names = {"-n", "--count"},
                paramLabel = "N",
                description = "Number of test messages to generate")
        private @Nullable Long count;

        @Option(
                names = "--tombstone",
                description =
                        "Send a tombstone: a message without a body, which deletes its key from a compacted topic."
                                + " Unless an option selects the queue, every queue that holds the key gets one")
        private boolean tombstone;
    }

    @Override
    public Integer call() throws IOException {
        connection.namespace(namespace);
        keys.forEach(
                key -> KafkaFields.hintForPastedLabel(key).ifPresent(hint -> connection.printNote("argosy: " + hint)));
        if (keyBase64 != null) {
            useBase64Key(keyBase64);
        }
        if (source.tombstone) {
            CommandFailure.throwUsageErrorIf(
                    keys.isEmpty() && keyBase64 == null && messageGroup == null,
                    "--tombstone requires --key, --key-base64 or --message-group");
            if (oneWay && queue == null) {
                connection.printNote("warning: with --oneway, other queues that hold the key get no tombstone");
            }
            source.text = "";
            properties.put(MessageAttributeRules.NULL_PROPERTY, "true");
        }
        CommandFailure.throwUsageErrorIf(rate != null && rate < 1, "--rate must be 1 or more");
        CommandFailure.throwUsageErrorIf(
                skipLines < 0 || (skipLines > 0 && source.file == null),
                "--skip-lines requires --file and must be 0 or more");
        if (format != null) {
            CommandFailure.throwUsageErrorIf(source.file == null, "--format requires --file");
            lineFormat = LineToMessageParser.of(format, producerName != null, priority == null);
        }
        CommandFailure.throwUsageErrorIf(
                keepsQueueIds && (!(lineFormat instanceof JsonLinesFormat) || queue != null || partitionKey != null),
                "--keep-queue-ids requires --format json, and cannot be combined with --queue or --partition-key");
        CommandFailure.throwUsageErrorIf(
                columns != null && (source.file == null || format != null),
                "--columns requires --file and cannot be combined with --format");
        if (deliveryTimeOptions != null) {
            CommandFailure.throwUsageErrorIf(
                    deliveryTimeOptions.delay != null && deliveryTimeOptions.delay.compareTo(DELAY_MAX) > 0,
                    "--after must be at most " + DELAY_MAX.toDays() + "d");
            dueTime = deliveryTimeOptions.time();
        }
        CommandFailure.throwUsageErrorIf(
                id != null && source.text == null, "--id requires -m, because each message needs an ID of its own");
        // Reject invalid options once, and not for every line.
        var _ = withOptions(() -> Message.builder(topic, new byte[1]));
        if (source.text != null && !oneWay) {
            return sendOne(source.text);
        }
        if (source.file != null) {
            return sendFile(source.file);
        }
        if (source.text != null) {
            return send(repeatedBodies(1, source.text.getBytes(UTF_8)));
        }
        long count = source.count == null ? 0 : source.count;
        CommandFailure.throwUsageErrorIf(count < 1 || sizeBytes < 1, "--count and --size must be 1 or more");
        return send(repeatedBodies(count, "x".repeat(sizeBytes).getBytes(UTF_8)));
    }

    private void useBase64Key(String base64) {
        CommandFailure.throwUsageErrorIf(
                !keys.isEmpty() || messageGroup != null || format != null || columns != null,
                "--key-base64 cannot be combined with --key, --message-group, --format or --columns");
        ByteString key = KafkaFields.decodeBase64(base64, "--key-base64");
        binaryKey = Optional.of(new KafkaAttributes(Optional.of(key), List.of()).encode());
        // The consumers of other protocols see only a text key.
        KafkaFields.text(key)
                .filter(text -> !text.isBlank() && key.size() <= KafkaAttributes.TEXT_BYTES_MAX)
                .ifPresent(keys::add);
    }

    private int sendFile(Path file) throws IOException {
        Optional<Map<CsvColumnMapping.MessageField, String>> titles =
                Optional.ofNullable(columns).map(CsvColumnMapping::parseMapping);
        try (InputLineReader lines = InputLineReader.open(file, lineFormat.lineBytesMax())) {
            if (titles.isPresent()) {
                CsvColumnMapping found = CsvColumnMapping.detectFromHeaderRow(lines, titles.get());
                if (found.headerLine() > 1) {
                    connection.printNote(
                            "argosy: skipped the lines before the header row, which is line " + found.headerLine());
                }
                lineFormat = found;
            }
            int code = send(lineFormat.openSource(lines, skipLines));
            if (lines.emptyLineCount() > 0) {
                connection.printNote(
                        "argosy: skipped " + TextFormatting.formatCount(lines.emptyLineCount(), "empty line"));
            }
            lines.lineEndingWarning().ifPresent(warning -> connection.printNote("argosy: " + warning));
            if (linesWithExtraCells > 0) {
                connection.printNote(TextFormatting.format(
                        "argosy: %,d lines have more cells than --format has fields. The extra cells were sent as"
                                + " part of the last field. To select single columns by header, use --columns",
                        linesWithExtraCells));
            }
            return code;
        } finally {
            // An ignored field can be the reason why every line was rejected.
            lineFormat.warning().ifPresent(warning -> connection.printNote("argosy: " + warning));
        }
    }

    private static BulkMessageSender.BodySource repeatedBodies(long count, byte[] body) {
        PrimitiveIterator.OfLong numbers = LongStream.rangeClosed(1, count).iterator();
        return () -> numbers.hasNext()
                ? Optional.of(new InputLineReader.Line(numbers.nextLong(), body, body.length))
                : Optional.empty();
    }

    private int send(BulkMessageSender.BodySource bodies) {
        requireIdsWithProducerName();
        startNanos = System.nanoTime();
        return oneWay ? sendOneWay(bodies) : sendMany(bodies);
    }

    private void requireIdsWithProducerName() {
        boolean hasIds = id != null || lineFormat.hasIds();
        CommandFailure.throwUsageErrorIf(
                hasIds && producerName == null,
                "message IDs require --producer-name, under which they are deduplicated");
        CommandFailure.throwUsageErrorIf(
                !hasIds && producerName != null,
                "--producer-name requires message IDs: use --id, %i in --format, id in --columns, or --format json");
    }

    private int sendOne(String text) {
        requireIdsWithProducerName();
        ChangeResult receipt = sendAndWait(buildMessage(text.getBytes(UTF_8)));
        connection.printResult(receipt);
        if (!source.tombstone || queue != null || partitionKey != null || messageGroup != null) {
            return CliExitCodes.OK;
        }
        ByteString key = keyBase64 == null
                ? ByteString.copyFromUtf8(keys.get(0))
                : KafkaFields.decodeBase64(keyBase64, "--key-base64");
        return new TombstoneCopier(connection, topic, key).copy(receipt, other -> {
            Message.Builder copy =
                    applyOptions(Message.builder(topic, new byte[0])).queueIndex(other);
            // With the same ID, the copy would be deduplicated.
            Optional.ofNullable(id).ifPresent(first -> copy.id(first + "-q" + other));
            return sendAndWait(copy.build());
        });
    }

    private ChangeResult sendAndWait(Message message) {
        return new SendMessage(message, this::configure).send(connection.config(), connection::printNote);
    }

    private Producer producer(RetryingClusterClient client) {
        if (lineFormat instanceof JsonLinesFormat json && isCompacted(client)) {
            json.ignoreSourceQueues();
        }
        if (lineFormat instanceof JsonLinesFormat json && keepsQueueIds) {
            json.keepQueueIds(
                    topic,
                    client.request(
                            asked -> asked.partitionMap(topic).isEmpty() ? asked.queues(topic) : List.<QueueRef>of()));
        }
        return configure(client.producer()).build();
    }

    private boolean isCompacted(RetryingClusterClient client) {
        try {
            return client.request(asked -> asked.isCompacted(topic));
        } catch (ArgosyException.Refused e) {
            throw SendMessage.toCliFailure(e, topic, connection.config());
        }
    }

    private Producer.Builder configure(Producer.Builder producer) {
        try {
            Optional.ofNullable(producerName).ifPresent(producer::name);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("invalid --producer-name: " + e.getMessage());
        }
        return producer.compression(compression);
    }

    /**
     * Keeps the order of the lines, although the producer orders messages with Kafka attributes only among themselves. The first such
     * message waits for all earlier ones, and all later ones get at least empty attributes.
     */
    private Message buildInOrder(Producer producer, byte[] line) {
        Message message = buildMessage(line);
        if (!hasSentKafkaAttributes && message.kafkaAttributes().isPresent()) {
            hasSentKafkaAttributes = true;
            producer.flush();
        }
        return message;
    }

    private Message buildMessage(byte[] line) {
        Message message = withOptions(() -> lineFormat.parseLine(topic, line));
        CommandFailure.throwUsageErrorIf(producerName != null && message.id().isEmpty(), "the line has no message ID");
        highestPriority = Math.max(highestPriority, message.priority().orElse(0));
        linesWithExtraCells += lineFormat.hasExtraCells(line) ? 1 : 0;
        return message;
    }

    /** @throws CommandFailure if the builder rejects a value of the line or of an option */
    private Message withOptions(Supplier<Message.Builder> line) {
        try {
            Message.Builder builder = applyOptions(line.get());
            Message message = builder.build();
            return hasSentKafkaAttributes && message.kafkaAttributes().isEmpty()
                    ? builder.kafkaAttributes(ByteBuffer.allocate(0)).build()
                    : message;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private Message.Builder applyOptions(Message.Builder message) {
        message.keys(keys.toArray(String[]::new));
        Optional.ofNullable(tag).ifPresent(message::tag);
        properties.forEach(message::property);
        binaryKey.ifPresent(message::kafkaAttributes);
        Optional.ofNullable(partitionKey).ifPresent(message::partitionKey);
        Optional.ofNullable(queue).ifPresent(message::queueIndex);
        Optional.ofNullable(messageGroup).ifPresent(message::messageGroup);
        Optional.ofNullable(priority).ifPresent(message::priority);
        Optional.ofNullable(ttl).ifPresent(message::ttl);
        Optional.ofNullable(id).ifPresent(message::id);
        dueTime.ifPresent(message::deliverAt);
        if (deliveryTimeOptions != null && deliveryTimeOptions.delay != null) {
            message.deliverAfter(deliveryTimeOptions.delay);
        }
        return message;
    }

    private int sendMany(BulkMessageSender.BodySource bodies) {
        BulkMessageSender sends = new BulkMessageSender(source.file != null, skipLines);
        Optional<String> created;
        ProgressLine progress = new ProgressLine("messages acknowledged", connection.progressWriter());
        try (RetryingClusterClient client = connection.client();
                progress) {
            created = SendMessage.topicToAutoCreate(client, topic, connection.config());
            try (Producer producer = producer(client)) {
                // On Ctrl-C, report the progress from a shutdown hook, because the sending thread may be blocked
                // reading its input.
                RemovableShutdownHook hook =
                        new RemovableShutdownHook(() -> connection.printNote("argosy: " + sends.stop(producer)));
                try {
                    sends.send(producer, bodies, line -> buildInOrder(producer, line), this::throttle, progress);
                } finally {
                    hook.remove();
                }
            }
            if (highestPriority > 0 && sends.firstFailure().isEmpty()) {
                SendMessage.reportCappedPriority(client, topic, highestPriority, connection::printNote);
            }
        }
        if (sends.acknowledgedCount() > 0) {
            created.ifPresent(
                    name -> SendMessage.reportTopicCreation(name, connection.config(), connection::printNote));
        }
        if (sends.isStopped()) {
            return CliExitCodes.PARTIAL;
        }
        if (sends.acknowledgedCount() == 0 && sends.firstFailure().isPresent()) {
            throw SendMessage.toCliFailure(sends.firstFailure().get(), topic, connection.config());
        }
        sends.printReport(connection.output(), topic, progress);
        sends.describeDuplicates().ifPresent(note -> connection.printNote("argosy: " + note));
        sends.describeUnsentMessages().ifPresent(problem -> connection.printNote("argosy: " + problem));
        return sends.exitCode();
    }

    private int sendOneWay(BulkMessageSender.BodySource bodies) {
        ProgressLine progress = new ProgressLine("messages sent", connection.progressWriter());
        long rejected = 0;
        String firstRejected = "";
        try (RetryingClusterClient client = connection.client();
                progress;
                Producer producer = producer(client)) {
            for (Optional<InputLineReader.Line> next = bodies.next(); next.isPresent(); next = bodies.next()) {
                throttle(progress.count());
                try {
                    producer.sendOneWay(
                            BulkMessageSender.buildMessage(line -> buildInOrder(producer, line), next.get()));
                    progress.add(1);
                } catch (CommandFailure | ArgosyException.Refused e) {
                    if (e instanceof ArgosyException.Refused topicRejected && isTopicError(topicRejected)) {
                        throw SendMessage.toCliFailure(topicRejected, topic, connection.config());
                    }
                    if (source.file == null) {
                        throw e;
                    }
                    rejected++;
                    firstRejected = firstRejected.isEmpty()
                            ? TextFormatting.format("line %,d: %s", next.get().number(), e.getMessage())
                            : firstRejected;
                }
            }
        } catch (IOException e) {
            throw new CommandFailure(
                    progress.count() == 0 ? CliExitCodes.FAILED : CliExitCodes.PARTIAL,
                    "sending stopped after " + TextFormatting.formatCount(progress.count(), "message") + ": "
                            + e.getMessage());
        }
        long sent = progress.count();
        connection.printResult(
                "OneWayReport",
                JsonDocuments.newObject()
                        .put("topic", topic)
                        .put("sent", sent)
                        .put("refused", rejected)
                        .put("millis", progress.elapsed().toMillis()),
                () -> TextFormatting.format("sent %,d without waiting for acknowledgements%n", sent));
        if (rejected == 0) {
            return CliExitCodes.OK;
        }
        connection.printNote("argosy: skipped " + TextFormatting.formatCount(rejected, "invalid line")
                + ". The first is " + firstRejected);
        return sent == 0 ? CliExitCodes.FAILED : CliExitCodes.PARTIAL;
    }

    /** Returns whether the error concerns the topic, so that all other lines would be rejected too. */
    private static boolean isTopicError(ArgosyException.Refused rejected) {
        return rejected.code() == MissingTopicErrors.TOPIC_NOT_FOUND || rejected.code() == Code.ILLEGAL_TOPIC_VALUE;
    }

    /** Sleeps as long as needed to stay within {@code --rate}. */
    private void throttle(long sent) {
        if (rate != null) {
            Sleeper.throttle(startNanos, sent, rate);
        }
    }
}
