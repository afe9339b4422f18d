package io.argosy.raft;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A range of an open file, for {@code sendfile}. Its bytes never change, not even after the last {@link #release}, because a
 * socket can still refer to their pages then. The caller that opens it has the first reference. Thread-safe.
 */
public final class OpenFileRange {

    private static final Logger log = LoggerFactory.getLogger(OpenFileRange.class);

    private final FileChannel channel;
    private final long position;
    private final int sizeBytes;
    private final Closeable file;
    private final AtomicInteger referenceCount = new AtomicInteger(1);

    /** @param file keeps the channel open, and is closed by the last release */
    public OpenFileRange(FileChannel channel, long position, int sizeBytes, Closeable file) {
        this.channel = channel;
        this.position = position;
        this.sizeBytes = sizeBytes;
        this.file = file;
    }

    /** Returns a channel that other ranges share. Do not close it, or use it on a thread that can be interrupted. */
    public FileChannel channel() {
        return channel;
    }

    public long position() {
        return position;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    /** Takes a further reference. The caller must already have one. */
    public void retain() {
        referenceCount.incrementAndGet();
    }

    public void release() {
        if (referenceCount.decrementAndGet() == 0) {
            try {
                file.close();
            } catch (IOException e) {
                log.warn("cannot close a file after sending from it", e);
            }
        }
    }
}
