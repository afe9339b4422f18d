package io.argosy.broker.simulation.checker;

/** A history violates a {@link Rule}. */
public final class RuleViolation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Rule rule;
    private final String messageId;

    RuleViolation(Rule rule, String messageId, String description) {
        super(description, null, false, false);
        this.rule = rule;
        this.messageId = messageId;
    }

    public Rule rule() {
        return rule;
    }

    public String messageId() {
        return messageId;
    }
}
