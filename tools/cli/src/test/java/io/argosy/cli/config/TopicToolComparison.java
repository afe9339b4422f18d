package io.argosy.cli.config;

import io.argosy.cli.TopicCluster;
import io.argosy.cli.config.TopicTool.Response;
import io.argosy.cli.config.TopicTool.Verdict;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.wire.topic.TopicSetting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A cluster and all tools. It runs a case with each tool, and reports where they disagree. Thread-safe. */
final class TopicToolComparison implements AutoCloseable {

    /** The real run of one tool, and the topic afterwards. */
    private record Outcome(TopicTool tool, Response response, Map<String, Set<String>> topic) {}

    private final ComponentLifecycle lifecycle = new ComponentLifecycle();
    private final AtomicInteger topicNumbers = new AtomicInteger();
    private final Set<String> seenVerdicts = ConcurrentHashMap.newKeySet();
    private final TopicCluster cluster;
    private final List<TopicTool> tools;

    TopicToolComparison(Path directory, int brokerGroups) throws IOException {
        cluster = new TopicCluster(Files.createDirectories(directory), brokerGroups);
        lifecycle.onStop("cluster", cluster);
        try {
            var console = new CommandTools.Console(cluster);
            lifecycle.onStop("console", console);
            var kafka = new KafkaTopicTool(cluster);
            lifecycle.onStop("Kafka client", kafka);
            var mqadmin = MqadminTopicTool.withNewUser(cluster, TopicCase.firstBrokerGroups(brokerGroups));
            console.awaitConnected();
            tools = List.of(
                    new CommandTools.Apply(cluster, directory), new CommandTools.Cli(cluster), console, kafka, mqadmin);
        } catch (IOException | RuntimeException e) {
            lifecycle.close();
            throw e;
        }
    }

    StoredTopics openTopics() {
        return new StoredTopics(cluster);
    }

    /** Returns entries such as "Kafka REJECTED" for the real runs so far. */
    Set<String> seenVerdicts() {
        return seenVerdicts;
    }

    List<String> disagreementsAbout(TopicCase change, StoredTopics topics) throws Exception {
        List<String> found = new ArrayList<>();
        List<Outcome> outcomes = new ArrayList<>();
        String topic = "";
        Map<String, Set<String>> before = Map.of();
        for (TopicTool tool : tools) {
            if (topic.isEmpty()) {
                topic = "t" + topicNumbers.incrementAndGet();
                topics.prepare(change, topic);
                before = topics.read(topic);
            }
            Optional<Outcome> outcome = runTwice(tool, change, topics, topic, before, found);
            outcome.ifPresent(outcomes::add);
            // The next tool can use a topic that is unchanged.
            if (outcome.isPresent() && !outcome.get().topic.equals(before)) {
                topics.delete(topic);
                topic = "";
            }
        }
        if (!topic.isEmpty()) {
            topics.delete(topic);
        }
        for (Outcome outcome : outcomes) {
            seenVerdicts.add(outcome.tool.name() + " " + outcome.response.verdict());
            found.addAll(differencesFromCase(change, outcome));
            differenceBetween(outcomes.get(0), outcome).ifPresent(found::add);
        }
        return found;
    }

    /** Runs the dry run and then the real run, and adds their disagreements to {@code found}. */
    private static Optional<Outcome> runTwice(
            TopicTool tool,
            TopicCase change,
            StoredTopics topics,
            String topic,
            Map<String, Set<String>> before,
            List<String> found)
            throws Exception {
        Optional<Response> dryRun = tool.run(change, topic, /* dryRun= */ true);
        if (dryRun.isPresent() && !topics.read(topic).equals(before)) {
            found.add(tool.name() + ": the dry run changes " + differences(before, topics.read(topic)));
        }
        Response real = tool.run(change, topic, /* dryRun= */ false).orElse(null);
        if (real == null) {
            return Optional.empty();
        }
        if (dryRun.isPresent() && !predicts(dryRun.get(), real)) {
            found.add(tool.name() + ": the dry run is " + dryRun.get() + " | but the real run is " + real);
        }
        Map<String, Set<String>> after = topics.read(topic);
        if (real.verdict() == Verdict.FAILED) {
            found.add(tool.name() + ": the real run is " + real);
        } else if (real.verdict() == Verdict.REJECTED && !after.equals(before)) {
            found.add(tool.name() + ": a rejection changes " + differences(before, after) + ": " + real);
        }
        return Optional.of(new Outcome(tool, real, after));
    }

    private static boolean predicts(Response dryRun, Response real) {
        return dryRun.code().equals(real.code()) && dryRun.warnings().equals(real.warnings());
    }

    /** The tools could also agree on a wrong result, so an accepted value must be valid and in effect. */
    private static List<String> differencesFromCase(TopicCase change, Outcome outcome) {
        List<String> found = new ArrayList<>();
        if (outcome.response.verdict() != Verdict.ACCEPTED) {
            return found;
        }
        for (TopicSetting setting : TopicSetting.values()) {
            String text = change.wanted().get(setting.key());
            if (text != null) {
                Optional<Set<String>> expected = setting.type()
                        .tryParse(text)
                        .map(value -> Set.of(setting.type().format(value)));
                Set<String> actual = outcome.topic.getOrDefault(setting.key(), Set.of());
                if (!expected.equals(Optional.of(actual))) {
                    found.add(
                            outcome.tool.name() + ": accepts " + setting.key() + " " + text + ", and stores " + actual);
                }
            }
        }
        return found;
    }

    private static Optional<String> differenceBetween(Outcome first, Outcome second) {
        String tools = first.tool.name() + " and " + second.tool.name();
        if (first.response.verdict() != second.response.verdict()) {
            return Optional.of(tools + " differ in their verdicts: " + first.response + " | " + second.response);
        }
        if (!first.topic.equals(second.topic)) {
            return Optional.of(tools + " differ in their results: " + differences(first.topic, second.topic));
        }
        return Optional.empty();
    }

    private static String differences(Map<String, Set<String>> first, Map<String, Set<String>> second) {
        if (first.isEmpty() || second.isEmpty()) {
            return "whether the topic exists";
        }
        Map<String, String> differing = new TreeMap<>();
        first.forEach((key, values) -> {
            if (!values.equals(second.get(key))) {
                differing.put(key, values + " and " + second.get(key));
            }
        });
        return differing.toString();
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
