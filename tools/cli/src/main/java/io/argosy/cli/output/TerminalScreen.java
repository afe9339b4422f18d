package io.argosy.cli.output;

import io.argosy.admin.format.ControlCharEscaper;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/** Redraws text in place on a terminal, truncated to the terminal's height. */
public final class TerminalScreen {

    private static final String TOP = "\u001b[H";
    private static final String REST_OF_LINE_EMPTY = "\u001b[K";
    private static final String REST_EMPTY = "\u001b[J";
    private static final File TERMINAL = new File("/dev/tty");

    private final PrintWriter terminal;
    private final IntSupplier rows;

    TerminalScreen(PrintWriter terminal) {
        this(terminal, TerminalScreen::terminalRows);
    }

    /**
     * Creates a screen.
     *
     * @param rows supplies the terminal's current height
     */
    TerminalScreen(PrintWriter terminal, IntSupplier rows) {
        this.terminal = terminal;
        this.rows = rows;
    }

    public void show(String text) {
        List<String> lines = text.lines().map(ControlCharEscaper::shown).toList();
        int room = rows.getAsInt() - 1; // The last row is reserved for the cursor.
        StringBuilder drawn = new StringBuilder(TOP);
        for (String line : lines.size() <= room ? lines : lines.subList(0, Math.max(1, room - 1))) {
            drawn.append(line).append(REST_OF_LINE_EMPTY).append(System.lineSeparator());
        }
        if (lines.size() > room) {
            drawn.append("... and " + (lines.size() - Math.max(1, room - 1)) + " more lines");
            drawn.append(REST_OF_LINE_EMPTY).append(System.lineSeparator());
        }
        terminal.print(drawn.append(REST_EMPTY));
        terminal.flush();
    }

    /** Returns the terminal's height, or {@link Integer#MAX_VALUE} if it is unknown. */
    private static int terminalRows() {
        try {
            Process process = new ProcessBuilder("stty", "size")
                    .redirectInput(TERMINAL)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (var answer = process.inputReader()) {
                String size = answer.readLine();
                boolean told = process.waitFor(1, TimeUnit.SECONDS) && size != null && size.matches("[1-9]\\d* \\d+");
                return told ? Integer.parseInt(size.split(" ", 2)[0]) : Integer.MAX_VALUE;
            }
        } catch (IOException e) {
            return Integer.MAX_VALUE;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Integer.MAX_VALUE;
        }
    }
}
