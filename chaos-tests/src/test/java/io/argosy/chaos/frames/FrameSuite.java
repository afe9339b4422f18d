package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.findCoordinator;
import static io.argosy.chaos.frames.Requests.initProducerId;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Runs the scenarios against a broker of one node on loopback. */
public final class FrameSuite {

    /** The broker must auto-create topics with this number of partitions. */
    public static final int PARTITIONS = 2;

    private static final int THREADS = 4;

    /** Each method of these classes that is not private is a scenario. */
    private static final Map<String, Class<?>> OPEN_SUBJECTS = Map.of(
            "cluster", ClusterScenarios.class,
            "produce", ProduceScenarios.class,
            "fetch", FetchScenarios.class,
            "group", GroupScenarios.class,
            "consumerProtocol", ConsumerProtocolScenarios.class,
            "share", ShareScenarios.class,
            "transaction", TransactionScenarios.class,
            "offset", OffsetScenarios.class);

    /** These run afterwards, with access control. */
    private static final Map<String, Class<?>> SECURED_SUBJECTS = Map.of(
            "topic", TopicScenarios.class,
            "config", ConfigScenarios.class,
            "compaction", CompactionScenarios.class,
            "transactionAdmin", TransactionAdminScenarios.class,
            "groupAdmin", GroupAdminScenarios.class,
            "consumerProtocolAdmin", ConsumerProtocolAdminScenarios.class,
            "shareAdmin", ShareAdminScenarios.class,
            "clusterAdmin", ClusterAdminScenarios.class,
            "sasl", SaslScenarios.class,
            "permission", PermissionScenarios.class);

    private FrameSuite() {}

    /** {@code -Dargosy.scenarios=REGEX} selects some of the scenarios. */
    public static boolean isSelected(String scenario) {
        return scenario.matches(System.getProperty("argosy.scenarios", ".*"));
    }

    public static Map<String, Method> scenarios() {
        Map<String, Method> all = scenarios(OPEN_SUBJECTS);
        all.putAll(scenarios(SECURED_SUBJECTS));
        return all;
    }

    private static Map<String, Method> scenarios(Map<String, Class<?>> subjects) {
        Map<String, Method> scenarios = new TreeMap<>();
        subjects.forEach((subject, type) -> Stream.of(type.getDeclaredMethods())
                .filter(method -> !Modifier.isPrivate(method.getModifiers()))
                .forEach(method -> scenarios.put(subject + '.' + method.getName(), method)));
        return scenarios;
    }

    /**
     * Returns the observations as lines of the form {@code scenario/label: value}.
     *
     * @param accessControl grants the permissions of the {@link Users}, and returns a port that enforces them
     */
    public static List<String> run(int port, Consumer<String> topicDeleter, Callable<Integer> accessControl)
            throws Exception {
        try (Scenario startup = new Scenario("startup", port, false, topicDeleter)) {
            // Kafka sets up its coordinators and its producer IDs on first use.
            startup.awaitSuccess(findCoordinator(startup.group()));
            startup.awaitSuccess(committed(startup.group(), startup.topic()));
            startup.awaitSuccess(initProducerId());
            startup.awaitSuccess(findCoordinator("startup").setKeyType((byte) 1));
            new ShareMember(startup, startup.topic()).start();
        }
        List<String> lines = new ArrayList<>(run(OPEN_SUBJECTS, name -> new Scenario(name, port, false, topicDeleter)));
        int securedPort = accessControl.call();
        lines.addAll(run(SECURED_SUBJECTS, name -> new Scenario(name, securedPort, true, topicDeleter)));
        return lines;
    }

    private static List<String> run(Map<String, Class<?>> subjects, Function<String, Scenario> factory) {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            List<CompletableFuture<List<String>>> runs = scenarios(subjects).entrySet().stream()
                    .filter(each -> isSelected(each.getKey()))
                    .map(each -> CompletableFuture.supplyAsync(
                            () -> run(each.getValue(), factory.apply(each.getKey())), threads))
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
