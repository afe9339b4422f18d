package io.argosy.broker.leader.core;

import io.argosy.proto.v2.Code;

/**
 * Why a call, or one message of it, is refused. Returned where messages are judged one by one; thrown where a check
 * lies deep in a call, and the whole call is refused.
 */
public final class Refusal extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Code code;
    private final String text;

    /** @param text for the client: what is wrong, and the next step */
    public Refusal(Code code, String text) {
        super(text, null, false, false);
        this.code = code;
        this.text = text;
    }

    /** Nothing was done; the same call may succeed in a moment. */
    public static Refusal later(String reason) {
        return new Refusal(Code.TOO_MANY_REQUESTS, reason);
    }

    public Code code() {
        return code;
    }

    public String text() {
        return text;
    }
}
