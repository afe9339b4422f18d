package io.argosy.server.ops;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Tracks whether the process is ready for traffic, and if not, why. The process is never ready before {@link #markStarted} or
 * after {@link #close}. In between, it is ready whenever all registered checks pass. Thread-safe.
 */
public final class ReadinessChecks {

    private final CopyOnWriteArrayList<Check> checks = new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Check> informationalChecks = new CopyOnWriteArrayList<>();
    private volatile Optional<String> notServingReason = Optional.of("starting");

    /**
     * Adds a readiness check.
     *
     * @param problem returns a description of the problem, or empty if the check passes; must not block
     */
    public void addCheck(String name, Supplier<Optional<String>> problem) {
        checks.add(new Check(name, problem));
    }

    /** Adds text to the readiness response. Unlike {@link #addCheck}, it does not affect readiness. */
    public void addInfoCheck(String name, Supplier<Optional<String>> note) {
        informationalChecks.add(new Check(name, note));
    }

    /** From now on, the process is ready whenever all registered checks pass. */
    public void markStarted() {
        notServingReason = Optional.empty();
    }

    /** Marks the process as not ready for the given reason, even if all registered checks pass. */
    public void close(String reason) {
        notServingReason = Optional.of(reason);
    }

    /** Returns the reasons why the process is not ready, by check name. The map is empty if the process is ready. */
    public Map<String, String> problems() {
        Map<String, String> problems = new LinkedHashMap<>();
        notServingReason.ifPresent(reason -> problems.put("process", reason));
        collectCheckMessages(checks, problems);
        return problems;
    }

    /**
     * Returns the warnings that operators should see, but that do not affect readiness. Each key is the name under
     * which the warning was registered with {@link #addInfoCheck}, such as "disk".
     */
    public Map<String, String> infoMessages() {
        Map<String, String> responses = new LinkedHashMap<>();
        collectCheckMessages(informationalChecks, responses);
        return responses;
    }

    private static void collectCheckMessages(Iterable<Check> asked, Map<String, String> responses) {
        for (Check check : asked) {
            check.problem().get().ifPresent(text -> responses.put(check.name(), text));
        }
    }

    private record Check(String name, Supplier<Optional<String>> problem) {}
}
