package io.argosy.chaos.history;

/** The outcome of a send. If several outcomes are reported for a message, the one declared last takes precedence. */
enum RecordedSendOutcome {
    OPEN,
    UNKNOWN,
    STORED,
    UNSURE,
    NEVER
}
