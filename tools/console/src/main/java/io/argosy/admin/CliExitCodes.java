package io.argosy.admin;

/** The exit codes of the {@code argosy} command. */
public final class CliExitCodes {

    public static final int OK = 0;
    public static final int FAILED = 1;
    public static final int USAGE = 2;
    public static final int NOT_REACHABLE = 3;
    public static final int REJECTED = 4;
    public static final int PARTIAL = 5;

    private CliExitCodes() {}
}
