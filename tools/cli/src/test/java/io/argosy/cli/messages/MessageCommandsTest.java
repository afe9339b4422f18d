package io.argosy.cli.messages;

import static io.argosy.cli.TestClusters.pushConsumer;
import static io.argosy.cli.TestClusters.simpleConsumer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.output.StandardOutput;
import io.argosy.cli.output.StandardOutput.Destination;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** Runs {@code produce}, {@code consume} and {@code message} against a real cluster. */
final class MessageCommandsTest extends ClusterPerClass {

    @Test
    void onlyPrintedMessagesAreAcknowledged() throws IOException {
        Path jobs = Files.write(directory.resolve("jobs"), lines(100));
        runOk("produce jobs -f", jobs.toString());
        ClosingStream output = new ClosingStream(5);

        Run cut = run(new StandardOutput(output, Destination.PIPE), "consume jobs --group workers");
        Run rest = run("consume jobs --group workers --until-end -o jsonl");

        cut.assertFailed(CliExitCodes.PARTIAL, "5 messages were written and acknowledged", "Broken pipe");
        List<String> seen =
                new ArrayList<>(output.written.toString(UTF_8).lines().toList());
        assertThat(seen).hasSize(5);
        assertThat(rest.lines()).hasSize(95);
        seen.replaceAll(line -> line.substring(line.indexOf("  ") + 2));
        rest.out().lines().forEach(line -> seen.add(parseJson(line).get("body").asText()));
        assertThat(seen).containsExactlyInAnyOrderElementsOf(lines(100));
    }

    @Test
    void consumeWhereSelectsByPatternAndEndsAfterSkippedMessages() throws IOException {
        String rows = "tag\norders.new.eu\norders.new.us\nrefunds\norders.eu\n";
        runOk("produce routed --columns tag=tag,body=tag -f", writeFile(rows));
        String condition = Filter.tagPattern("orders.*.eu", "refunds.#", "it's").toString();

        for (String mode : List.of("--until-end", "--idle 100ms", "--group routing --count 2")) {
            assertThat(messages(runOk("consume routed -o jsonl " + mode + " --where", condition)))
                    .extracting(message -> message.get("body").asText())
                    .containsExactlyInAnyOrder("orders.new.eu", "refunds");
            run("consume routed " + mode + " --where", "TAGS MATCHES 'ord*'")
                    .assertFailed(CliExitCodes.REJECTED, "wildcard inside a word");
        }
        assertThat(run("consume routed --until-end --tag orders.*.eu").err()).contains("TAGS MATCHES 'orders.*.eu'");
        run("consume routed --tag a --where", condition).assertFailed(CliExitCodes.USAGE, "cannot be combined");
    }

    @Test
    void exportAndImportKeepPriorityTtlAndId() throws IOException {
        runOk("topic create ranked --type priority --queues 3");
        runOk("topic create ranked-copy --type priority --queues 3");
        runOk("produce ranked -m a --priority 2 --ttl 1h -k k --producer-name p --id 1")
                .assertOutContains("stored 1 in priority level 2", "(1 is the message ID)");
        runOk("produce ranked -m a --priority 0 --producer-name p --id 1")
                .assertOutContains("duplicate: nothing was stored", "queue 2 at offset 0");
        run("produce ranked --format json -f", writeFile("{\"body\":\"a\",\"priority\":2}"))
                .assertErrContains("with a priority", "add \"kind\":\"Message\"", "--ttl");
        var imported = runOk(
                "produce ranked --producer-name p --format %i,%p,%v -f", writeFile("2,0,b\n1,2,again\n2,0,other"));
        imported.assertOutContains("acknowledged 3, failed 0", "duplicates 2");
        imported.assertErrContains("2 duplicates were acknowledged but not stored, the first at line 2");
        run(
                        "produce ranked --producer-name p --columns id=n,priority=p,body=b -f",
                        writeFile("n,p,b\n,1,x\n4,-1,x\n5,high,x\n3,1,c"))
                .assertFailed(CliExitCodes.PARTIAL, "3 of 4 messages failed", "line 2: the line has no message ID");

        runOk("message query ranked --key k -o json").assertOutContains("expiresAt");
        String exported = writeFile(export("ranked").out());
        runOk("produce ranked-copy --format json --producer-name p -f", exported);
        runOk("produce ranked-copy --format json --producer-name p -f", exported);

        assertThat(messages(export("ranked-copy")))
                .extracting(message ->
                        message.get("messageId").asText() + message.get("body").asText() + message.get("priority") + " "
                                + message.at("/properties/ARGOSY_TTL_MS").asText("none"))
                .containsExactlyInAnyOrder("1a2 3600000", "2b0 none", "3c1 none");
        runOk("produce ranked --format json --priority 0 -f", writeFile("{\"queueId\":1,\"body\":\"d\"}"));
        runOk("consume ranked --until-end").assertOutContains("2/0  [priority 2]  a", "0/1  [priority 0]  d");
    }

