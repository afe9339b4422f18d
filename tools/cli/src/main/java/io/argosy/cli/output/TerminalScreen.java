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

    private static final String CURSOR_HOME = "\u001b[H";
    private static final String CLEAR_LINE_END = "\u001b[K";
    private static final String CLEAR_BELOW = "\u001b[J";
    private static final File TERMINAL = new File("/dev/tty");

    private final PrintWriter terminal;
    private final IntSupplier rows;

    TerminalScreen(PrintWriter terminal) {
        this(terminal, TerminalScreen::terminalRows);
    }

    /** @param rows supplies the terminal's current height */
    TerminalScreen(PrintWriter terminal, IntSupplier rows) {
        this.terminal = terminal;
        this.rows = rows;
    }

    public void show(String text) {
        List<String> lines = text.lines().map(ControlCharEscaper::escape).toList();
        int rowsMax = rows.getAsInt() - 1; // The last row is reserved for the cursor.
        StringBuilder drawn = new StringBuilder(CURSOR_HOME);
        for (String line : lines.size() <= rowsMax ? lines : lines.subList(0, Math.max(1, rowsMax - 1))) {
            drawn.append(line).append(CLEAR_LINE_END).append(System.lineSeparator());
        }
        if (lines.size() > rowsMax) {
            drawn.append("... and " + (lines.size() - Math.max(1, rowsMax - 1)) + " more lines");
            drawn.append(CLEAR_LINE_END).append(System.lineSeparator());
        }
        terminal.print(drawn.append(CLEAR_BELOW));
        terminal.flush();
    }

    /** Returns the terminal's height, or {@link Integer#MAX_VALUE} if it is unknown. */
    private static int terminalRows() {
        try {
            Process process = new ProcessBuilder("stty", "size")
                    .redirectInput(TERMINAL)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (var response = process.inputReader()) {
                String size = response.readLine();
                boolean exited = process.waitFor(1, TimeUnit.SECONDS) && size != null && size.matches("[1-9]\\d* \\d+");
                return exited ? Integer.parseInt(size.split(" ", 2)[0]) : Integer.MAX_VALUE;
            }
        } catch (IOException e) {
            return Integer.MAX_VALUE;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Integer.MAX_VALUE;
        }
    }
}
