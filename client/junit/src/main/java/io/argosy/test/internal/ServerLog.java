package io.argosy.test.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * An SLF4J provider that writes the servers' log to a file, so that test output shows only the application's log. Only
 * the relocated SLF4J in the shaded jar finds this provider.
 */
public final class ServerLog implements SLF4JServiceProvider {

    private static final String FILE_PROPERTY = "argosy.test.log";

    private final IMarkerFactory markerFactory = new BasicMarkerFactory();
    private final MDCAdapter mdcAdapter = new NOPMDCAdapter();
    private PrintStream out = System.err;

    @Override
    public void initialize() {
        String file = System.getProperty(FILE_PROPERTY, defaultFile().toString());
        try {
            // The stream is unbuffered, and stays open until the process ends.
            out = new PrintStream(new FileOutputStream(file, true), false, UTF_8);
        } catch (IOException e) {
            out.println("argosy-test: the servers log here, because their file cannot be written: " + e.getMessage()
                    + "; -D" + FILE_PROPERTY + "=FILE names another one");
        }
    }

    /**
     * Returns the default log file, in Maven's or Gradle's build directory if one exists. The name contains the process
     * ID, because tests may run in several forked JVMs.
     */
    private static Path defaultFile() {
        return Stream.of(Path.of("target"), Path.of("build"))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")))
                .resolve("argosy-test-" + ProcessHandle.current().pid() + ".log");
    }

    @Override
    public ILoggerFactory getLoggerFactory() {
        return name -> new LineLogger(name, out);
    }

    @Override
    public IMarkerFactory getMarkerFactory() {
        return markerFactory;
    }

    @Override
    public MDCAdapter getMDCAdapter() {
        return mdcAdapter;
    }

    @Override
    public String getRequestedApiVersion() {
        return "2.0";
    }
}
