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

    private final Queue<Runnable> next = new ArrayDeque<>();
    private final List<String> taken = new ArrayList<>();
    private final SerialRunner steps = new SerialRunner(this, () -> Optional.ofNullable(next.poll()));

    @Test
    void aStepThatCallsBackEndsBeforeTheNextBegins() {
        next.add(() -> {
            next.add(() -> taken.add("second"));
            steps.run();
            taken.add("first");
        });

        steps.run();

        assertThat(taken).containsExactly("first", "second");
    }

    @Test
    void aStepThatFailsHoldsUpNoOther() {
        next.add(() -> {
            throw new IllegalStateException("broken");
        });
        next.add(() -> taken.add("behind it"));

        assertThatThrownBy(steps::run).hasMessage("broken");
        assertThat(taken).containsExactly("behind it");

        next.add(() -> taken.add("later"));
        steps.run();
        assertThat(taken).containsExactly("behind it", "later");
    }
}
