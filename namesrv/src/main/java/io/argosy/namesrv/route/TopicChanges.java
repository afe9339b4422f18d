package io.argosy.namesrv.route;

import io.argosy.proto.v1.TopicRoute;
import java.util.List;

/**
 * The differences between two versions of a broker group's topic list. A topic that changed several times appears only
 * once, with its latest state.
 */
public record TopicChanges(long baseVersion, long version, List<TopicRoute> changedTopics, List<String> deletedTopics) {

    public TopicChanges {
        changedTopics = List.copyOf(changedTopics);
        deletedTopics = List.copyOf(deletedTopics);
        if (version < baseVersion) {
            throw new IllegalArgumentException("topics version " + version + " below its base " + baseVersion);
        }
    }
}