    @Test
    void topicSelectsAmongMessagesWithTheSameChosenId() {
        List<String> topics = List.of("invoices", "parcels");
        for (String topic : topics) {
            runOk("produce " + topic + " --producer-name p --id no-17 --priority 1 --ttl 1ms -m", topic);
            await().untilAsserted(() -> {
                run("consume " + topic + " --group clerks --idle 100ms");
                run("dlq show clerks -o json").assertOutContains(topic);
            });
        }

        for (String topic : topics) {
            assertThat(runOk("message get no-17 --topic", topic).out())
                    .contains(topic)
                    .containsPattern("priority +1");
            assertThat(runOk("message explain no-17 --topic", topic).out())
                    .contains(topic)
                    .containsOnlyOnce("stored in")
                    .containsOnlyOnce("ttl-expired");
        }
        run("message explain no-17 --topic other").assertFailed(CliExitCodes.REJECTED, "no message has the ID no-17");
    }

    @Test
    void priorityAboveTheHighestLevelIsReported() {
        runOk("topic create capped --type priority --queues 3");

        runOk("produce capped -m a --priority 3").assertErrContains("priority 3 is delivered at level 2");
        runOk("produce capped -n 2 --priority 9").assertErrContains("priority 9 is delivered at level 2");
        assertThat(runOk("produce capped -m a --priority 2").err()).doesNotContain("level");
    }

    @Test
    void invalidPriorityTtlOrIdOptionIsAUsageError() {
        Map.of(
                        "-n 2 --priority -1", "priority",
                        "-n 2 --priority 1 --after 1m", "cannot have a delay",
                        "-n 2 --ttl 0s", "time to live",
                        "-n 2 --id 1 --producer-name p", "--id requires -m",
                        "-n 2 --producer-name p", "requires message IDs",
                        "-m a --id 1", "require --producer-name")
                .forEach((options, cause) -> run("produce unsent " + options).assertFailed(CliExitCodes.USAGE, cause));
    }

    @Test
    void produceSendsOrderedAndDelayedMessages() {
        await().until(() -> run("topic create steps --type fifo").exitCode() == 0);

        Run step = run("produce steps -m paid --message-group order-7");
        Run later = run("produce reminders -m x --after 10m -o json");
        Run wrong = run("produce reminders -m x --at tomorrow");

        step.assertOutContains("queue of its message group at offset 0");
        later.assertSucceeded();
        String handle = parseJson(later.out()).get("recallHandle").asText();
        runOk("timer recall", handle);
        wrong.assertFailed(CliExitCodes.USAGE, "invalid --at tomorrow");
    }

    @Test
    void csvRowsAreMappedByHeaderAndSentUntilAnUnclosedQuote() throws IOException {
        Path table = Files.writeString(
                directory.resolve("table.csv"), "Kind;Name;What\nnew;\"Miller; Anna\";\"two\nlines\"\nold;Smith;\"a\n");

        run("produce table -f", table.toString(), "--columns", "key=name,tag=kind,body=what")
                .assertFailed(CliExitCodes.PARTIAL, "line 4 cannot be read", "To resume: --skip-lines 3");
        JsonNode message = export("table").json();
        assertThat(List.of(message.at("/keys/0"), message.get("tag"), message.get("body")))
                .extracting(JsonNode::asText)
                .containsExactly("Miller; Anna", "new", "two\nlines");
    }

