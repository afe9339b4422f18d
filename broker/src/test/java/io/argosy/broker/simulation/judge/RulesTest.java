package io.argosy.broker.simulation.judge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each rule stands in the documents, and a history that breaks it is found to do so. */
class RulesTest {

    private static final Map<Rule, Consumer<Judge>> BAD = new EnumMap<>(Map.ofEntries(
            Map.entry(Rule.BACKUP_PREFIX, judge -> judge.backup().isInJournal(1, false)),
            Map.entry(Rule.BACKUP_RETAINED, judge -> judge.backup().gapIsReported(1, 2, 1_000)),
            Map.entry(Rule.BACKUP_NO_WAIT, judge -> judge.backup().rejectsSends(20_000)),
            Map.entry(Rule.BACKUP_GAP, judge -> judge.backup().areDeleted(1, 1)),
            Map.entry(Rule.BACKUP_RESUMES, judge -> judge.backup().shouldBeRestorable(1, false)),
            Map.entry(Rule.BACKUP_WINDOW, judge -> judge.backup().wasRestorable(1, false)),
            Map.entry(Rule.BACKUP_HAND_OVER, judge -> {
                judge.backup().acknowledged(2);
                judge.backup().handedOverAt(1);
            }),
            Map.entry(Rule.BACKUP_FENCED, judge -> judge.backup().shouldBeFenced(false)),
            Map.entry(Rule.PLACE, judge -> {
                send(judge, "m1", "");
                judge.stored("m1", 0);
            }),
            Map.entry(Rule.FULL_SPEED, judge -> {
                judge.waitsIfAllFail("g");
                consumer(judge, "C1");
                stored(judge, "m1", "", 0);
                stored(judge, "m2", "", 1);
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
                judge.acknowledges("C1", "m1", "h1");
                judge.acknowledged("C1", "m1", "h1", true);
                judge.at(11_000).polled("C1", "t", 1_000, 11_000);
            }),
            Map.entry(Rule.ATOMIC, judge -> {
                stored(judge, "m1", "", 0);
                judge.outputIsStored("g", "m1");
                judge.outputIsStored("g", "m1");
            }),
            Map.entry(Rule.LOST_RESPONSE, judge -> {
                consumer(judge, "C1");
                stored(judge, "m1", "", 0);
                judge.responds("C1", Map.of("m1", "h1"), 30_000);
                judge.at(41_000).polled("C1", "t", 31_000, 41_000);
            }),
            Map.entry(Rule.LATE_ACK, judge -> {
                consumer(judge, "C1");
                judge.mayAcknowledgeLate("C1");
                stored(judge, "m1", "", 0);
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 31_000);
                judge.at(60_000).acknowledges("C1", "m1", "h1");
                judge.acknowledged("C1", "m1", "h1", false);
            }),
            Map.entry(Rule.COUNTED, judge -> {
                var nothing = List.of(new DeletionChecker.Counts(0, Map.of("g", Map.of(0, 0L))));
                consumer(judge, "C1");
                stored(judge, "m1", "", 0);
                judge.at(2_000).counted("t", nothing);
                judge.trimmed("t", 0, 1, Long.MAX_VALUE);
                judge.counted("t", nothing);
            }),
            Map.entry(Rule.UNDELETED, judge -> {
                stored(judge, "m1", "", 0);
                judge.deletes("t");
                judge.undeleted("t", Map.of(0, 0L));
            }),
            Map.entry(Rule.SHORTENED, judge -> {
                stored(judge, "m1", "", 0);
                judge.shortens("t");
                judge.trimmed("t", 0, 1, 0);
            }),
            Map.entry(Rule.REFUSED, judge -> {
                send(judge, "m1", "");
                judge.stands("m1", "t", 0, 0);
                judge.refused("m1");
            }),
            Map.entry(Rule.ONCE, judge -> {
                stored(judge, "m1", "", 0);
                judge.stands("m1", "t", 0, 1);
            }),
            Map.entry(Rule.SENT_IN_ORDER, judge -> {
                stored(judge, "m1", "", 5);
                send(judge, "m2", "");
                judge.stands("m2", "t", 0, 4);
            }),
            Map.entry(Rule.NOT_EARLY, judge -> {
                judge.sends(new Sent("m1", "P", "t", "", "", 9_000, false));
                judge.at(3_000).stands("m1", "t", 0, 0);
            }),
            Map.entry(Rule.DELIVERED_LATER, judge -> {
                judge.sends(new Sent("m1", "P", "t", "", "", 9_000, false));
                judge.asksForRecall("m1");
                judge.recalled("m1", true);
                judge.at(9_000).stands("m1", "t", 0, 0);
            }),
            Map.entry(Rule.COMMITTED, judge -> {
                judge.sends(new Sent("m1", "P", "t", "", "", 0, true));
                judge.stands("m1", "t", 0, 0);
            }),
            Map.entry(Rule.ENDED, judge -> {
                judge.sends(new Sent("m1", "P", "t", "", "", 0, true));
                judge.asksToEnd("m1", false);
                judge.ended("m1", false, false);
            }),
            Map.entry(Rule.ASKED, judge -> {
                judge.sends(new Sent("m1", "P", "t", "", "", 0, true));
                judge.stored("m1", 0);
                judge.unfinished().ifPresent(broken -> {
                    throw broken;
                });
            }),
            Map.entry(Rule.ALL_FAIL, judge -> {
                judge.waitsIfAllFail("g");
                consumer(judge, "C1");
                for (int i = 0; i < 5; i++) {
                    stored(judge, "m" + i, "", i);
                    judge.isAttempt("C1", "m" + i, 1);
                    judge.isAttempt("C1", "m" + i, 2);
                }
                judge.at(40_000).isAttempt("C1", "m1", 2);
                judge.becomesLetter("g", "m1", false);
            }),
            Map.entry(Rule.AGAIN, judge -> {
                stored(judge, "m1", "", 0);
                consumer(judge, "C1");
                consumer(judge, "C2");
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
                judge.at(20_000).hears("C2", 20_000, Map.of("m1", "h2"), 60_000);
            }),
            Map.entry(Rule.DONE, judge -> {
                consumer(judge, "C1");
                stored(judge, "m1", "", 0);
                judge.at(90_000).unfinished().ifPresent(broken -> {
                    throw broken;
                });
            }),
            Map.entry(Rule.ACKNOWLEDGED, judge -> {
                stored(judge, "m1", "", 0);
                consumer(judge, "C1");
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
                judge.acknowledges("C1", "m1", "h1");
                judge.acknowledged("C1", "m1", "h1", false);
            }),
            Map.entry(Rule.GROUP_WAITS, judge -> {
                judge.topic("t", true);
                stored(judge, "m1", "k", 0);
                stored(judge, "m2", "k", 1);
                consumer(judge, "C1");
                judge.hears("C1", 1_000, Map.of("m2", "h1"), 60_000);
                judge.at(3_000).unfinished();
            }),
            Map.entry(Rule.OTHERS_GO_ON, judge -> {
                judge.topic("t", true);
                consumer(judge, "C1");
                stored(judge, "m1", "k", 0);
                stored(judge, "m2", "l", 1);
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 600_000);
                judge.at(90_000).unfinished().ifPresent(broken -> {
                    throw broken;
                });
            }),
            Map.entry(Rule.LETTER, judge -> {
                stored(judge, "m1", "", 0);
                consumer(judge, "C1");
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
                judge.refuses("C1", "m1", "h1");
                judge.becomesLetter("g", "m1", false);
            }),
            Map.entry(Rule.LETTER_ONCE, judge -> {
                stored(judge, "m1", "", 0);
                consumer(judge, "C1");
                judge.fails("C1", "m1");
                judge.fails("C1", "m1");
                judge.becomesLetter("g", "m1", false);
                judge.at(2_000);
                judge.hears("C1", 2_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.WANTED, judge -> {
                stored(judge, "m1", "", 0);
                judge.begins("C1", "g", Map.of("t", Set.of("a")), "");
                judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.BEGINS, judge -> {
                judge.group("g", 2, true);
                stored(judge, "m1", "", 0);
                judge.at(5_000);
                consumer(judge, "C1");
                judge.hears("C1", 5_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.SOUGHT, judge -> {
                stored(judge, "m1", "", 0);
                consumer(judge, "C1");
                judge.seeks("g", "t");
                judge.sought("g", "t", Map.of(0, 1L));
                judge.at(9_000);
                judge.hears("C1", 9_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.PAUSED, judge -> {
                stored(judge, "m1", "", 0);
                consumer(judge, "C1");
                judge.pauses("g", true);
                judge.at(9_000).hears("C1", 9_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.KEPT, judge -> {
                stored(judge, "m1", "", 0);
                judge.trimmed("t", 0, 1, 0);
            }),
            Map.entry(Rule.PROTECTED, judge -> {
                besideAFlood(judge, 500);
                judge.trimmed("t", 0, 1, Long.MAX_VALUE);
            }),
            Map.entry(Rule.SAVED, judge -> {
                besideAFlood(judge, 500);
                judge.reserves().serves("2", "t", 0, List.of());
            }),
            Map.entry(Rule.NOT_BLOCKED, judge -> {
                besideAFlood(judge, 500);
                judge.at(60_000).isBusy("flood", "the log is full");
            }),
            Map.entry(Rule.PULLED, judge -> {
                stored(judge, "m1", "", 0);
                stored(judge, "m2", "", 1);
                judge.pulls("L1", "t", 0, 0, List.of("m2"), 2);
            })));

    private static void send(Judge judge, String id, String messageGroup) {
        judge.sends(new Sent(id, "P", "t", messageGroup, "", 0, false));
    }

    private static void stored(Judge judge, String id, String messageGroup, long offset) {
        send(judge, id, messageGroup);
        judge.stands(id, "t", 0, offset);
        judge.stored(id, offset);
    }

    /** Stores one message beside a flood. The pool has 1,000 bytes, so the topic's share is at least 500. */
    private static void besideAFlood(Judge judge, long entryBytes) {
        judge.reserves().hasPool(10_000, Long.MAX_VALUE);
        judge.reserves().isFlood("flood");
        stored(judge, "m1", "", 0);
        judge.reserves().stored("m1", "t", 0, 0, entryBytes, 1_000);
    }

    private static void consumer(Judge judge, String name) {
        judge.begins(name, "g", Map.of("t", Set.of()), "");
        judge.asks(name, "t");
        judge.answered(name, "t");
    }

    private static Judge judge() {
        Judge judge = new Judge().at(1_000);
        judge.topic("t", false);
        judge.group("g", 2, false);
        return judge;
    }

    @ParameterizedTest
    @EnumSource
    void refersToAnExistingSectionOfTheDocumentation(Rule rule) throws IOException {
        String[] pageAndAnchor = rule.section().split("#", -1);

        List<String> anchors = Files.readAllLines(Path.of("../docs").resolve(pageAndAnchor[0])).stream()
                .filter(line -> line.matches("#+ .*"))
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("^#+ |[^\\w -]", "")
                        .replace(' ', '-'))
                .toList();

        assertThat(anchors).contains(pageAndAnchor[1]);
    }

    @ParameterizedTest
    @EnumSource
    void isBrokenByABadHistory(Rule rule) {
        Consumer<Judge> history = Optional.ofNullable(BAD.get(rule)).orElseThrow();

        Broken broken = catchThrowableOfType(Broken.class, () -> history.accept(judge()));

        assertThat(broken).isNotNull();
        assertThat(broken.rule()).isEqualTo(rule);
    }

    /** The other half of J15. */
    @Test
    void noMessageIsHandedOutMoreOftenThanItsGroupSays() {
        Judge judge = judge();
        stored(judge, "m1", "", 0);
        consumer(judge, "C1");
        judge.isAttempt("C1", "m1", 2);

        Broken broken = catchThrowableOfType(Broken.class, () -> judge.isAttempt("C1", "m1", 3));

        assertThat(broken.rule()).isEqualTo(Rule.LETTER);
    }

    @Test
    void whatWasJustBeingDeletedMayBeOvertaken() {
        assertThatCode(() -> {
                    Judge judge = judge();
                    judge.topic("t", true);
                    stored(judge, "m1", "k", 0);
                    stored(judge, "m2", "k", 1);
                    consumer(judge, "C1");
                    judge.hears("C1", 1_000, Map.of("m2", "h1"), 60_000);
                    judge.at(1_100).trimmed("t", 0, 1, Long.MAX_VALUE);
                    judge.at(3_000).unfinished();
                })
                .doesNotThrowAnyException();
    }

    @Test
    void aTopicThatMayExceedItsShareMayLoseUnreadMessages() {
        Judge judge = judge();
        besideAFlood(judge, 501);

        assertThatCode(() -> judge.trimmed("t", 0, 1, Long.MAX_VALUE)).doesNotThrowAnyException();
    }

    @Test
    void aMessageIsProtectedUntilTheSlowestConsumerGroupMayHaveReadIt() {
        for (boolean hasSlowGroup : List.of(false, true)) {
            Judge judge = judge();
            besideAFlood(judge, 500);
            consumer(judge, "C1");
            judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
            judge.acknowledges("C1", "m1", "h1");
            if (hasSlowGroup) {
                judge.group("slow", 2, false);
                judge.begins("C2", "slow", Map.of("t", Set.of()), "");
                judge.answered("C2", "t");
            }

            Broken broken =
                    catchThrowableOfType(Broken.class, () -> judge.at(60_000).trimmed("t", 0, 1, Long.MAX_VALUE));

            assertThat(broken != null).isEqualTo(hasSlowGroup);
        }
    }

    @Test
    void aGoodHistoryBreaksNone() {
        assertThatCode(() -> {
                    Judge judge = judge();
                    judge.topic("t", true);
                    consumer(judge, "C1");
                    stored(judge, "m1", "k", 0);
                    stored(judge, "m2", "k", 1);
                    judge.hears("C1", 1_000, Map.of("m1", "h1"), 60_000);
                    judge.refuses("C1", "m1", "h1");
                    judge.at(3_000).hears("C1", 3_000, Map.of("m1", "h2"), 60_000);
                    judge.acknowledges("C1", "m1", "h2");
                    judge.hears("C1", 1_000, Map.of("m2", "h3"), 60_000);
                    judge.acknowledges("C1", "m2", "h3");
                    judge.acknowledged("C1", "m1", "h2", true);
                    judge.acknowledged("C1", "m2", "h3", true);
                    assertThat(judge.unfinished()).isEmpty();
                })
                .doesNotThrowAnyException();
    }
}
