package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.argosy.admin.CommandFailure;
import io.argosy.client.Message;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parses input lines that hold keys and other fields besides the body. */
final class LineToMessageParserTest {

    private static Message read(String format, String line) {
        return LineToMessageParser.of(format, false, true)
                .parseLine("t", line.getBytes(UTF_8))
                .build();
    }

    private static String body(Message message) {
        return UTF_8.decode(message.body()).toString();
    }

    @Test
    void ownJsonFieldsForPriorityExpiryAndIdAreIgnoredWithAWarning() {
        for (String priority : List.of("1", "\"high\"", "{}")) {
            LineToMessageParser format = LineToMessageParser.of("json", false, true);
            String line = """
                    {"kind":"task","body":"a","priority":%s,"ttl":5,"expiresAt":5,"id":1,"messageId":1}""".formatted(priority);

            Message message = format.parseLine("t", line.getBytes(UTF_8)).build();

            assertThat(message.priority()).isEmpty();
            assertThat(message.ttl()).isEmpty();
            assertThat(message.id()).isEmpty();
            assertThat(format.warning().orElseThrow()).contains("not imported: expiresAt, id, priority, ttl.");
        }
    }

    @Test
    void fieldEndsAtItsDelimiter() {
        Message order = read("%k %v", "order-42 two words");
        Message step = read("%g\\t%k: %v\\n", "truck-7\torder-42: paid: all");

        assertThat(order.keys()).containsExactly("order-42");
        assertThat(body(order)).isEqualTo("two words");
        assertThat(step.messageGroup()).hasValue("truck-7");
        assertThat(step.keys()).containsExactly("order-42");
        assertThat(body(step)).isEqualTo("paid: all");
        assertThat(body(read("%v%%%k", "half%order-42"))).isEqualTo("half");
    }

    /** Only the broker may set the origin properties. */
    @Test
    void exportedDeadLetterIsImportedAsANewMessage() {
        Message message =
                read("json", "{\"body\":\"a\",\"properties\":{\"DLQ_ORIGIN_TOPIC\":\"orders\",\"country\":\"DE\"}}");

        assertThat(message.properties()).containsExactly(entry("country", "DE"));
    }

    @Test
    void noJsonFieldIsDroppedSilently() {
        Message message = read("json", """
                {"body":"a","keys":4711,"tag":7,"messageGroup":8,"properties":{"DLQ_ORIGIN_REGION":"eu","TIMER_ID":5}}""");

        assertThat(message.keys()).containsExactly("4711");
        assertThat(message.tag()).hasValue("7");
        assertThat(message.messageGroup()).hasValue("8");
        assertThat(message.properties()).containsOnly(entry("DLQ_ORIGIN_REGION", "eu"), entry("TIMER_ID", "5"));
        assertThatThrownBy(() -> read("json", "{\"body\":\"a\",\"properties\":{\"to\":[1]}}"))
                .hasMessage("the line's property to is not a string");
    }

    @ParameterizedTest
    @ValueSource(strings = {"::", "±", "🔑"})
    void delimiterCanHaveSeveralBytes(String delimiter) {
        Message message = read("%k" + delimiter + "%v", "k" + delimiter + "why?? so");

        assertThat(message.keys()).containsExactly("k");
        assertThat(body(message)).isEqualTo("why?? so");
    }

    @Test
    void emptyKeyFieldMeansNoKey() {
        assertThat(read("%k,%v", ",a").keys()).isEmpty();
    }

