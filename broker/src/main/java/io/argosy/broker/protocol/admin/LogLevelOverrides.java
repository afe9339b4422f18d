package io.argosy.broker.protocol.admin;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Changes log levels temporarily at an operator's request. Requires Logback. Thread-safe. */
final class LogLevelOverrides {

    private static final org.slf4j.Logger log = LoggerFactory.getLogger(LogLevelOverrides.class);

    private static final List<String> LEVELS = List.of("error", "warn", "info", "debug", "trace");
    private static final Duration DURATION_MAX = Duration.ofDays(1);

    /** Only Argosy's loggers can be overridden, because libraries would log requests with their credentials. */
    private static final String PARENT_LOGGER = "io.argosy";

    /**
     * An active override of a logger's level.
     *
     * @param originalLevel the level to restore, or null if the logger inherited its level
     */
    private record LevelOverride(@Nullable Level originalLevel, long sequenceNumber) {}

    private final LoggerContext loggers;
    private final BiConsumer<Duration, Runnable> timer;

    // Guarded by this, because requests and timers run on different threads.
    private final Map<String, LevelOverride> overridesByLogger = new HashMap<>();
    private long overrideCount;

    /** Holds the only instance, so that an embedded broker without Logback never creates it. */
    private static final class ProcessInstance {
        static final LogLevelOverrides OVERRIDES = new LogLevelOverrides(
                (LoggerContext) LoggerFactory.getILoggerFactory(),
                (delay, task) -> CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS)
                        .execute(task));
    }

    /** @param timer runs a task after a delay */
    LogLevelOverrides(LoggerContext loggers, BiConsumer<Duration, Runnable> timer) {
        this.loggers = loggers;
        this.timer = timer;
    }

    /** The replicas of a process share its loggers, so they share the overrides, which expire even if a replica stops. */
    static LogLevelOverrides ofProcess() {
        return ProcessInstance.OVERRIDES;
    }

    /**
     * Sets a log level for the given duration.
     *
     * @param part a broker package or a module; empty for all of Argosy
     * @return the reason why the request is invalid, or empty on success
     */
    synchronized Optional<String> set(String level, String part, Duration time) {
        if (!LEVELS.contains(level)) {
            return Optional.of("the log level must be one of " + String.join(", ", LEVELS));
        }
        if (time.isNegative() || time.isZero() || time.compareTo(DURATION_MAX) > 0) {
            return Optional.of("the duration of the log level change must be greater than 0 and at most one day");
        }
        List<String> packages = part.isEmpty() ? List.of(PARENT_LOGGER) : LoggerNameMapper.packagesOf(part);
        if (packages.isEmpty()) {
            return Optional.of(
                    "there is no such component; use one of the components that have written log messages so far: "
                            + String.join(
                                    ", ",
                                    LoggerNameMapper.namesOf(
                                            loggers.getLoggerList().stream().map(Logger::getName))));
        }
        packages.forEach(name -> override(loggers.getLogger(name), level, time));
        return Optional.empty();
    }

    private void override(Logger logger, String level, Duration time) {
        LevelOverride earlier = overridesByLogger.get(logger.getName());
        LevelOverride change =
                new LevelOverride(earlier == null ? logger.getLevel() : earlier.originalLevel, ++overrideCount);
        overridesByLogger.put(logger.getName(), change);
        log.info("log level set of={} level={} forSeconds={}", logger.getName(), level, time.toSeconds());
        logger.setLevel(Level.toLevel(level));
        timer.accept(time, () -> restoreLevel(logger, change));
    }

    private synchronized void restoreLevel(Logger logger, LevelOverride change) {
        if (overridesByLogger.remove(logger.getName(), change)) {
            logger.setLevel(change.originalLevel);
            log.info("log level restored of={}", logger.getName());
        }
    }
}
