package io.argosy.chaos.run;

/** Thrown when an injected fault had no effect. Such a fault tests nothing, so the run fails. */
final class NoEffect extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NoEffect(String why) {
        super(why);
    }
}
