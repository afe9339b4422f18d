package io.argosy.chaos.run;

/** Thrown when an injected fault had no effect. Such a fault tests nothing, so the run fails. */
final class IneffectiveFaultException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    IneffectiveFaultException(String reason) {
        super(reason);
    }
}
