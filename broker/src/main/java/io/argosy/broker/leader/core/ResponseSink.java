package io.argosy.broker.leader.core;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import io.argosy.wire.protocol.Statuses;
import java.util.List;

/**
 * Where the answer of a {@link LeaderCall} goes; thread-safe, ends with exactly one of complete, refuse, notLeader and
 * outcomeUnknown.
 */
public interface ResponseSink {

    /** One response message, encoded. Unary methods call it once. */
    void next(ByteString response);

    void complete();

    /** The responses of the method that say nothing but this status. */
    List<ByteString> refusal(Status status);

    /** Answers the whole call with that, and ends it. Only before the first {@link #next}. */
    default void refuse(Code code, String text) {
        refusal(Statuses.of(code, text)).forEach(this::next);
        complete();
    }

    default void refuse(Refusal refusal) {
        refuse(refusal.code(), refusal.text());
    }

    /**
     * This replica does not lead and nothing was done: the router tries the new leader, or holds the call while there
     * is none. Only before the first {@link #next}.
     */
    void notLeader();

    /**
     * Leadership was lost on the way: the call may take effect or not. The router repeats it, unchanged, at the next
     * leader, because every leader call recognises its own repetition. Only before the first {@link #next}.
     */
    default void outcomeUnknown() {
        notLeader();
    }

    /** The client is gone: it would not get an answer. */
    boolean cancelled();

    /** Runs once when the client goes away before the answer; at once if it has gone. */
    void onCancel(Runnable action);
}
