package io.argosy.broker.leader.core;

/** Counts the downloads for which one read has waited, and limits them. The attempts of a read must not overlap. */
public final class DownloadAttempts {

    private static final int FAILED_DOWNLOADS_MAX = 5;

    /** A read of many queues needs many files. The limit ends a read whose files keep evicting each other. */
    private static final int DOWNLOADS_MAX = 1024;

    private int downloadCount;
    private int failedCount;

    public void add(boolean succeeded) {
        downloadCount++;
        if (!succeeded) {
            failedCount++;
        }
    }

    /** Returns whether the read must fail instead of waiting for another download. */
    public boolean isExhausted() {
        return failedCount >= FAILED_DOWNLOADS_MAX || downloadCount >= DOWNLOADS_MAX;
    }
}
