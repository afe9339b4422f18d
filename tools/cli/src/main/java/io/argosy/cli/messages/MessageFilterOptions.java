package io.argosy.cli.messages;

import io.argosy.admin.CommandFailure;
import io.argosy.client.Filter;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.wire.protocol.TagWildcards;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Option;

/** The {@code --where} and {@code --tag} options, which filter the messages of a topic. */
final class MessageFilterOptions {

    @Option(
            names = "--where",
            paramLabel = "CONDITION",
            description =
                    "Include only messages whose properties match this SQL filter, such as \"price > 5 AND region ="
                            + " 'eu'\" or \"TAGS MATCHES 'orders.#'\"."
                            + " The filter cannot test the body. To set a property, use 'argosy produce --property"
                            + " price=9.5'")
    private String sqlFilter = "";

    @Option(
            names = {"-t", "--tag"},
            paramLabel = "TAG",
            description =
                    "Include only messages with this tag, or with any tag in an expression such as 'a || b'. Can be"
                            + " repeated")
    private List<String> tags = new ArrayList<>();

    void validate() {
        if (!sqlFilter.isEmpty() && !tags.isEmpty()) {
            throw CommandFailure.usage(
                    "--where and --tag cannot be combined; to test the tag in --where, use the property TAGS");
        }
    }

    /** Returns a warning if a tag looks like a pattern. It is not an error, because such tags are valid. */
    Optional<String> wildcardWarning() {
        return TagWildcards.firstIn(String.join(" || ", tags))
                .map(tag -> "warning: --tag has no wildcards, and a consumer group skips messages with other tags."
                        + " For a pattern, use --where \"" + TagWildcards.suggestedFilter(tag) + "\"");
    }

    String sql() {
        return sqlFilter;
    }

    Set<String> tags() {
        return Set.copyOf(tags);
    }

    Filter toFilter() {
        if (!sqlFilter.isEmpty()) {
            return Filter.sql(sqlFilter);
        }
        return tags.isEmpty() ? Filter.ALL : Filter.tags(String.join(" || ", tags));
    }

    void applyTo(FindMessagesRequest.Builder request) {
        validate();
        request.setSql(sqlFilter).setTags(String.join(" || ", tags));
    }
}
