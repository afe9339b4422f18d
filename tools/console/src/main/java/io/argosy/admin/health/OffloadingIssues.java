package io.argosy.admin.health;

import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.proto.v1.OffloadingInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Detects the health issues of the messages that exist only in the backup's store. */
public final class OffloadingIssues {

    private static final int TOPICS_NAMED_MAX = 3;

    private OffloadingIssues() {}

    /** @param replicas the statuses of the replicas of one broker group. Each knows only of its own requests to the store */
    public static List<HealthIssue> findIssues(String group, List<OffloadingInfo> replicas) {
        List<HealthIssue> issues = new ArrayList<>();
        replicas.stream()
                .filter(status -> status.getMissingFiles() > 0)
                .max(Comparator.comparingLong(OffloadingInfo::getMissingFiles))
                .ifPresent(status -> issues.add(missingFilesIssue(group, status)));
        replicas.stream()
                .map(OffloadingInfo::getProblem)
                .filter(problem -> !problem.isEmpty())
                .findFirst()
                .ifPresent(problem -> issues.add(failingStoreIssue(group, problem)));
        replicas.stream()
                .mapToLong(OffloadingInfo::getReadableUntilMillis)
                .filter(millis -> millis != 0)
                .min()
                .ifPresent(millis -> issues.add(foreignObjectsIssue(group, Instant.ofEpochSecond(millis / 1000))));
        return issues;
    }

    private static HealthIssue missingFilesIssue(String group, OffloadingInfo status) {
        return new HealthIssue(
                HealthIssueKind.OFFLOADED_FILES_MISSING,
                group,
                "the store lacks " + TextFormatting.formatCount(status.getMissingFiles(), "offloaded file")
                        + " of broker group " + group + ": " + ControlCharEscaper.escape(status.getMissing()) + ".",
                "Restore the objects in the store, or delete these messages with 'argosy topic truncate'.",
                JsonDocuments.newObject().put("files", status.getMissingFiles()));
    }

    private static HealthIssue failingStoreIssue(String group, String problem) {
        return new HealthIssue(
                HealthIssueKind.OFFLOAD_STORE_FAILING,
                group,
                "broker group " + group + " cannot use the store of its offloaded messages: "
                        + ControlCharEscaper.escape(problem) + ".",
                "Repair the store. Until then, readers of old messages wait, and a full disk rejects sends.",
                JsonDocuments.newObject());
    }

    private static HealthIssue foreignObjectsIssue(String group, Instant until) {
        return new HealthIssue(
                HealthIssueKind.OFFLOADED_FILES_EXPIRING,
                group,
                "another cluster owns the objects of offloaded messages of broker group " + group
                        + ", and may delete them from " + until + ".",
                "On a copy that must keep these messages, run 'argosy backup offload off' well before then, or back it up to a store of its own. After a take-over, read them from the new cluster.",
                JsonDocuments.newObject().put("until", until.toString()));
    }

    /**
     * Returns an issue for each broker group that does not offload, but shares topics with one that does.
     *
     * @param hostsByTopic the broker groups of each topic whose messages can be offloaded
     * @param offloadingGroups the names of the broker groups that offload
     */
    public static List<HealthIssue> findPartlyOffloadedTopics(
            Map<String, ? extends Collection<String>> hostsByTopic, Set<String> offloadingGroups) {
        Map<String, List<String>> topicsByLocalHost = new TreeMap<>();
        hostsByTopic.forEach((topic, hosts) -> {
            if (hosts.stream().anyMatch(offloadingGroups::contains)) {
                hosts.stream()
                        .filter(host -> !offloadingGroups.contains(host))
                        .forEach(host -> topicsByLocalHost
                                .computeIfAbsent(host, first -> new ArrayList<>())
                                .add(topic));
            }
        });
        return topicsByLocalHost.entrySet().stream()
                .map(host -> partlyOffloadedIssue(host.getKey(), host.getValue()))
                .toList();
    }

    private static HealthIssue partlyOffloadedIssue(String group, List<String> topics) {
        String named = topics.stream().limit(TOPICS_NAMED_MAX).collect(Collectors.joining(", "));
        return new HealthIssue(
                HealthIssueKind.PARTLY_OFFLOADED,
                group,
                "broker group " + group + " does not offload, unlike other hosts of "
                        + TextFormatting.formatCount(topics.size(), "topic") + " (" + named
                        + (topics.size() > TOPICS_NAMED_MAX ? ", ..." : "")
                        + "), so its queues can lose messages or reject sends much earlier.",
                "Run 'argosy backup offload on --broker-group " + group + "'.",
                JsonDocuments.newObject().put("topicCount", topics.size()).put("topics", named));
    }
}