    @Test
    void copiedMessagesKeepAllAttributes() throws IOException {
        Path lines = Files.writeString(directory.resolve("orders.csv"), "id,what\no-1,two words\nbroken\no-2,x, y\n");
        Run read = run("produce orders-a -f", lines.toString(), "--skip-lines", "1", "--format", "%k,%v", "-t", "new");
        Run copied = run(
                "produce orders-b --format json -f",
                writeFile(export("orders-a").out()));

        read.assertFailed(
                CliExitCodes.PARTIAL, "1 of 3 messages failed, the first at line 3: the line has no ',' after its key");
        copied.assertSucceeded();
        assertThat(messages(export("orders-b")))
                .allSatisfy(message -> assertThat(message.get("tag").asText()).isEqualTo("new"))
                .extracting(message -> message.get("keys").get(0).asText() + " "
                        + message.get("body").asText())
                .containsExactlyInAnyOrder("o-1 two words", "o-2 x, y");
    }

    @Test
    void bodyOrKeyStartingWithAnAtSignIsSentLiterally() throws IOException {
        String file = "@" + Files.writeString(directory.resolve("arguments"), "--until-end");

        runOk("produce mentions -m", "@@all ${user.name}", "--key", "@@k");
        runOk("produce mentions -m", file, "@" + writeFile("--queue=0"));

        assertThat(messages(runOk("consume mentions", file, "-o", "jsonl")))
                .extracting(message ->
                        message.at("/keys/0").asText() + message.get("body").asText())
                .containsExactlyInAnyOrder("@@k@@all ${user.name}", file);
    }

    @Test
    void exportAndImportKeepTheMessageOrderOfAQueue() throws IOException {
        List<String> bodies =
                lines(40).stream().map(line -> line + " ".repeat(30_000)).toList();
        runOk("topic create ledger-copy --queues 4");
        runOk("produce ledger --partition-key account-7 -f", writeFile(String.join("\n", bodies)));

        runOk("produce ledger-copy --format json -f", writeFile(export("ledger").out()));

        List<JsonNode> copies = messages(export("ledger-copy"));
        assertThat(copies.stream().map(copy -> copy.get("queueId")).distinct()).hasSize(1);
        assertThat(copies).extracting(copy -> copy.get("body").asText().strip()).isEqualTo(lines(40));
    }

    @Test
    void exportAndImportKeepTheContentOfDeadLetters() throws IOException {
        createDeadLetters("returns", 1);

        Run shown = runOk("dlq show returns -o jsonl");
        Run sent = runOk("produce returns-copy --format json -f", writeFile(shown.out()));

        assertThat(shown.err() + sent.err()).isEqualToIgnoringNewLines("argosy: created topic returns-copy");
        for (Run exported : List.of(shown, export("returns-copy"))) {
            runOk("produce returns-raw -f", writeFile(exported.out())).assertErrContains("use --format json");
        }
        export("returns-copy")
                .assertOutContains("\"keys\":[\"k\"]", "\"tag\":\"t\"", "\"p\":\"a=b\"", "\"body\":\"x\"");
    }

    @Test
    void exportWarnsIfTruncatedByTheMessageLimit() {
        createDeadLetters("claims", 2);

        runOk("dlq show claims -n 1 -o jsonl").assertErrContains("higher --count");
        runOk("message list claims -n 1 -o jsonl").assertErrContains("higher --limit");
    }

    private void createDeadLetters(String topicAndGroup, int count) {
        runOk("produce", topicAndGroup, "-m", "first", "--queue=0");
        runOk("consume", topicAndGroup, "-g", topicAndGroup, "-n", "1");
        runOk("produce", topicAndGroup, "--count=" + count, "--size=1", "--queue=0", "-kk", "-tt", "-p", "p=a=b");
        for (int offset = 1; offset <= count; offset++) {
            runOk("dlq move", topicAndGroup, topicAndGroup, "0", Integer.toString(offset));
        }
    }

    @Test
    void binaryBodyIsPreservedInJsonOutputAndCausesAWarningInTextOutput() throws IOException {
        String body = "\"bodyBase64\":\"/woNAA==\"";
        runOk("produce binary --format json -f", writeFile("{" + body + "}\n{" + body + "}"));

        Run json = export("binary");

        json.assertOutContains(body);
        assertThat(json.err()).isEmpty();
        assertThat(runOk("consume binary --until-end").err()).containsOnlyOnce("-o jsonl");
        assertThat(runOk("tail binary --no-follow").err()).containsOnlyOnce("-o jsonl");
        assertThat(runOk("tail binary --no-follow --format", "%k %%v").err()).isEmpty();
    }

