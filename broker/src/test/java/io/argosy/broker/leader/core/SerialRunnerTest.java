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
    private final List<String> executed = new ArrayList<>();
    private final SerialRunner runner = new SerialRunner(this, () -> Optional.ofNullable(pendingSteps.poll()));

    @Test
    void reentrantStepFinishesBeforeTheNextStarts() {
        pendingSteps.add(() -> {
            pendingSteps.add(() -> executed.add("second"));
            runner.run();
            executed.add("first");
        });

        runner.run();

        assertThat(executed).containsExactly("first", "second");
    }

    @Test
    void stepThatFailsBlocksNoOther() {
        pendingSteps.add(() -> {
            throw new IllegalStateException("broken");
        });
        pendingSteps.add(() -> executed.add("behind it"));

        assertThatThrownBy(runner::run).hasMessage("broken");
        assertThat(executed).containsExactly("behind it");

        pendingSteps.add(() -> executed.add("later"));
        runner.run();
        assertThat(executed).containsExactly("behind it", "later");
    }
}
