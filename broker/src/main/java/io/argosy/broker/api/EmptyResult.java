package io.argosy.broker.api;

/** The result of a request that succeeds without returning a value. */
public enum EmptyResult {
    DONE
}
