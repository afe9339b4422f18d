package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemotingJsonTest {

    @Test
    void parsesJsonSentByRocketMqClients() {
        RemotingJson heartbeat = RemotingJson.parse("""
                {"clientID":"10.0.0.1@7#1","consumerDataSet":[{"groupName":"g","unitMode":false,
                "subscriptionDataSet":[{"codeSet":[2598],"subString":"a \\"b\\" \\u4e2d","subVersion":1700000000000,
                "tagsSet":[],"topic":"t"}]}],"nothing":null,"rate":-1.5e3,1:"bare"}""");

        assertThat(heartbeat.text("clientID")).contains("10.0.0.1@7#1");
        RemotingJson entry = heartbeat
                .getObjectList("consumerDataSet")
                .get(0)
                .getObjectList("subscriptionDataSet")
                .get(0);
        assertThat(entry.text("subString")).contains("a \"b\" 中");
        assertThat(entry.getLong("subVersion")).isEqualTo(1_700_000_000_000L);
        assertThat(heartbeat.getLong("rate")).isEqualTo(-1500);
        assertThat(heartbeat.text("nothing")).isEmpty();
        assertThat(heartbeat.text("1")).contains("bare");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[]",
                "{",
                "{\"a\":}",
                "{\"a\":1}x",
                "{\"a\" 1}",
                "{\"a\":\"\\u12",
                "{\"a\":tru}",
                "{\"a\":1-2}"
            })
    void rejectsNonObjectJson(String text) {
        assertThatThrownBy(() -> RemotingJson.parse(text)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void rejectsDeeplyNestedJson() {
        assertThatThrownBy(() -> RemotingJson.parse("{\"a\":" + "[".repeat(100_000)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("too deeply");
    }

    @Test
    void stringsRoundTrip() {
        String text = "\"\\ \n\t\r \u0001 \u2028 中";

        assertThat(RemotingJson.parse("{\"a\":" + RemotingJson.quoted(text) + "}")
                        .text("a"))
                .contains(text);
    }
}
