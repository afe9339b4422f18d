package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;

/** The result of a {@link ClusterQuery}. Its JSON fields are a public contract: they can be added, but not renamed or removed. */
public interface QueryResult {

    String kind();

    /** The fields of the JSON document, without {@code kind} and {@code version}. */
    ObjectNode json();

    default ObjectNode document() {
        return JsonDocuments.document(kind(), json());
    }
}
