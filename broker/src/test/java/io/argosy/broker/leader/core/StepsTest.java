package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class StepsTest {

    private final Queue<Runnable> next = new ArrayDeque<>();
    private final List<String> taken = new ArrayList<>();
    private final Steps steps = new Steps(this, () -> Optional.ofNullable(next.poll()));

    @Test
    void aStepThatCallsBackEndsBeforeTheNextBegins() {
        next.add(() -> {
            next.add(() -> taken.add("second"));
            steps.take();
            taken.add("first");
        });

        steps.take();

        assertThat(taken).containsExactly("first", "second");
    }

    @Test
    void aStepThatFailsHoldsUpNoOther() {
        next.add(() -> {
            throw new IllegalStateException("broken");
        });
        next.add(() -> taken.add("behind it"));

        assertThatThrownBy(steps::take).hasMessage("broken");
        assertThat(taken).containsExactly("behind it");

        next.add(() -> taken.add("later"));
        steps.take();
        assertThat(taken).containsExactly("behind it", "later");
    }
}
