package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class SerialRunnerTest {

    private final Queue<Runnable> pendingSteps = new ArrayDeque<>();
    private final List<String> executedSteps = new ArrayList<>();
    private final SerialRunner runner = new SerialRunner(this, () -> Optional.ofNullable(pendingSteps.poll()));

    @Test
    void reentrantStepFinishesBeforeTheNextStarts() {
        pendingSteps.add(() -> {
            pendingSteps.add(() -> executedSteps.add("second"));
            runner.run();
            executedSteps.add("first");
        });

        runner.run();

        assertThat(executedSteps).containsExactly("first", "second");
    }

    @Test
    void stepThatFailsBlocksNoOther() {
        pendingSteps.add(() -> {
            throw new IllegalStateException("broken");
        });
        pendingSteps.add(() -> executedSteps.add("behind it"));

        assertThatThrownBy(runner::run).hasMessage("broken");
        assertThat(executedSteps).containsExactly("behind it");

        pendingSteps.add(() -> executedSteps.add("later"));
        runner.run();
        assertThat(executedSteps).containsExactly("behind it", "later");
    }
}
