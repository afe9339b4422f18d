package io.argosy.broker.state.filter;

import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.MessageAttributeRules;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MessageFilterTest {

    private static ProtoMessageValidator message(String tag) {
        ProtoMessageValidator scan = new ProtoMessageValidator();
        SystemProperties.Builder system =
                SystemProperties.newBuilder().addKeys("k1").addKeys("k2").setMessageId("0A1B");
        if (!tag.isEmpty()) {
            system.setTag(tag);
        }
        assertThat(scan.scan(textMessage("orders", system, "body")
                        .putUserProperties("region", "eu")
                        .putUserProperties("amount", "120")
                        .build()
                        .toByteString()
                        .asReadOnlyByteBuffer()))
                .isTrue();
        return scan;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "*", " * "})
    void emptyOrWildcardFilterMatchesEverything(String expression) {
        assertThat(MessageFilter.ofTags(expression).matchesAll()).isTrue();
        assertThat(MessageFilter.ofTags(expression).matches(message(""))).isTrue();
    }

    @Test
    void sqlFilterExposesTheMessageIdAsUniqKey() {
        assertThat(MessageFilter.ofSql("UNIQ_KEY is not null").matches(message("")))
                .isTrue();
        assertThat(MessageFilter.ofSql("UNIQ_KEY = '0A1B'").matches(message("")))
                .isTrue();
        assertThat(MessageFilter.ofSql("UNIQ_KEY = '0A1C'").matches(message("")))
                .isFalse();
    }

    @Test
    void eachListedTagMatches() {
        MessageFilter filter = MessageFilter.ofTags("paid||created ");

        assertThat(filter.matches(message("paid"))).isTrue();
        assertThat(filter.matches(message("created"))).isTrue();
        assertThat(filter.matches(message("Paid"))).isFalse();
        assertThat(filter.matches(message(""))).isFalse();
        assertThat(filter.mayMatch(BytesHash.ofTag("paid"))).isTrue();
        assertThat(filter.mayMatch(BytesHash.ofTag("sent"))).isFalse();
        assertThat(filter.mayMatch(0)).isFalse();
        assertThat(filter).isEqualTo(MessageFilter.ofTags("created || paid")).hasToString("created || paid");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a | b", "a || b|", "||", " || || "})
    void invalidTagListIsRejected(String expression) {
        assertThatThrownBy(() -> MessageFilter.ofTags(expression))
                .isInstanceOf(IllegalFilterException.class)
                .hasMessageContaining("separated by ||");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a||", "||a", "a || || a", " a || "})
    void emptyPartsOfAListOfTagsAreIgnored(String expression) {
        assertThat(MessageFilter.ofTags(expression))
                .isEqualTo(MessageFilter.ofTags("a"))
                .hasToString("a");
    }

    @Test
    void starAmongOtherTagsIsLiteral() {
        MessageFilter filter = MessageFilter.ofTags("created || *");

        assertThat(filter.matchesAll()).isFalse();
        assertThat(filter.matches(message("*"))).isTrue();
        assertThat(filter.matches(message("created"))).isTrue();
        assertThat(filter.matches(message("paid"))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "a", " a", "a b ", "'", "\u4ed8\u6b3e"})
    void everySendableTagIsValidInAFilter(String tag) {
        assertThat(MessageAttributeRules.checkTag(tag)).isEmpty();
        MessageFilter filter = MessageFilter.ofTags(tag.equals("*") ? "*||" : tag);

        assertThat(filter.matches(message(tag))).isTrue();
        assertThat(filter.mayMatch(BytesHash.ofTag(tag))).isTrue();
        assertThat(filter.matches(message("other"))).isFalse();
        assertThat(MessageFilter.ofTags(filter.expression())).isEqualTo(filter);
        assertThat(MessageFilter.ofTags(filter.expression()).matches(message(tag)))
                .isTrue();
    }

    @Test
    void maximumLengthTagIsValidInAFilter() {
        String tag = "x".repeat(MessageAttributeRules.BYTES_MAX);

        assertThat(MessageFilter.ofTags(tag).matches(message(tag))).isTrue();
        assertThatThrownBy(() -> MessageFilter.ofTags(tag + "x")).hasMessageContaining("at most 16384");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "249.50; price > 100; true",
                "250; price > 100; true",
                "3000000000; price > 100; true",
                "99.99; price > 100; false",
                "99.99; price BETWEEN 99 AND 100; true",
                "100.0; price = 100; true",
                "1e2; price = 100; true",
                "9007199254740993; price > 9007199254740992; true",
                "5; price > -3000000000; true",
                "cheap; price > 100; false",
                "cheap; NOT (price > 100); false",
                "NaN; price > 100; false",
                "1e999999999; price > 100; true"
            })
    void numbersAreComparedByValue(String price, String condition, boolean holds) {
        assertThat(matches(condition, Map.of("price", price))).isEqualTo(holds);
    }

    @Test
    void nonNumericValueDoesNotAffectOtherConditions() {
        Map<String, String> message = Map.of("price", "cheap", "region", "eu");

        assertThat(matches("price > 100 OR region = 'eu'", message)).isTrue();
        assertThat(matches("region = 'eu' OR price > 100", message)).isTrue();
        assertThat(matches("price > 100 AND region = 'eu'", message)).isFalse();
    }

    @Test
    void overlongDigitStringIsNotANumber() {
        assertThat(matches("price > 100", Map.of("price", "9".repeat(SqlNode.NUMBER_CHARACTERS_MAX))))
                .isTrue();
        assertThat(matches("price > 100", Map.of("price", "9".repeat(SqlNode.NUMBER_CHARACTERS_MAX + 1))))
                .isFalse();
    }

    private static boolean matches(String condition, Map<String, String> message) {
        return MessageFilter.isTrueFor(SqlParser.parse(condition), name -> Optional.ofNullable(message.get(name)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "region = 'eu' AND amount > 100",
                "TAGS = 'paid'",
                "KEYS CONTAINS 'k2'",
                "missing IS NULL /* a comment */ -- another",
                "amount BETWEEN 100 AND 200",
                "region IN ('us', 'eu')"
            })
    void sqlFiltersCanReferencePropertiesTagAndKeys(String condition) {
        assertThat(MessageFilter.ofSql(condition).matches(message("paid"))).isTrue();
        assertThat(MessageFilter.ofSql("NOT (" + condition.replaceAll("--.*", "") + ")")
                        .matches(message("paid")))
                .isFalse();
    }

    @Test
    void syntaxErrorIsReportedWithItsPosition() {
        assertThatThrownBy(() -> MessageFilter.ofSql("region = \"eu\""))
                .hasMessage("strings must be in single quotes, not double quotes, at character 10");
        assertThatThrownBy(() -> MessageFilter.ofSql("region = 'eu' amount > 5"))
                .hasMessage("expected AND, OR or the end, found 'amount', at character 15");
        assertThatThrownBy(() -> MessageFilter.ofSql("region = 'eu")).hasMessageContaining("unterminated string");
        assertThatThrownBy(() -> MessageFilter.ofSql("region = NULL")).hasMessageContaining("IS NULL");
        assertThatThrownBy(() -> MessageFilter.ofSql("5")).hasMessageContaining("expected a condition");
    }

    @Test
    void costlyConditionsAreRejected() {
        assertThatThrownBy(() -> MessageFilter.ofSql("a = '" + "x".repeat(5000) + "'"))
                .hasMessageContaining("at most 4096");
        assertThatThrownBy(() -> MessageFilter.ofSql("(".repeat(200) + "a IS NULL" + ")".repeat(200)))
                .hasMessageContaining("nested deeper than 32");
        assertThatThrownBy(() -> MessageFilter.ofSql("a IS NULL" + " OR a IS NULL".repeat(150)))
                .hasMessageContaining("more than 256 parts");
    }
}
