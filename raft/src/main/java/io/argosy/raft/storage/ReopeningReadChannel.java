package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Set;

/**
 * A read-only file channel that several threads can share. Java closes a channel when a thread is interrupted while
 * reading from it. This class then reopens the channel for the other threads, unless the file was deleted.
 */
final class ReopeningReadChannel implements Closeable {

    private final Path file;
    private final Set<OpenOption> options;
    private FileChannel channel;
    private boolean closed;

    ReopeningReadChannel(Path file, OpenOption... options) throws IOException {
        this.file = file;
        this.options = Set.of(options);
        this.channel = FileChannel.open(file, this.options);
    }

    /** Reads at the position, and returns the number of bytes read or -1 at the end of the file. */
    int read(ByteBuffer target, long position) throws IOException {
        return (int) call(current -> current.read(target, position));
    }

    long sizeBytes() throws IOException {
        return call(FileChannel::size);
    }

    private interface Operation {
        long applyTo(FileChannel channel) throws IOException;
    }

    private long call(Operation operation) throws IOException {
        while (true) {
            FileChannel current = currentChannel();
            try {
                return operation.applyTo(current);
            } catch (ClosedByInterruptException e) {
                throw e;
            } catch (ClosedChannelException e) {
                // Another reader's interrupt closed the shared channel. Retry with a new one, unless the file was
                // closed.
            }
        }
    }

    /** Returns the channel, reopening it if necessary. Synchronized so that it is reopened only once. */
    private synchronized FileChannel currentChannel() throws IOException {
        if (closed) {
            throw new ClosedChannelException();
        }
        if (!channel.isOpen()) {
            channel = FileChannel.open(file, options);
        }
        return channel;
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        channel.close();
    }
}
