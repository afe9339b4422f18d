package io.argosy.broker.restore;

/** A restored broker group cannot be promoted now. The message says why, and what to do next. */
public final class PromotionRejectedException extends Exception {

    private static final long serialVersionUID = 1L;

    PromotionRejectedException(String message) {
        super(message);
    }
}
