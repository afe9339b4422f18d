package io.argosy.cli.output;

import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.OutputFields.Heading;
import io.argosy.admin.format.TextTable;
import java.util.List;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Formats tables for the width of the terminal. Without a terminal, each row is one line. */
public final class TerminalTable {

    private TerminalTable() {}

    public static <T> String render(OutputFields<T> fields, List<T> items) {
        return render(fields.headings(), fields.cells(items));
    }

    static String render(List<Heading> headings, List<List<String>> rows) {
        return TextTable.render(headings, rows, width());
    }

    public static int width() {
        return new UsageMessageSpec().width(TextTable.UNLIMITED).autoWidth(true).width();
    }
}
