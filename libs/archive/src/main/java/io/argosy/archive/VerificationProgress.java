package io.argosy.archive;

import java.util.UUID;

/** Receives the progress of a verification. It may throw an unchecked exception to cancel the verification. */
@FunctionalInterface
public interface VerificationProgress {

    VerificationProgress NONE = (timeline, done, total) -> {};

    /** Reports how many of a timeline's journal records and checkpoints have been checked. */
    void onProgress(UUID timeline, long done, long total);
}