    @Test
    void tailCommandEscapesControlCharactersOnlyOnATerminal() {
        runOk("produce bells -m", "a\u0007b");

        for (Destination destination : Destination.values()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            run(new StandardOutput(out, destination), "tail bells --no-follow --format %v");

            assertThat(out.toString(UTF_8).strip())
                    .isEqualTo(destination == Destination.TERMINAL ? "a\\u0007b" : "a\u0007b");
        }
    }

    @Test
    void produceWarnsIfAStrayCarriageReturnSplitsAnInputLine() throws IOException {
        runOk("produce segments -f", writeFile("a\r\nb\rc\n")).assertErrContains("line 2 ends with a carriage return");
        assertThat(runOk("produce segments -f", writeFile("a\rb\r")).err()).doesNotContain("carriage");
    }

    @Test
    void produceWarnsAboutJsonFieldsThatAreNotImported() throws IOException {
        String line = "{\"body\":\"a\",\"key\":\"k\",\"headers\":{\"h\":\"v\"}}";

        runOk("produce foreign --format json -f", writeFile(line)).assertErrContains("not imported: headers, key.");
    }

    @Test
    void gzipBodyFromAGrpcProducerIsPrintedDecompressed() throws IOException {
        ByteString.Output body = ByteString.newOutput();
        try (OutputStream out = new GZIPOutputStream(body)) {
            out.write("an order".getBytes(UTF_8));
        }
        SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
        request.addMessagesBuilder()
                .setTopic(Resource.newBuilder().setName("zipped"))
                .setBody(body.toByteString())
                .getSystemPropertiesBuilder()
                .setMessageId("01" + "A".repeat(32))
                .setMessageType(MessageType.NORMAL)
                .setBodyEncoding(Encoding.GZIP);
        runOk("topic create zipped");
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "producer");
        ManagedChannel channel = ManagedChannelBuilder.forAddress(
                        "127.0.0.1", cluster.ports().replicas().get(0))
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
        try {
            var response = MessagingServiceGrpc.newBlockingStub(channel).sendMessage(request.build());
            assertThat(response.getStatus().getCode()).isEqualTo(Code.OK);
        } finally {
            channel.shutdownNow();
        }

