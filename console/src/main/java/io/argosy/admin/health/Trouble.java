package io.argosy.admin.health;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.Json;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * One thing that is not well, and what to do about it.
 *
 * @param thing the consumer group, replica, broker group or topic that has it; empty if it is of no single one
 * @param what in a sentence; that of a consumer group does not name the group
 * @param next what to do; empty if {@code what} says it
 * @param figures what the sentences say, by name: for programs, and for pages in other languages
 */
public record Trouble(TroubleKind kind, String thing, String what, String next, ObjectNode figures) {

    /** Of each kind, so that thousands of one hide no other. */
    private static final int SHOWN_MAX = 5;

    public Trouble(TroubleKind kind, String thing, String what) {
        this(kind, thing, what, "", Json.object());
    }

    /** The same, with one more figure. */
    public Trouble with(String figure, double value) {
        return new Trouble(kind, thing, what, next, figures.deepCopy().put(figure, value));
    }

    /** Those of one kind keep their order. */
    public static List<Trouble> worstFirst(Collection<Trouble> troubles) {
        return troubles.stream().sorted(Comparator.comparing(Trouble::kind)).toList();
    }

    /** Without those of consumer groups beyond the first few of each kind. */
    public static List<Trouble> shown(List<Trouble> troubles) {
        Map<TroubleKind, Integer> counts = new EnumMap<>(TroubleKind.class);
        List<Trouble> shown = new ArrayList<>();
        for (Trouble trouble : troubles) {
            if (!trouble.kind.page().isOfGroups() || counts.merge(trouble.kind, 1, Integer::sum) <= SHOWN_MAX) {
                shown.add(trouble);
            }
        }
        return shown;
    }

    /** All of it, for a list in which other things have lines as well. */
    public String line() {
        return (kind.page().isOfGroups() ? "consumer group " + thing + ": " : "")
                + what
                + (next.isEmpty() ? "" : " " + next);
    }

    public ObjectNode json() {
        ObjectNode json = figures.deepCopy();
        return json.put("kind", TroubleKind.word(kind.level()))
                .put("code", kind.name())
                .put("page", TroubleKind.word(kind.page()))
                .put("thing", thing)
                .put("what", what)
                .put("next", next);
    }
}
