package io.argosy.admin.query;

import static io.argosy.wire.name.ResourceNames.DEAD_LETTER_PREFIX;
import static io.argosy.wire.name.ResourceNames.REDRIVE_PREFIX;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Look;
import io.argosy.admin.health.GroupSum;
import io.argosy.admin.health.LetterSum;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.wire.name.LetterProperties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Counts the dead-letter messages of each consumer group: stored, not yet redriven, and failed again after a redrive.
 *
 * @param group a consumer group, or empty for all
 */
public record CountDeadLetters(String group) implements Query.Admin<Listing<CountDeadLetters.Letters>> {

    /**
     * The maximum number of pages read per consumer group to count repeated failures. A page has up to 1,000 messages
     * or 4 MiB.
     */
    private static final int PAGES_MAX = 10;

    /**
     * The dead-letter counts of one consumer group in one broker group.
     *
     * @param waiting the number of messages not yet redriven; empty if there is no leader
     * @param again the messages that failed again after a redrive; empty without a leader or without read permission
     */
    public record Letters(String group, String brokerGroup, long all, Optional<Long> waiting, Optional<Again> again) {}

    /**
     * The number of dead-letter messages that failed again after a redrive.
     *
     * @param more whether the count is only a lower bound
     */
    public record Again(long letters, boolean more) {
        static final Again NONE = new Again(0, false);

        String cell() {
            return letters + (more ? "+" : "");
        }
    }

    public static final Fields<Letters> FIELDS = new Fields<Letters>()
            .both("GROUP", "name", Letters::group)
            .json("topic", row -> DEAD_LETTER_PREFIX + row.group)
            .both("LETTERS", "letters", Letters::all)
            .both("BROKER GROUP", "brokerGroup", Letters::brokerGroup, Look.PLAIN.leftOut(1))
            .both("WAITING", "waiting", Letters::waiting, Look.PLAIN.orElse("?"))
            .json("failedAgain", row -> row.again.map(Again::letters))
            .json("moreFailedAgain", row -> row.again.map(Again::more))
            .column("FAILED AGAIN", row -> row.again.map(Again::cell), Look.PLAIN.orElse("?"));

    @Override
    public Listing<Letters> run(AdminClient admin, EachBrokerGroup each) {
        return new Listing<>(
                "DeadLetters", each.list(admin, where -> in(admin, where), (letters, where) -> letters), FIELDS);
    }

    /** Returns the counts in one broker group, ordered by consumer group. */
    List<Letters> in(AdminClient admin, Group where) {
        List<ListedTopic> topics = admin.at(where).topics(DEAD_LETTER_PREFIX, true).stream()
                .filter(topic -> group.isEmpty() || group.equals(group(topic)))
                .toList();
        Map<String, ListedGroup> redriven = new HashMap<>();
        if (!topics.isEmpty()) {
            admin.at(where).groups(REDRIVE_PREFIX, true).forEach(each -> redriven.put(each.name(), each));
        }
        return topics.stream()
                .map(topic ->
                        count(admin, where, topic, Optional.ofNullable(redriven.get(REDRIVE_PREFIX + group(topic)))))
                .toList();
    }

    private static String group(ListedTopic topic) {
        return topic.name().substring(DEAD_LETTER_PREFIX.length());
    }

    private static Letters count(AdminClient admin, Group where, ListedTopic topic, Optional<ListedGroup> redriven) {
        long all = topic.figures()
                .map(TopicFigures::getMessages)
                .orElseGet(() -> BrokerGroupAdmin.messages(admin.at(where).describeTopic(topic.name(), false)));
        if (redriven.isEmpty()) {
            return new Letters(group(topic), where.name(), all, Optional.of(all), Optional.of(Again.NONE));
        }
        // Do not trust the redrive lag blindly: the dead-letter topic may have been re-created, or may have grown since
        // it was counted.
        Optional<Long> waiting = redriven.get()
                .figures()
                .map(back -> back.getTopicsList().contains(topic.name()) ? Math.min(all, back.getLag()) : all);
        Optional<Again> again = waiting.flatMap(
                letters -> letters == 0 ? Optional.of(Again.NONE) : again(admin, where, group(topic), letters));
        return new Letters(group(topic), where.name(), all, waiting, again);
    }

    private static Optional<Again> again(AdminClient admin, Group where, String group, long waiting) {
        ListDeadLettersRequest.Builder request =
                ListDeadLettersRequest.newBuilder().setGroup(group).setSql(LetterProperties.RETURNS + " IS NOT NULL");
        long letters = 0;
        for (int pages = 0; pages < PAGES_MAX; pages++) {
            var readable = CommandFailure.unless(
                    CommandFailure::isRefused, () -> admin.ask(where, stub -> stub.listDeadLetters(request.build())));
            if (readable.isEmpty()) {
                return Optional.empty();
            }
            ListDeadLettersResponse page = readable.get();
            letters = Math.min(waiting, letters + page.getLettersCount());
            int queueId = request.getQueueId();
            if (queueId < page.getEndOffsetsCount() && page.getNextOffset() < page.getEndOffsets(queueId)) {
                request.setFromOffset(page.getNextOffset());
            } else if (queueId + 1 < page.getEndOffsetsCount()) {
                request.setQueueId(queueId + 1).setFromOffset(0);
            } else {
                return Optional.of(new Again(letters, false));
            }
        }
        return Optional.of(new Again(letters, letters < waiting));
    }

    /** Adds up the rows of each consumer group. */
    public static List<LetterSum> sums(List<Letters> rows) {
        return GroupSum.groupBy(rows, Letters::group).values().stream()
                .map(CountDeadLetters::sum)
                .toList();
    }

    private static LetterSum sum(List<Letters> rows) {
        List<Long> waiting = rows.stream().flatMap(row -> row.waiting.stream()).toList();
        List<Again> again = rows.stream().flatMap(row -> row.again.stream()).toList();
        return new LetterSum(
                rows.get(0).group,
                rows.stream().map(Letters::brokerGroup).toList(),
                rows.stream().mapToLong(Letters::all).sum(),
                waiting.size() < rows.size()
                        ? OptionalLong.empty()
                        : OptionalLong.of(waiting.stream().reduce(0L, Long::sum)),
                again.stream().mapToLong(Again::letters).sum(),
                again.stream().anyMatch(Again::more));
    }
}
