package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.findCoordinator;
import static io.argosy.chaos.frames.Requests.initProducerId;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs the scenarios against a broker of one node on loopback. */
public final class FrameSuite {

    /** The broker must auto-create topics with this number of partitions. */
    public static final int PARTITIONS = 2;

    private static final int THREADS = 4;

    /** Each method of these classes that is not private is a scenario. */
    private static final Map<String, Class<?>> SUBJECTS = Map.of(
            "cluster", ClusterScenarios.class,
            "produce", ProduceScenarios.class,
            "fetch", FetchScenarios.class,
            "group", GroupScenarios.class,
            "offset", OffsetScenarios.class);

    private FrameSuite() {}

    /** {@code -Dargosy.scenarios=REGEX} selects some of the scenarios. */
    public static boolean isSelected(String scenario) {
        return scenario.matches(System.getProperty("argosy.scenarios", ".*"));
    }

    public static Map<String, Method> scenarios() {
        Map<String, Method> scenarios = new TreeMap<>();
        SUBJECTS.forEach((subject, type) -> Stream.of(type.getDeclaredMethods())
                .filter(method -> !Modifier.isPrivate(method.getModifiers()))
                .forEach(method -> scenarios.put(subject + '.' + method.getName(), method)));
        return scenarios;
    }

    /** Returns the observations as lines of the form {@code scenario/label: value}. */
    public static List<String> run(int port, Consumer<String> topicDeleter) {
        try (Scenario startup = new Scenario("startup", port, topicDeleter)) {
            // Kafka sets up its coordinator and its producer IDs on first use.
            startup.awaitSuccess(findCoordinator(startup.group()));
            startup.awaitSuccess(committed(startup.group(), startup.topic()));
            startup.awaitSuccess(initProducerId());
        }
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            List<CompletableFuture<List<String>>> runs = scenarios().entrySet().stream()
                    .filter(each -> isSelected(each.getKey()))
                    .map(each -> CompletableFuture.supplyAsync(
                            () -> run(each.getValue(), new Scenario(each.getKey(), port, topicDeleter)), threads))
                    .toList();
            return runs.stream().flatMap(run -> run.join().stream()).toList();
        } finally {
            threads.shutdownNow();
        }
    }

    private static List<String> run(Method steps, Scenario scenario) {
        try (scenario) {
            steps.invoke(null, scenario);
        } catch (ReflectiveOperationException e) {
            scenario.observe("ABORTED", String.valueOf(e.getCause()).replace('\n', ' '));
        }
        return scenario.lines();
    }
}
