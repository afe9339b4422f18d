package io.argosy.admin.query;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.query.ListTopics.Row;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicSpace;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListTopicsTest {

    private static Row row(String brokerGroup, TopicFigures figures) {
        TopicInfo settings = TopicInfo.newBuilder().setName("orders").build();
        return new Row(new ListedTopic(settings, Optional.of(figures)), brokerGroup);
    }

    private static Row row(String brokerGroup, long storedBytes, long unreadBytes, boolean isProtected) {
        TopicSpace.Builder space = TopicSpace.newBuilder()
                .setStoredBytes(storedBytes)
                .setUnreadBytes(unreadBytes)
                .setIsProtected(isProtected);
        return row(brokerGroup, TopicFigures.newBuilder().setSpace(space).build());
    }

    private static Row rowOfOlderBroker() {
        return row("old", TopicFigures.newBuilder().setMessages(7).build());
    }

    private static String renderTable(List<Row> rows) {
        return new ListResult<>("Topic", ListTopics.withTotalUsage(rows), ListTopics.FIELDS)
                .renderTable(Integer.MAX_VALUE);
    }

    @Test
    void sizesOfAnOlderBrokerAreUnknownAndNotZero() {
        assertThat(renderTable(List.of(rowOfOlderBroker()))).containsPattern("orders +7 +0 +unknown +unknown +unknown");
        assertThat(ListTopics.FIELDS.json(rowOfOlderBroker()).fieldNames())
                .toIterable()
                .contains("messages")
                .doesNotContain("storedBytes", "unreadBytes", "totalStoredBytes", "protected", "logFreeBytes");
    }

    @Test
    void sizesOfATopicAreSummedOverItsBrokerGroups() {
        List<Row> rows = ListTopics.withTotalUsage(List.of(row("g1", 1024, 100, true), row("g2", 2048, 200, false)));

        JsonNode first = ListTopics.FIELDS.json(rows.get(0));

        assertThat(first.get("storedBytes").asLong()).isEqualTo(1024);
        assertThat(first.get("totalStoredBytes").asLong()).isEqualTo(3072);
        assertThat(first.get("totalUnreadBytes").asLong()).isEqualTo(300);
        assertThat(rows.get(0).usageAcrossBrokerGroups().formatUnreadProtection())
                .isEqualTo("no");
        assertThat(renderTable(rows)).containsPattern("1.0KiB +100B +yes .* 3.0KiB +300B");
        assertThat(renderTable(List.of(row("g1", 1024, 100, true)))).doesNotContain("TOTAL");
    }

    @Test
    void oldestMessageOfATopicIsTheOldestOfItsBrokerGroupsThatHaveOne() {
        List<Row> rows = Stream.of(0L, 9000L, 5000L)
                .map(millis -> row(
                        "g" + millis,
                        TopicFigures.newBuilder()
                                .setSpace(TopicSpace.newBuilder()
                                        .setRetainedBytes(millis)
                                        .setOldestMessageMillis(millis))
                                .build()))
                .toList();

        JsonNode total = TopicUsage.JSON_FIELDS.json(
                ListTopics.withTotalUsage(rows).get(0).usageAcrossBrokerGroups());

        assertThat(total.get("retainedBytes").asLong()).isEqualTo(14_000);
        assertThat(total.get("oldestMessageAt").asText()).isEqualTo("1970-01-01T00:00:05Z");
        assertThat(ListTopics.FIELDS.json(rows.get(0)).has("oldestMessageAt")).isFalse();
    }

    @Test
    void deadLetterAndRetryTopicsAreMarkedAsInternal() {
        for (String name : List.of("%DLQ%billing", "%RETRY%billing")) {
            Row row = new Row(TopicInfo.newBuilder().setName(name).build(), "g1");
            assertThat(renderTable(List.of(row))).containsPattern("INTERNAL\\R" + name + " .* yes");
            assertThat(ListTopics.FIELDS.json(row).get("internal").asBoolean()).isTrue();
        }
        assertThat(renderTable(List.of(rowOfOlderBroker()))).doesNotContain("INTERNAL");
    }

    @Test
    void sumWithAnUnknownPartIsALowerBound() {
        TopicUsage total = ListTopics.withTotalUsage(List.of(row("g1", 1024, 100, true), rowOfOlderBroker()))
                .get(1)
                .usageAcrossBrokerGroups();

        assertThat(total.formatStoredBytes()).isEqualTo(">=1.0KiB");
        assertThat(total.formatUnreadProtection()).isEqualTo("unknown");
    }

    @Test
    void recentLossReplacesTheProtectionOfItsRowAndOfTheTotal() {
        var space = TopicSpace.newBuilder().setIsProtected(true).setRecentLossMillis(5000);
        Row lost = row("g2", TopicFigures.newBuilder().setSpace(space).build());
        TopicUsage total = ListTopics.withTotalUsage(List.of(row("g1", 1, 1, true), lost))
                .get(0)
                .usageAcrossBrokerGroups();

        assertThat(renderTable(List.of(lost))).contains("recent loss").doesNotContain("yes");
        assertThat(TopicUsage.JSON_FIELDS.json(total).get("recentLossAt").asText())
                .isEqualTo("1970-01-01T00:00:05Z");
    }
}
