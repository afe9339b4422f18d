package io.argosy.admin.health;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * A health issue and its suggested fix.
 *
 * @param thing the affected consumer group, replica, broker group or topic; empty if there is no single one
 * @param what the description; for a consumer group, it omits the group's name
 * @param next the suggested fix; empty if {@code what} contains it
 * @param figures the values in the description by name, for scripts and for translated console pages
 */
public record HealthIssue(HealthIssueKind kind, String thing, String what, String next, ObjectNode figures) {

    /**
     * The most issues of one kind that are shown for consumer groups, so that many issues of one kind cannot crowd out
     * the other kinds.
     */
    private static final int SHOWN_MAX = 5;

    public HealthIssue(HealthIssueKind kind, String thing, String what) {
        this(kind, thing, what, "", JsonDocuments.object());
    }

    /** Returns a copy of this issue with one more number in its machine-readable details. */
    public HealthIssue with(String figure, double value) {
        return new HealthIssue(kind, thing, what, next, figures.deepCopy().put(figure, value));
    }

    /** Sorts issues by severity. Issues of the same kind keep their order. */
    public static List<HealthIssue> worstFirst(Collection<HealthIssue> issues) {
        return issues.stream().sorted(Comparator.comparing(HealthIssue::kind)).toList();
    }

    /**
     * Shortens a list of issues for display. Of the issues about consumer groups, keeps only the first few of each
     * kind. All other issues are kept.
     */
    public static List<HealthIssue> shown(List<HealthIssue> issues) {
        Map<HealthIssueKind, Integer> counts = new EnumMap<>(HealthIssueKind.class);
        List<HealthIssue> shown = new ArrayList<>();
        for (HealthIssue issue : issues) {
            if (!issue.kind.page().isOfGroups() || counts.merge(issue.kind, 1, Integer::sum) <= SHOWN_MAX) {
                shown.add(issue);
            }
        }
        return shown;
    }

    /** Formats the issue as one line, including the consumer group's name and the fix. */
    public String line() {
        return (kind.page().isOfGroups() ? "consumer group " + thing + ": " : "")
                + what
                + (next.isEmpty() ? "" : " " + next);
    }

    public ObjectNode json() {
        ObjectNode json = figures.deepCopy();
        return json.put("kind", HealthIssueKind.word(kind.level()))
                .put("code", kind.name())
                .put("page", HealthIssueKind.word(kind.page()))
                .put("thing", thing)
                .put("what", what)
                .put("next", next);
    }
}
