package io.argosy.broker.state.records;

/** The reason why a record batch cannot be stored. It has no stack trace, so it is cheap to create. */
public final class InvalidBatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kinds of problem that producers distinguish. */
    public enum Problem {
        /** The bytes may have been damaged in transit, so a retry can succeed. */
        CORRUPT,
        /** The producer built a batch that is malformed or not supported. */
        INVALID,
        TOO_LARGE,
        TIMESTAMP,
        MISSING_KEY
    }

    private final Problem problem;
    private final String text;

    InvalidBatchException(Problem problem, String text) {
        super(text, null, false, false);
        this.problem = problem;
        this.text = text;
    }

    /** Throws an exception of the kind {@link Problem#INVALID} unless the condition holds. */
    static void require(boolean condition, String text) {
        if (!condition) {
            throw new InvalidBatchException(Problem.INVALID, text);
        }
    }

    public Problem problem() {
        return problem;
    }

    public String text() {
        return text;
    }
}