        export("zipped").assertOutContains("an order");
        runOk("consume zipped -g unzip -n 1").assertOutContains("an order");
        runOk("message list zipped -o jsonl").assertOutContains("an order");
        try (ArgosyClient client = TestClusters.client(cluster.endpoints());
                var consumer = simpleConsumer(client, "unzips-itself", "zipped")) {
            var received = await().until(() -> consumer.receive(1, Duration.ofMinutes(1)), got -> !got.isEmpty());
            assertThat(received.get(0).body()).isEqualTo(body.toByteString().toByteArray());
        }
    }

    private Run export(String topic) {
        return runOk("consume", topic, "--until-end", "-o", "jsonl");
    }

    private static List<JsonNode> messages(Run export) {
        return export.out().lines().map(MessageCommandsTest::parseJson).toList();
    }

    private String writeFile(String content) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "input", null), content)
                .toString();
    }

    @Test
    void autoCreatedTopicIsReported() {
        run("produce oders -m x").assertErrContains("created topic oders");
        assertThat(run("produce oders -m x").err()).doesNotContain("created");
        run("produce odesr --count 3").assertErrContains("created topic odesr");
    }

    @Test
    void readingCanStartAtTheLastMessagesOrAPastTime() {
        runOk("topic create tail --queues 1");
        runOk("produce tail --count 30");

        assertThat(run("consume tail --from -10 --until-end").lines()).hasSize(10);
        assertThat(run("consume tail --from -1h --until-end").lines()).hasSize(30);
        assertThat(run("consume tail --from 1h --until-end").lines()).hasSize(30);
        runOk("consume tail --group late --count 5");
        runOk("group seek late tail --to-time -1h");
        runOk("group seek late tail --to-time yesterday");
    }

    /** A broker returns only a few megabytes per response. */
    @Test
    void tailCommandShowsAllRequestedMessagesDespiteTheResponseSizeLimit() {
        runOk("topic create films --queues 1");
        try (ArgosyClient client = TestClusters.client(cluster.endpoints());
                Producer producer = client.producer().build()) {
            for (int i = 0; i < 7; i++) {
                producer.send(Message.builder("films", new byte[3 << 20])
                        .keys("film-" + i)
                        .build());
            }
        }

        Run last = run("tail films -n 6 --no-follow --format %k");

        last.assertSucceeded();
        assertThat(last.lines()).containsExactly("film-1", "film-2", "film-3", "film-4", "film-5", "film-6");
    }

    @Test
    void messageHistoryIsShown() throws IOException {
        runOk("produce visits -m x --key visit-1");
        runOk("consume visits -g readers -n 1");
        Run found = run("message query visits --key visit-1 -o jsonl");

        String id = found.text("messageId");
        Run history = run("message explain", id);
        Run unknown = run("message explain", id.substring(0, 30) + "FFFF");

        history.assertSucceeded().assertOutContains("stored in visits", "readers: acknowledged");
        unknown.assertFailed(CliExitCodes.REJECTED, "no message has the ID " + id.substring(0, 30));
        run("message explain", id.toLowerCase(Locale.ROOT), "-g", "readers").assertOutContains("readers: acknowledged");
        run("message explain", id, "-g", "raeders").assertFailed(CliExitCodes.REJECTED, "raeders");
    }

    @Test
    void queryByKeyAloneFindsTheMessageAndItsFailureReason() throws IOException {
        await().atMost(Duration.ofSeconds(90))
                .until(() -> run("raft features --raise").exitCode() == 0);
        runOk("group create packers --attempts 1");
        runOk("produce sales -m sold -k order-378");
        runOk("consume sales -g books -n 1");
        runOk("produce calls -m x -k order-378 --after 1h");
        for (String key : List.of("order-378", "order-4711", "abroad")) {
            runOk("produce boxes -m box -k", key);
        }
        String kind = "java.lang.IllegalArgumentException: no weight: [order-#]";
        try (ArgosyClient client = TestClusters.client(cluster.endpoints())) {
            PushConsumer packers = pushConsumer(client, "packers", "boxes", message -> {
                throw new IllegalArgumentException("no weight: " + message.keys());
            });
            try (packers) {
                awaitDeadLetters("packers", 3);
                run("dlq redrive packers --where", "DLQ_FAILURE_KIND = '" + kind + "'")
                        .assertOutContains("redrove 2 dead-letter messages");
                awaitDeadLetters("packers", 5);
            }
        }

        assertThat(run("dlq reasons packers -o json").json().get("reasons"))
                .extracting(row -> row.get("letters") + " " + row.get("failure").asText())
                .as("two have failed twice")
                .containsExactly("2 " + kind, "1 java.lang.IllegalArgumentException: no weight: [abroad]");
        JsonNode found = run("message query --key order-378 -o json").items();
        assertThat(found).extracting(item -> item.get("topic").asText()).containsExactly("boxes", "calls", "sales");
        assertThat(found.at("/0/outcomes/0/failure").asText()).endsWith("no weight: [order-378]");
        run("message query --key order-378")
                .assertOutContains(
                        "packers: dead letter 2 times (java.lang.IllegalArgumentException: no weight",
                        "scheduled for",
                        "books: done");
        assertThat(run("message query --key order-378 -n 1 -o jsonl").lines()).hasSize(1);
        String history =
                run("message explain", found.at("/0/messageId").asText()).out();
        // The history can also have a lease that was released without a failure, which uses up no attempt.
        assertThat(history.lines().filter(line -> line.contains("failed, with no attempts left (java.lang.")))
                .hasSize(2);
        assertThat(history).doesNotContain("failed, and will be redelivered", "attempt 2");
        assertThat(history.substring(history.indexOf("Now:")).lines())
                .containsExactly(
                        "Now:",
                        "  packers: moved to the dead-letter queue 2 times (java.lang.IllegalArgumentException: no weight:"
                                + " [order-378])");
        assertThat(run("message list boxes -o json").out())
                .as("a redriven message is unchanged, except for its redrive count")
                .contains("DLQ_RETURNS")
                .doesNotContainPattern("DLQ_(?!RETURNS)");
    }

    private void awaitDeadLetters(String group, int count) {
        await().atMost(Duration.ofSeconds(90))
                .until(() -> run("message list -o jsonl %DLQ%" + group).lines().size() == count);
    }

    @Test
    void searchThatCannotMatchAnyMessageIsReported() {
        runOk("produce finds -m x --key a");

        Run noKey = run("message query finds --key b");
        Run noId = run("message get a");

        noKey.assertSucceeded().assertErrContains("no message of finds has this key");
        run("message query --key b").assertErrContains("no message of any topic that you may read");
        run("message query", "", "--key", "a").assertExitCode(CliExitCodes.REJECTED);
        noId.assertFailed(CliExitCodes.REJECTED, "no message has the ID a", "--key");
        for (Run wrong : List.of(
                run("message query finds --key", ""),
                run("message get", ""),
                run("message explain", " "),
                run("message list finds --from 1h --to 2h"))) {
            wrong.assertExitCode(CliExitCodes.USAGE);
            assertThat(wrong.out()).isEmpty();
        }
    }

    @Test
    void orderedSendToANormalTopicFailsWithAdvice() {
        runOk("topic create plain");

        run("produce plain -m x --message-group a").assertErrContains("argosy topic alter --type fifo plain");
    }

    @Test
    void closedPipeIsNotAnErrorButAFullDiskIs() {
        runOk("produce cut --count 20");

        run(new StandardOutput(new ClosingStream(3), Destination.PIPE), "consume cut")
                .assertSucceeded();
        run(new StandardOutput(new ClosingStream(0), Destination.FILE), "consume cut -g full")
                .assertFailed(CliExitCodes.FAILED, "0 messages were written and acknowledged");
    }

    @Test
    void creatingAnExistingTopicFailsWithoutIfNotExists() {
        runOk("topic create twice --queues 3");
        run("topic create twice").assertExitCode(CliExitCodes.REJECTED);

        Run again = run("topic create twice --queues 5 --if-not-exists -o json");

        again.assertSucceeded();
        assertThat(parseJson(again.out()).findValue("queues").asInt()).isEqualTo(3);
    }

    @Test
    @LongRun
    void readerOfAllQueuesAlsoReadsAddedQueues() {
        runOk("topic create grown --queues 1");
        runOk("produce grown -m before");
        StringWriter shown = new StringWriter();
        CompletableFuture<Run> reading = CompletableFuture.supplyAsync(
                () -> run(new PrintWriter(shown, true), "consume grown --count 2 --idle 90s"), Background.THREADS);
        await().until(() -> shown.toString().contains("before"));

        runOk("topic alter grown --queues +1");
        try (ArgosyClient client = TestClusters.client(cluster.endpoints());
                Producer producer = client.producer().build()) {
            await().until(() -> client.queues("grown").size() == 2);
            producer.send(Message.builder("grown", "after".getBytes(UTF_8))
                    .queueIndex(1)
                    .build());
        }

        assertThat(reading.join().exitCode()).isZero();
        assertThat(shown.toString().lines()).containsExactly("0/0  before", "1/0  after");
    }

    @Test
    void queuesThatEndBeforeTheStartOffsetPrintNothing() {
        runOk("topic create uneven --queues 3");
        try (ArgosyClient client = TestClusters.client(cluster.endpoints());
                Producer producer = client.producer().build()) {
            await().until(() -> client.queues("uneven").size() == 3);
            for (int queue = 0; queue < 3; queue++) {
                for (int i = 0; i <= 3 * queue; i++) {
                    producer.send(Message.builder("uneven", ("m" + i).getBytes(UTF_8))
                            .queueIndex(queue)
                            .tag(i % 2 == 0 ? "even" : "odd")
                            .build());
                }
            }
        }

        assertThat(run("consume uneven --from 3 --until-end").lines())
                .containsExactlyInAnyOrder("1/3  m3", "2/3  m3", "2/4  m4", "2/5  m5", "2/6  m6");
        for (String all : List.of("*", "even || odd")) {
            assertThat(run("consume uneven --until-end --tag", all).lines()).hasSize(12);
        }
        assertThat(run("consume uneven --until-end --tag odd --queue 1").lines())
                .containsExactly("1/1  m1", "1/3  m3");
        // Scripts that predate --idle use --timeout.
        await().untilAsserted(() -> assertThat(
                        run("consume uneven --from 5 --timeout 300ms").lines())
                .containsExactly("2/5  m5", "2/6  m6"));
        run("consume uneven --queue 9").assertErrContains("queues 0 to 2");
    }

    @Test
    void produceFromFileReportsTheFailedLineAndCanResumeWithSkipLines() throws IOException {
        Path file = directory.resolve("long line");
        List<String> lines = new ArrayList<>(lines(10));
        lines.set(6, "x".repeat(InputLineReader.LINE_BYTES_MAX + 1));
        Files.write(file, lines);

        Run run = run("produce late -f", file.toString(), "-o", "json");

        run.assertFailed(CliExitCodes.PARTIAL, "1 of 10 messages failed, the first at line 7: ");
        assertThat(run.number("acknowledged")).isEqualTo(9);
        assertThat(run.number("firstFailedLine")).isEqualTo(7);
        assertThat(run.json().get("failedLines").get(0).asText()).isEqualTo("7");
        assertThat(run("produce late -f", file.toString(), "--skip-lines", "8", "-o", "json")
                        .number("sent"))
                .isEqualTo(2);
    }

    /** Resuming at the failed line would send the last line twice. */
    @Test
    void oversizedLineDoesNotBlockOtherLines() throws IOException {
        Path file = Files.write(directory.resolve("mixed"), List.of("a", "x".repeat(5 << 20), "", "c"));

        Run sent = run("produce mixed -f", file.toString());

        sent.assertExitCode(CliExitCodes.PARTIAL);
        assertThat(sent.err())
                .contains("1 of 3 messages failed, the first at line 2")
                .contains("All other lines were sent; resend only those that failed: 2")
                .containsPattern("skipped 1 empty line\\b")
                .doesNotContain("--skip-lines");
        assertThat(run("consume mixed --until-end").lines()).hasSize(2);
        Run oneWay = run("produce others --oneway -f", file.toString());
        oneWay.assertExitCode(CliExitCodes.PARTIAL);
        assertThat(oneWay.out()).startsWith("sent 2 ");
        oneWay.assertErrContains("skipped 1 invalid line. The first is line 2: ");
        run("consume mixed -g few -n 3 --idle 1s").assertFailed(CliExitCodes.PARTIAL, "received 2 of 3 messages");
        assertThat(run("consume mixed -n 1 --quiet").lines()).containsExactly("1 message");
    }

    @Test
    void terminalShowsAMessageAsOneEscapedLine() {
        String body = "bell\u0007\nsecond line";
        runOk("produce escapes -m", body);
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        ByteArrayOutputStream raw = new ByteArrayOutputStream();

        run(new StandardOutput(shown, Destination.TERMINAL), "consume escapes --count 1");
        run(new StandardOutput(raw, Destination.TERMINAL), "consume escapes --count 1 --raw");

        assertThat(shown.toString(UTF_8)).endsWith("/0  bell\\u0007\\nsecond line\n");
        assertThat(raw.toString(UTF_8)).endsWith("/0  " + body + "\n");
    }

    @Test
    void missingTopicIsReported() {
        for (Run run : List.of(run("consume nope"), run("consume nope -g g"))) {
            run.assertExitCode(CliExitCodes.REJECTED);
            assertThat(run.err()).startsWith("argosy: there is no topic nope;");
        }
    }

    private static List<String> lines(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(i -> "job " + i).toList();
    }

    private static JsonNode parseJson(String line) {
        try {
            return new ObjectMapper().readTree(line);
        } catch (IOException e) {
            throw new AssertionError(line, e);
        }
    }

    private Run run(PrintWriter out, String... args) {
        StringWriter err = new StringWriter();
        int code = Run.execute(out, new PrintWriter(err, true), Run.operatorArgs(cluster, args));
        return new Run(code, "", err.toString());
    }

    /** Accepts a given number of lines, and then fails like a pipe whose reader has exited. */
    private static final class ClosingStream extends OutputStream {
        private final ByteArrayOutputStream written = new ByteArrayOutputStream();
        private int linesLeft;

        ClosingStream(int lines) {
            this.linesLeft = lines;
        }

        @Override
        public void write(int one) throws IOException {
            if (linesLeft == 0) {
                throw new IOException("Broken pipe");
            }
            written.write(one);
            if (one == '\n') {
                linesLeft--;
            }
        }
    }
}
