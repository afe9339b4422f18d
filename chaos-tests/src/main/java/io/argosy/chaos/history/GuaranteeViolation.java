package io.argosy.chaos.history;

/** A kind of violation of the delivery guarantees. */
public enum GuaranteeViolation {
    LOST("acknowledged, and not in the log"),
    UNDELIVERED("acknowledged, and a group never got it"),
    UNCOUNTED("deleted before a consumer group got it, and not counted as deleted unread"),
    VANISHED("delivered, and not in the log"),
    REFUSED("nothing of that kind was ever acknowledged to a client"),
    PHANTOM("it was never sent"),
    CORRUPT("its bytes are not those that were sent"),
    ABORTED("its send failed, it was recalled, or its transaction was rolled back, and it is there all the same"),
    BEFORE_COMMIT("delivered before its transaction was committed"),
    EARLY("delivered before its time"),
    TWICE("stored twice"),
    TORN("a part of what was sent together"),
    MOVED("not at the place that was named before"),
    GAP("offsets are missing"),
    DISORDER("after one that was sent later"),
    OVERTAKEN("delivered while an earlier message of its group was not done"),
    AT_ONCE("worked on while another message of its group, or another copy of it, was in work"),
    SKIPPED("a pull consumer did not get what comes next"),
    BACKWARDS("a group went on before what it had committed"),
    AFTER_ACK("delivered again after it was acknowledged"),
    PROCESSED_TWICE("acknowledged together with a result, and the result is there twice"),
    LETTER_LOST("it always failed, and is not among the dead letters"),
    LETTER_TWICE("among the dead letters twice"),
    LETTER_EARLY("among the dead letters, and no consumer has failed with it as often as its group allows"),
    BLOCKED("rejected for lack of space that another topic uses"),
    OVER_RESERVE("accepted although the reserve of its topic was full");

    private final String meaning;

    GuaranteeViolation(String meaning) {
        this.meaning = meaning;
    }

    /** Returns a human-readable description. */
    public String meaning() {
        return meaning;
    }
}
