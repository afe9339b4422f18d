package io.argosy.server.logging;

import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/**
 * Passes the records of {@code java.util.logging}, which gRPC and the JDK use, to the server's log. They would otherwise
 * be written to standard error in a format of their own.
 */
public final class JavaLoggingBridge extends Handler {

    private final Formatter messageFormatter = new SimpleFormatter();

    private JavaLoggingBridge() {}

    /** Replaces the handlers of the root logger. The levels and filters of all loggers stay as they are. */
    public static void install() {
        Logger root = Logger.getLogger("");
        for (Handler handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        root.addHandler(new JavaLoggingBridge());
    }

    @Override
    public void publish(LogRecord record) {
        LoggerFactory.getLogger(String.valueOf(record.getLoggerName()))
                .atLevel(toSlf4jLevel(record.getLevel().intValue()))
                .setCause(record.getThrown())
                .log(messageFormatter.formatMessage(record));
    }

    private static org.slf4j.event.Level toSlf4jLevel(int value) {
        if (value >= Level.SEVERE.intValue()) {
            return org.slf4j.event.Level.ERROR;
        }
        if (value >= Level.WARNING.intValue()) {
            return org.slf4j.event.Level.WARN;
        }
        return value >= Level.INFO.intValue() ? org.slf4j.event.Level.INFO : org.slf4j.event.Level.DEBUG;
    }

    @Override
    public void flush() {
        // This handler buffers no log records, so there is nothing to flush.
    }

    @Override
    public void close() {
        // This handler holds no resources, so there is nothing to close.
    }
}
