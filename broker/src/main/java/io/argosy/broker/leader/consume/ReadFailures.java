package io.argosy.broker.leader.consume;

import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.concurrent.CompletionException;

/** Describes a failed read for a consumer. */
final class ReadFailures {

    private ReadFailures() {}

    /** Adds the cause only for unreadable messages, whose text names no other topic and tells the remedy. */
    static String textOf(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return "messages cannot be read now"
                + (cause instanceof CorruptEntryException ? ": " + cause.getMessage() : "");
    }
}
