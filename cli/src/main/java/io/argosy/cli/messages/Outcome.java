package io.argosy.cli.messages;

import io.argosy.cli.output.Fields;
import io.argosy.proto.v1.ExplainMessageResponse;
import io.argosy.proto.v1.LifeEvent;
import io.argosy.proto.v1.MessageFate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What became of a message for one consumer group in one topic. A letter that was sent back has another place in its topic each time, and
 * each place has a fate.
 *
 * @param fate of the newest place where the group still has to do with it; if there is none, of the newest
 * @param deadLetters how often the group gave it up
 * @param failure what its consumer said of the last attempt, if that failed
 */
record Outcome(MessageFate fate, long deadLetters, String failure) {

    private static final String DEAD_LETTER = "DEAD_LETTER";
    private static final String COMES_AGAIN = "COMES_AGAIN";
    private static final Set<String> OPEN = Set.of("UNREAD", "IN_WORK", COMES_AGAIN);

    static final Fields<Outcome> FIELDS = new Fields<Outcome>()
            .json(Outcome::fate, LifeWords.FATES)
            .json("deadLetters", outcome -> Optional.of(outcome.deadLetters).filter(count -> count > 0))
            .said("failure", Outcome::failure)
            .json("text", Outcome::sentence);

    /** In the order of the fates, which is by group, topic and offset. */
    static List<Outcome> of(ExplainMessageResponse life) {
        Map<List<String>, List<MessageFate>> byReader = new LinkedHashMap<>();
        for (MessageFate fate : life.getFatesList()) {
            byReader.computeIfAbsent(List.of(fate.getGroup(), fate.getPlace().getTopic()), first -> new ArrayList<>())
                    .add(fate);
        }
        return byReader.values().stream()
                .map(fates -> of(fates, life.getEventsList()))
                .toList();
    }

    private static Outcome of(List<MessageFate> fates, List<LifeEvent> events) {
        MessageFate fate = fates.stream()
                .filter(each -> OPEN.contains(each.getState()))
                .reduce((older, newer) -> newer)
                .orElse(fates.get(fates.size() - 1));
        String failure = events.stream()
                .filter(event -> event.getGroup().equals(fate.getGroup())
                        && event.getPlace().equals(fate.getPlace()))
                .reduce((older, newer) -> newer)
                .map(LifeEvent::getFailure)
                .orElse("");
        long deadLetters = fates.stream()
                .filter(each -> each.getState().equals(DEAD_LETTER))
                .count();
        return new Outcome(fate, deadLetters, failure);
    }

    String topic() {
        return fate.getPlace().getTopic();
    }

    /** Such as {@code gave it up 3 times: it is a dead letter}. */
    String sentence() {
        if (fate.getState().equals(DEAD_LETTER)) {
            return deadLetters == 1
                    ? LifeWords.sentence(fate) + LifeWords.because(failure)
                    : "gave it up " + LifeWords.times(deadLetters) + ": it is a dead letter"
                            + LifeWords.because(failure);
        }
        return LifeWords.sentence(fate)
                + LifeWords.because(failure)
                + (deadLetters == 0 ? "" : "; it was a dead letter " + LifeWords.times(deadLetters));
    }

    /** For a cell of a table, such as {@code billing: dead letter}. */
    String brief() {
        String state = switch (fate.getState()) {
            case "UNREAD" -> "not read yet";
            case "IN_WORK" -> "in work";
            case COMES_AGAIN ->
                fate.getAttempts() == 0 ? "comes again" : "failed " + LifeWords.times(fate.getAttempts());
            case "DONE" -> "done";
            case "UNWANTED" -> "not wanted";
            case "PASSED_OVER" -> "passed over";
            case DEAD_LETTER -> "dead letter" + (deadLetters == 1 ? "" : " " + LifeWords.times(deadLetters));
            default -> fate.getState();
        };
        return fate.getGroup() + ": " + state;
    }
}
