package io.argosy.cli.config;

import static org.awaitility.Awaitility.await;

import io.argosy.cli.TestClusters;
import io.argosy.cli.config.TopicStep.Intent;
import io.argosy.cli.config.TopicTool.Response;
import io.argosy.cli.config.TopicTool.Verdict;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.topic.TopicSetting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.awaitility.core.ConditionTimeoutException;

/** Runs random commands on one topic, until one of them breaks a promise. */
final class TopicSequence {

    /** The state of the cluster while a part of the sequence runs. */
    record Phase(List<String> running, Set<String> draining) {
        boolean isOutage() {
            return !running.equals(TopicSteps.BROKER_GROUPS);
        }
    }

    private final TopicSteps.Tools tools;
    private final long seed;
    private final Random random;
    private final String topic;
    private final List<String> history = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private TopicSnapshot current = TopicSnapshot.ABSENT;
    private boolean hasMessages;
    private int acceptedCount;

    TopicSequence(TopicSteps.Tools tools, long seed) {
        this.tools = tools;
        this.seed = seed;
        this.random = new Random(new Random(seed).nextLong());
        this.topic = "t" + seed;
    }

    void run(Phase phase, int steps, StoredTopics topics) throws Exception {
        current = read(phase, topics);
        history.add("-- " + phase + ": " + current);
        for (int i = 0; i < steps && violations.isEmpty(); i++) {
            run(new TopicSteps(tools, random, topic, current, phase.running).next(), phase, topics);
        }
    }

    private void run(TopicStep step, Phase phase, StoredTopics topics) throws Exception {
        if (step.intends(Intent.DELETE)) {
            // A change that has reached only the deleted copy is deleted with it.
            awaitSynchronized(phase, topics);
        }
        history.add(step.description());
        Optional<Response> dryRun = step.command().run(/* dryRun= */ true);
        if (dryRun.isPresent()) {
            violations.addAll(new TopicInvariants(current, read(phase, topics)).afterRejection());
        }
        Response real = step.command().run(/* dryRun= */ false).orElseThrow();
        TopicSnapshot after =
                read(phase, topics).afterChangeOf(real.verdict() == Verdict.ACCEPTED ? step.settings() : Map.of());
        history.add("    " + real + "\n      => " + after);

        if (dryRun.isPresent() && !dryRun.get().code().equals(real.code())) {
            violations.add("the dry run predicts the result, but it was " + dryRun.get());
        }
        if (real.verdict() == Verdict.FAILED && !phase.isOutage()) {
            violations.add("a command in a healthy cluster is accepted or rejected");
        }
        var invariants = new TopicInvariants(current, after);
        if (real.verdict() == Verdict.ACCEPTED) {
            violations.addAll(invariants.afterSuccess(step, phase, hasMessages));
            boolean mayHaveOtherMessages = step.intends(Intent.DELETE) || step.intends(Intent.RESTORE);
            hasMessages = step.intends(Intent.SEND) || (hasMessages && !mayHaveOtherMessages);
            acceptedCount++;
        } else {
            violations.addAll(invariants.afterRejection());
        }
        if (step.intends(Intent.DELETE) && after.has(TopicSetting.ORDERED, "true")) {
            awaitRemovalFromQueueLists(after, phase, topics);
        }
        current = after;
    }

    /** Until then, the remaining hosts of an ordered topic reject changes because of the missing queues. */
    private void awaitRemovalFromQueueLists(TopicSnapshot after, Phase phase, StoredTopics topics) {
        Set<String> deleted = new HashSet<>(current.copies().keySet());
        deleted.removeAll(after.copies().keySet());
        require(
                "a deleted copy leaves the queue list",
                () -> topics.copiesOf(topic, phase.running).values().stream()
                        .allMatch(copy -> Collections.disjoint(
                                copy.getOtherHostQueuesMap().keySet(), deleted)));
    }

    private void require(String promise, Callable<Boolean> holdsEventually) {
        try {
            await().pollDelay(Duration.ZERO).atMost(TestClusters.TIMEOUT).until(holdsEventually);
        } catch (ConditionTimeoutException e) {
            violations.add(promise + ": " + e.getMessage());
        }
    }

    /** A broker group that is down keeps its copy. */
    private TopicSnapshot read(Phase phase, StoredTopics topics) {
        SortedMap<String, TopicInfo> copies = new TreeMap<>(current.copies());
        copies.keySet().removeAll(phase.running);
        copies.putAll(topics.copiesOf(topic, phase.running));
        return new TopicSnapshot(copies, current.partialChanges());
    }

    /** Waits until all running hosts have the settings that the commands have set. */
    void awaitSynchronized(Phase phase, StoredTopics topics) {
        if (!violations.isEmpty()) {
            return;
        }
        if (phase.isOutage()) {
            require(
                    "all running hosts get the last change",
                    () -> read(phase, topics).haveSameLastChange(phase.running));
            current = read(phase, topics);
            return;
        }
        Map<?, String> expected = current.settings();
        require("all hosts get the same settings", () -> read(phase, topics).isSynchronized());
        require("all hosts list each other's queues", () -> read(phase, topics).hasCompleteQueueLists());
        current = read(phase, topics);
        if (!current.settings().equals(expected)) {
            violations.add("the synchronization keeps the settings, but they became " + current);
        }
    }

    int acceptedCount() {
        return acceptedCount;
    }

    Optional<String> failure() {
        if (violations.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("seed " + seed + " breaks: " + violations + "\n  " + String.join("\n  ", history));
    }
}
