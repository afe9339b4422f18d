package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.MedianAndRange;
import java.util.List;

/**
 * Decides when a warm-up ends. A warm-up consists of steps of equal length, and ends when the CPU time per message
 * stops falling from step to step.
 *
 * @param stepsMin the minimum number of steps, because the CPU time can stay level for a while before the JIT compiler
 *     lowers it again
 * @param stepsMax the maximum number of steps, which bounds the duration of the benchmark
 */
record WarmUpPolicy(int stepsMin, int stepsMax) {

    static final int STEP_SECONDS = 5;
    private static final int SECONDS_MAX = 600;

    private static final double STABLE_CPU_DECREASE_MAX = 0.03;

    /** Single steps differ by up to a third, so the median of fewer steps can hide a decline. */
    private static final int WINDOW_STEPS_MIN = 4;

    static WarmUpPolicy atLeast(int seconds) {
        return between(seconds, SECONDS_MAX);
    }

    static WarmUpPolicy between(int secondsMin, int secondsMax) {
        return new WarmUpPolicy(secondsMin / STEP_SECONDS, secondsMax / STEP_SECONDS);
    }

    WarmUpPolicy scaled(double factor) {
        return new WarmUpPolicy((int) Math.ceil(stepsMin * factor), (int) Math.ceil(stepsMax * factor));
    }

    boolean isFinished(List<Double> cpuPerMessage) {
        return cpuPerMessage.size() >= stepsMax || (cpuPerMessage.size() >= stepsMin && isStable(cpuPerMessage));
    }

    /**
     * Returns whether the CPU time per message has stopped falling. Compares the medians of the last two windows of
     * steps, and counts a drop of at most 3% as stable. A window is a quarter of the steps, but at least four of them.
     * With fewer than eight steps, it is half of them.
     */
    static boolean isStable(List<Double> cpuPerMessage) {
        int steps = cpuPerMessage.size();
        if (steps < 2) {
            return false;
        }
        int window = Math.min(steps / 2, Math.max(WINDOW_STEPS_MIN, steps / 4));
        double last =
                MedianAndRange.of(cpuPerMessage.subList(steps - window, steps)).median();
        double before = MedianAndRange.of(cpuPerMessage.subList(steps - 2 * window, steps - window))
                .median();
        return last >= before * (1 - STABLE_CPU_DECREASE_MAX);
    }
}
