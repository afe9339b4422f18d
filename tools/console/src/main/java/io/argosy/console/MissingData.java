package io.argosy.console;

import io.argosy.console.ClusterQueryRunner.Response;
import java.util.List;
import java.util.stream.Stream;

/**
 * The broker groups whose data a page lacks, and the warnings that say why.
 *
 * @param brokerGroups the sorted names; empty if the page is complete
 */
record MissingData(List<String> brokerGroups, String warnings) {

    static final MissingData NONE = new MissingData(List.of(), "");

    static MissingData of(Response<?> response) {
        return response.missingBrokerGroups().isEmpty()
                ? NONE
                : new MissingData(response.missingBrokerGroups(), response.warnings());
    }

    boolean isEmpty() {
        return brokerGroups.isEmpty();
    }

    /** Adds the other's warnings only if they concern a further broker group, because each query reports the same outage. */
    MissingData plus(MissingData other) {
        if (brokerGroups.containsAll(other.brokerGroups)) {
            return this;
        }
        return new MissingData(
                Stream.concat(brokerGroups.stream(), other.brokerGroups.stream())
                        .distinct()
                        .sorted()
                        .toList(),
                (warnings + System.lineSeparator() + other.warnings).strip());
    }
}