    @Test
    void jsonNumbersKeepTheirDigits() {
        assertThat(read("json", "{\"body\":\"a\",\"keys\":[1.10,12345678.9,0.12345678901234567890]}")
                        .keys())
                .containsExactly("1.10", "12345678.9", "0.12345678901234567890");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"body":"a","keyBase64":"?"}                | keyBase64 is not valid Base64
            {"body":"a","kafkaHeaders":{"h":"v"}}       | kafkaHeaders is not a JSON array
            {"body":"a","kafkaHeaders":["h","v"]}       | needs name or nameBase64
            {"body":"a","kafkaHeaders":[{"name":"h"}]}  | value or valueBase64
            {"body":"a","properties":["h","v"]}         | properties is not a JSON object
            {"body":"a","properties":{"h":"1","h":"2"}} | occurs twice
            {"body":"a","bodyBase64":"Yg=="}            | both body and bodyBase64
            {"body":"a\\ud83d"}                         | body is not valid Unicode
            {"body":"a","waits":true}                   | transaction was not committed
            {"body":"a","waits":true,"due":"soon"}      | due is not a time
            """)
    void jsonLineThatCannotBeImportedUnchangedIsRejected(String line, String reason) {
        assertThatThrownBy(() -> read("json", line))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"body":"a","properties":[]}
            {"body":"a","properties":""}
            {"body":"a","body":"a"}
            {"body":"a","headers":{"h":"1","h":"2"}}
            {"body":"a","bodyBase64":""}
            {"body":"a","bodyBase64":"YQ=="}
            {"body":"a","due":"soon"}
            {"body":"a","due":"2027-01-31T12:00:00Z"}
            """)
    void redundantAndForeignJsonFieldsDoNotChangeTheMessage(String line) {
        Message message = read("json", line);

        assertThat(body(message)).isEqualTo("a");
        assertThat(message.deliverAt()).isEmpty();
    }

    @Test
    void exportedDelayedMessageKeepsItsDeliveryTime() {
        assertThat(read("json", "{\"body\":\"a\",\"waits\":true,\"due\":\"2027-01-31T12:00:00Z\"}")
                        .deliverAt())
                .hasValue(Instant.parse("2027-01-31T12:00:00Z"));
    }

    @Test
    void largestBodyFitsTheLineLimitWithAnyEscaping() {
        byte[] body = new byte[InputLineReader.LINE_BYTES_MAX];
        String line = "{\"body\":\"" + "\\u0007".repeat(body.length) + "\"}";

        assertThat(line.length())
                .isLessThanOrEqualTo(LineToMessageParser.of("json", false, true).lineBytesMax());
        assertThat(read("json", line).body().remaining()).isEqualTo(body.length);
    }

    @Test
    void lineWithMissingFieldsIsReported() {
        assertThatThrownBy(() -> read("%k %v", "order-42"))
                .isInstanceOf(CommandFailure.class)
                .hasMessage("the line has no ' ' after its key");
    }

    @Test
    void invalidFormatTemplateIsRejected() {
        for (String wrong : List.of("", "%k", "%k%v", "x%v", "%v ", "%v %v", "%x %v", "%")) {
            assertThatThrownBy(() -> LineToMessageParser.of(wrong, false, true))
                    .as(wrong)
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining("such as '%k %v'");
        }
    }

    @Test
    void outputOfConsumeParsesToTheSameMessage() {
        Message message = read("json", """
                {"kind":"Message","topic":"a","tag":"new","messageGroup":"truck-7","keys":["k1","k2"],\
                "properties":{"country":"DE"},"body":"grün"}""");

        assertThat(message.topic()).isEqualTo("t");
        assertThat(message.tag()).hasValue("new");
        assertThat(message.messageGroup()).hasValue("truck-7");
        assertThat(message.keys()).containsExactly("k1", "k2");
        assertThat(message.properties()).containsEntry("country", "DE");
        assertThat(body(message)).isEqualTo("grün");
        assertThat(body(read("jsonl", "{\"bodyBase64\":\"YWJj\"}"))).isEqualTo("abc");
        assertThat(read("json", "{\"body\":\"a\",\"keys\":\"k1\"}").keys()).containsExactly("k1");
        assertThatThrownBy(() -> read("json", "plain")).hasMessageStartingWith("the line is not valid JSON");
        assertThatThrownBy(() -> read("json", "{\"body\":\"a\"} {\"body\":\"b\"}"))
                .hasMessageStartingWith("the line is not valid JSON");
        assertThatThrownBy(() -> read("json", "{}")).hasMessageContaining("the line has no body");
        assertThatThrownBy(() -> read("json", "{\"bodyBase64\":\"?\"}")).hasMessageContaining("not valid Base64");
    }
}
