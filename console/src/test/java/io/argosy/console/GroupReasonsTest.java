package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.console.GroupFacts.Left;
import java.time.Instant;
import java.util.List;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;

class GroupReasonsTest {

    private static final OptionalDouble NONE = OptionalDouble.of(0);

    private final ObjectNode described = Asking.JSON.createObjectNode();

    @Test
    void aGroupThatKeepsUpIsHeldUpByNothing() {
        assertThat(codes(facts(20, 2, 3, OptionalDouble.of(100), OptionalDouble.of(100))))
                .containsExactly("KEEPS");
    }

    @Test
    void failuresAreCountedByWhatConsumersSaid() {
        described
                .putArray("failures")
                .addObject()
                .put("topic", "parcels")
                .put("failure", "NoWeight: order-#")
                .put("messages", 58);

        assertThat(GroupReasons.of(facts(20, 2, 3, NONE, NONE)))
                .extracting(Reason::what)
                .contains("58 messages of parcels failed with NoWeight: order-#");
    }

    @Test
    void aPauseSaysWhenItEndsAndWhy() {
        described.put("pausedUntil", "2030-01-01T00:00:00Z").put("pauseReason", "bad release");

        Reason reason = GroupReasons.of(new GroupFacts("g", true, 50, 90, 0, 3, NONE, NONE, 60, List.of(), described))
                .get(0);

        assertThat(reason.code()).isEqualTo("PAUSED");
        assertThat(reason.what()).contains("2030-01-01T00:00:00Z", "bad release");
        assertThat(reason.next()).contains("argosy group resume g");
    }

    @Test
    void commandsActOnTheGroupWhateverItsName() {
        for (boolean paused : new boolean[] {true, false}) {
            for (String name : List.of("orders|eu", "-reads")) {
                GroupFacts facts = new GroupFacts(name, paused, 50, 90, 0, 0, NONE, NONE, 60, List.of(), described);

                assertThat(GroupReasons.of(facts).get(0).next())
                        .contains(name.equals("-reads") ? " -- -reads" : " \"orders|eu\"");
            }
        }
    }

    @Test
    void messagesWithoutAConsumerNameTheLastOneThatLeft() {
        GroupFacts facts = new GroupFacts(
                "g",
                false,
                5000,
                90,
                0,
                0,
                NONE,
                NONE,
                60,
                List.of(new Left("worker-7", Instant.EPOCH, false)),
                described);

        assertThat(GroupReasons.of(facts))
                .singleElement()
                .satisfies(reason -> assertThat(reason.what()).contains("5,000", "worker-7", "1970-01-01T00:00:00Z"));
    }

    @Test
    void fewerConsumersThanBeforeAreTheReasonIfSomeLeft() {
        GroupFacts facts = new GroupFacts(
                "g",
                false,
                5000,
                90,
                8,
                2,
                OptionalDouble.of(675),
                OptionalDouble.of(1658),
                60,
                List.of(
                        new Left("a", Instant.EPOCH, true),
                        new Left("b", Instant.EPOCH, true),
                        new Left("replaced", Instant.EPOCH, false)),
                described);

        assertThat(GroupReasons.of(facts).get(0).code()).isEqualTo("FEWER");
        assertThat(GroupReasons.of(facts).get(0).what())
                .contains("2 consumers fell silent", "take 675 messages a second", "1,658 arrive");
        assertThat(codes(facts(5000, 90, 2, OptionalDouble.of(675), OptionalDouble.of(1658))))
                .containsExactly("GROWS");
    }

    @Test
    void aGroupThatAcknowledgesNothingStands() {
        assertThat(codes(facts(5000, 90, 2, NONE, OptionalDouble.of(3)))).containsExactly("STANDS");
    }

    @Test
    void whoReadsFasterThanMessagesArriveHasNoReasonLeft() {
        assertThat(codes(facts(5000, 90, 2, OptionalDouble.of(30), OptionalDouble.of(3))))
                .containsExactly("SHRINKS");
        assertThat(codes(facts(5000, 90, 2, OptionalDouble.empty(), OptionalDouble.empty())))
                .containsExactly("LATE");
    }

    @Test
    void whatIsNotMeasuredYetIsNotCalledNothing() {
        GroupFacts facts = new GroupFacts(
                "g", false, 5000, 90, 8, 2, OptionalDouble.empty(), OptionalDouble.empty(), 0, List.of(), described);

        assertThat(GroupReasons.of(facts))
                .singleElement()
                .satisfies(reason -> assertThat(reason.what()).contains("not known yet"));
    }

    @Test
    void aMessageInWorkIsNoDelay() {
        GroupFacts facts = new GroupFacts("g", false, 1, 900, 1, 1, NONE, NONE, 60, List.of(), described);

        assertThat(codes(facts)).containsExactly("KEEPS");
    }

    @Test
    void equalRatesAreNotAFall() {
        assertThat(codes(facts(5000, 90, 2, OptionalDouble.of(100), OptionalDouble.of(101))))
                .containsExactly("STAYS");
    }

    @Test
    void aShortLookDoesNotTellSlowWorkFromNone() {
        GroupFacts facts = new GroupFacts("g", false, 500, 90, 8, 2, NONE, NONE, 3, List.of(), described);

        assertThat(codes(facts)).containsExactly("LATE");
    }

    @Test
    void failingMessagesAndFiltersAreNamed() {
        described
                .putArray("failing")
                .addObject()
                .put("topic", "orders")
                .put("queueId", 3)
                .put("offset", 77)
                .put("attempts", 6);
        described
                .putArray("refusedFilters")
                .addObject()
                .put("client", "c1")
                .put("topic", "orders")
                .put("expression", "price >")
                .put("reason", "it ends too early");
        described
                .putArray("absentFilters")
                .addObject()
                .put("topic", "orders")
                .put("expression", "eu")
                .put("messages", 12);

        assertThat(codes(facts(20, 2, 3, NONE, NONE))).containsExactly("REFUSED_FILTER", "FAILING", "ABSENT_FILTER");
    }

    private GroupFacts facts(long lag, double lagSeconds, int clients, OptionalDouble taking, OptionalDouble arriving) {
        return new GroupFacts("g", false, lag, lagSeconds, 0, clients, taking, arriving, 60, List.of(), described);
    }

    private static List<String> codes(GroupFacts facts) {
        return GroupReasons.of(facts).stream().map(Reason::code).toList();
    }
}
