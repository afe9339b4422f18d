import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Runs the scenarios with the {@code rocketmq-client} on the class path, and writes their observations to a file, one
 * line {@code scenario/label: value} each. The program is compiled against 4.9.8 and also runs with 5.3.3, so it uses
 * reflection for API that differs between them.
 *
 * <p>Arguments: the output file, {@code all} or {@code short}, and a regular expression that scenario names must match.
 * The environment names the servers in {@code NAMESRV_ADDR}, {@code GRPC_ADDR} and {@code BROKER_ADDR}, and an operator's credentials in
 * {@code ACCESS_KEY} and {@code SECRET_KEY}.
 */
public final class Suite {

    private static final List<Class<?>> CLASSES = List.of(
            ApiScenarios.class,
            ProducerScenarios.class,
            ConnectionScenarios.class,
            MessageScenarios.class,
            DelayScenarios.class,
            TransactionScenarios.class,
            PushScenarios.class,
            RetryScenarios.class,
            GroupScenarios.class,
            OrderlyScenarios.class,
            BroadcastScenarios.class,
            PullScenarios.class,
            OperatorScenarios.class);

    /** More would make requests queue up on a busy machine, until the clients' fixed timeouts expire. */
    private static final int CONCURRENT_SHORT_SCENARIOS = Integer.getInteger("suite.concurrency");

    private Suite() {}

    public static void main(String[] arguments) {
        // The client libraries leave threads that would keep the process alive.
        try {
            runAll(Path.of(arguments[0]), arguments[1].equals("all"), arguments[2]);
            Runtime.getRuntime().halt(0);
        } catch (Throwable e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private static void runAll(Path output, boolean includeLong, String names) throws Exception {
        configureClientLibrary();
        Operator operator = new Operator();
        List<Class<?>> classes =
                Boolean.getBoolean("suite.priority") ? List.of(Class.forName("PriorityScenarios")) : CLASSES;
        List<Method> scenarios = classes.stream()
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> method.isAnnotationPresent(Scenario.class))
                .filter(method -> Settings.IS_VERSION_5
                        || !method.getAnnotation(Scenario.class).since5())
                .filter(method -> includeLong || length(method) != Scenario.Length.LONG)
                .filter(method -> name(method).matches(names))
                .sorted(Comparator.comparing(Suite::length).thenComparing(Suite::name))
                .toList();
        warmUp(operator);

        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_SHORT_SCENARIOS);
        ExecutorService longThreads = Executors.newCachedThreadPool();
        Map<String, Future<List<String>>> results = new TreeMap<>();
        for (Method scenario : scenarios) {
            ExecutorService executor = length(scenario) == Scenario.Length.SHORT ? threads : longThreads;
            results.put(name(scenario), executor.submit(() -> run(scenario, operator)));
        }
        List<String> lines = new ArrayList<>();
        for (Future<List<String>> result : results.values()) {
            lines.addAll(result.get());
        }
        Files.write(output, lines);
    }

    private static void configureClientLibrary() {
        // A client without a name server address would ask a web host on the internet for one.
        System.setProperty("rocketmq.namesrv.addr", Operator.NAME_SERVER);
        System.setProperty("rocketmq.namesrv.domain", Operator.NAME_SERVER);
        System.setProperty("com.rocketmq.remoting.client.connect.timeout", "30000");
        System.setProperty("com.rocketmq.remoting.client.worker.size", "1");
        // A rebalance that fails on a busy machine is otherwise retried after 20 seconds.
        System.setProperty("rocketmq.client.rebalance.waitInterval", "1500");
        System.setProperty("rocketmq.client.rebalance.minInterval", "300");
        System.setProperty("rocketmq.client.unlockDelayTimeMills", "100");
        // Stack traces of clients that shut down would take much of the processor time.
        System.setProperty("rocketmq.client.logLevel", System.getProperty("suite.clientLog"));
        System.setProperty("rocketmq.log.level", System.getProperty("suite.clientLog"));
    }

    /** Loads the code of client and broker before many requests compete for the processor. */
    private static void warmUp(Operator operator) throws Exception {
        try (Context context = new Context("warm-up", operator)) {
            context.createTopic(1);
            context.send("first");
            Inbox inbox = new Inbox();
            context.push(inbox.accepting());
            inbox.until("first");
        }
    }

    private static List<String> run(Method scenario, Operator operator) throws IllegalAccessException {
        long startNanos = System.nanoTime();
        try (Context context = new Context(name(scenario), operator)) {
            if (length(scenario) == Scenario.Length.LONG) {
                context.observe("long run only", true);
            }
            try {
                scenario.invoke(null, context);
            } catch (InvocationTargetException e) {
                new Exception(context.topic, e.getCause()).printStackTrace();
                context.observe("ABORTED", e.getCause());
            }
            System.out.println(context.topic + " took " + (System.nanoTime() - startNanos) / 1_000_000 + " ms");
            return context.observations();
        }
    }

    private static Scenario.Length length(Method scenario) {
        return scenario.getAnnotation(Scenario.class).length();
    }

    /** For example {@code push.tagFilter}. */
    private static String name(Method scenario) {
        String type = scenario.getDeclaringClass().getSimpleName().replace("Scenarios", "");
        return Character.toLowerCase(type.charAt(0)) + type.substring(1) + '.' + scenario.getName();
    }
}
