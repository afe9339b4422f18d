package io.argosy.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.ControlCharEscaper;
import java.io.BufferedWriter;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A writer for standard output or standard error that always uses UTF-8. Knows whether the stream is a terminal, pipe
 * or file, and keeps the reason of the first write failure, which {@link #checkError} signals.
 */
public final class StandardOutput extends PrintWriter {

    public enum Destination {
        TERMINAL,
        /** A pipe, whose reader may exit at any time. */
        PIPE,
        /** A file, or another destination where a failed write is an error. */
        FILE
    }

    private final ErrorRecordingStream target;
    private final Destination destination;

    public StandardOutput(OutputStream out, Destination kind) {
        this(new ErrorRecordingStream(out), kind);
    }

    private StandardOutput(ErrorRecordingStream target, Destination destination) {
        super(new BufferedWriter(new OutputStreamWriter(target, UTF_8)), true);
        this.target = target;
        this.destination = destination;
    }

    public static StandardOutput out() {
        return new StandardOutput(new FileOutputStream(FileDescriptor.out), destinationOf(1));
    }

    public static StandardOutput err() {
        return new StandardOutput(new FileOutputStream(FileDescriptor.err), destinationOf(2));
    }

    /**
     * Returns whether a file descriptor is connected to a terminal, a pipe or a file. Terminals are reported by the
     * launcher script in a system property, because the JVM cannot test an individual descriptor.
     */
    private static Destination destinationOf(int descriptor) {
        if (System.getProperty("argosy.terminals", "").indexOf('0' + descriptor) >= 0) {
            return Destination.TERMINAL;
        }
        try {
            Path link = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor));
            return link.toString().startsWith("pipe:") ? Destination.PIPE : Destination.FILE;
        } catch (IOException | UnsupportedOperationException e) {
            return Destination.FILE; // Not every system has /proc.
        }
    }

    public Destination destination() {
        return destination;
    }

    /** Returns the operating system's reason for the first write failure, or an empty string. */
    public String failure() {
        return target.failure;
    }

    /** Records the first write failure, which a PrintWriter would hide. */
    private static final class ErrorRecordingStream extends FilterOutputStream {
        private volatile String failure = "";

        ErrorRecordingStream(OutputStream out) {
            super(out);
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int count) throws IOException {
            try {
                out.write(bytes, from, count);
            } catch (IOException e) {
                if (failure.isEmpty()) {
                    failure = FileErrorText.describe(e);
                }
                throw e;
            }
        }
    }

    /** Escapes control characters if the writer is a terminal. */
    public static PrintWriter escapingWriterIfTerminal(PrintWriter out) {
        return out instanceof StandardOutput standard && standard.destination() == Destination.TERMINAL
                ? ControlCharEscaper.escapingWriter(out)
                : out;
    }
}
