package io.argosy.admin.change;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.query.ListResult;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.QueryResult;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import java.util.List;
import java.util.Optional;

/**
 * The result of a {@link ClusterChange}.
 *
 * @param summary the text for the operator; empty if the table says everything
 * @param table the rows to show below the summary
 * @param notes the notes and warnings to show after the result
 */
public record ChangeResult(
        String kind, ObjectNode json, String summary, Optional<ListResult<?>> table, List<String> notes)
        implements QueryResult {

    ChangeResult(String kind, ObjectNode json, String summary) {
        this(kind, json, summary, List.of());
    }

    ChangeResult(String kind, ObjectNode json, String summary, List<String> notes) {
        this(kind, json, summary, Optional.empty(), notes);
    }

    static ChangeResult of(TopicSettingsByBrokerGroup topic, List<String> notes) {
        var table = new ListResult<>("Topic", topic.rows(), ListTopics.FIELDS);
        return new ChangeResult("Topic", topic.json(), "", Optional.of(table), notes);
    }

    /** Returns the summary and the table, with at most {@code width} characters in each line of the table. */
    public String renderText(int width) {
        return (summary.isEmpty() ? "" : summary + System.lineSeparator())
                + table.map(rows -> rows.renderTable(width)).orElse("");
    }
}
