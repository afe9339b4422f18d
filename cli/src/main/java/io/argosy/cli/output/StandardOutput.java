package io.argosy.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.FileProblem;
import io.argosy.admin.format.ControlCharacters;
import java.io.BufferedWriter;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The standard output or error stream as commands write to it: UTF-8 in every locale. It knows where it leads, and
 * keeps the reason why it could not be written; {@link #checkError} tells whether there is one.
 */
public final class StandardOutput extends PrintWriter {

    /** Where an output leads. */
    public enum Kind {
        /** A person reads it. */
        TERMINAL,
        /** Another program reads it, for as long as it wants. */
        PIPE,
        /** A file, or something else that should take everything. */
        FILE
    }

    private final Target target;
    private final Kind kind;

    public StandardOutput(OutputStream out, Kind kind) {
        this(new Target(out), kind);
    }

    private StandardOutput(Target target, Kind kind) {
        super(new BufferedWriter(new OutputStreamWriter(target, UTF_8)), true);
        this.target = target;
        this.kind = kind;
    }

    public static StandardOutput out() {
        return new StandardOutput(new FileOutputStream(FileDescriptor.out), kind(1));
    }

    public static StandardOutput err() {
        return new StandardOutput(new FileOutputStream(FileDescriptor.err), kind(2));
    }

    /** The launcher says which are terminals: the JVM only knows it of all streams together. */
    private static Kind kind(int descriptor) {
        if (System.getProperty("argosy.terminals", "").indexOf('0' + descriptor) >= 0) {
            return Kind.TERMINAL;
        }
        try {
            Path link = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor));
            return link.toString().startsWith("pipe:") ? Kind.PIPE : Kind.FILE;
        } catch (IOException | UnsupportedOperationException e) {
            return Kind.FILE; // Not every system has /proc.
        }
    }

    public Kind kind() {
        return kind;
    }

    /** Why it could not be written, in the system's words; empty if it could. */
    public String failure() {
        return target.failure;
    }

    /** Remembers the first failure, which a PrintWriter keeps to itself. */
    private static final class Target extends OutputStream {
        private final OutputStream out;
        private volatile String failure = "";

        Target(OutputStream out) {
            this.out = out;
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
                    failure = FileProblem.of(e);
                }
                throw e;
            }
        }

        @Override
        public void flush() throws IOException {
            out.flush();
        }

        @Override
        public void close() throws IOException {
            out.close();
        }
    }

    /** Escapes control characters if the writer is a terminal. */
    public static PrintWriter escapedOnTerminal(PrintWriter out) {
        return out instanceof StandardOutput standard && standard.kind() == Kind.TERMINAL
                ? ControlCharacters.escaping(out)
                : out;
    }
}
