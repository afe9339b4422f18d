package io.argosy.test.internal;

import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/** A logger that writes one line per event at INFO level or above, with the system time. Thread-safe. */
final class LineLogger extends LegacyAbstractLogger {

    private final String className;
    private final PrintStream out;

    LineLogger(String name, PrintStream out) {
        this.name = name;
        this.className = name.substring(name.lastIndexOf('.') + 1);
        this.out = out;
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level,
            @Nullable Marker marker,
            String pattern,
            Object @Nullable [] values,
            @Nullable Throwable reason) {
        StringWriter text = new StringWriter();
        PrintWriter lines = new PrintWriter(text);
        lines.println(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + level + " ["
                + Thread.currentThread().getName() + "] " + className + " "
                + MessageFormatter.basicArrayFormat(pattern, values));
        if (reason != null) {
            reason.printStackTrace(lines);
        }
        // Print with one call, because other threads write to the same stream.
        out.print(text);
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return LineLogger.class.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return false;
    }

    @Override
    public boolean isInfoEnabled() {
        return true;
    }

    @Override
    public boolean isWarnEnabled() {
        return true;
    }

    @Override
    public boolean isErrorEnabled() {
        return true;
    }
}
