package io.argosy.broker.leader.group.remoting;

import io.argosy.broker.api.RawFilterExpression;
import io.argosy.proto.v1.FilterSummary;
import java.util.Arrays;
import java.util.List;

/**
 * Reduces a consumer's message filter to a summary of bounded size. The leader uses the summaries to compare the
 * filters within a consumer group.
 */
public final class FilterSummarizer {

    public static final FilterSummary ALL = summary("*", false).build();

    /** A filter with more tags is treated as if it could match any tag. */
    private static final int TAGS_MAX = 64;

    private static final int TEXT_CHARS_MAX = 200;

    private FilterSummarizer() {}

    /** Summarizes a consumer's filter. Tag filters that differ only in order or spacing have equal summaries. */
    public static FilterSummary of(RawFilterExpression filter) {
        if (filter.sql()) {
            return summary(filter.text().strip(), true).build();
        }
        List<String> tags = Arrays.stream(filter.text().split("\\|\\|", -1))
                .map(String::strip)
                .filter(tag -> !tag.isEmpty())
                .distinct()
                .sorted()
                .toList();
        if (tags.isEmpty() || tags.contains("*")) {
            return ALL;
        }
        FilterSummary.Builder summary = summary(String.join(" || ", tags), false);
        if (tags.size() <= TAGS_MAX) {
            tags.stream().mapToInt(String::hashCode).sorted().forEach(summary::addTagHashes);
        }
        return summary.build();
    }

    /** Returns whether the filter's text was truncated to fit into the summary. */
    public static boolean isTruncated(FilterSummary summary) {
        return summary.getText().length() > TEXT_CHARS_MAX;
    }

    private static FilterSummary.Builder summary(String text, boolean sql) {
        return FilterSummary.newBuilder()
                .setText(text.length() <= TEXT_CHARS_MAX ? text : text.substring(0, TEXT_CHARS_MAX) + "...")
                .setSql(sql)
                .setHash(text.hashCode());
    }
}
