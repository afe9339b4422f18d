package io.argosy.broker.simulation.judge;

/** A promise was broken. */
public final class RuleViolation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Rule rule;
    private final String message;

    /** @param message id of the message that it befell */
    RuleViolation(Rule rule, String message, String what) {
        super(what, null, false, false);
        this.rule = rule;
        this.message = message;
    }

    public Rule rule() {
        return rule;
    }

    /** Id of the message that it befell. */
    public String messageId() {
        return message;
    }
}
