package io.argosy.raft.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Whether every mutant still fits its source; killing them takes longer, see docs/internals/testing.md. */
class MutantListTest {

    private static final Path MODULE = Path.of("");

    @Test
    void everyMutantAppliesToItsSource() throws IOException {
        List<Mutant> all = mutants();
        assertThat(all).hasSizeGreaterThan(50);
        for (Mutant mutant : all) {
            String source = sourceOf(mutant);
            assertThat(mutant.applyTo(source)).isNotEqualTo(source);
        }
    }

    @Test
    @LongRun
    void everyMutantCompiles() throws IOException {
        List<Round> rounds = new ArrayList<>();
        for (Mutant mutant : mutants()) {
            String source = sourceOf(mutant);
            if (rounds.stream().noneMatch(round -> round.tryAdd(mutant, source))) {
                Round next = new Round();
                rounds.add(next);
                assertThat(next.tryAdd(mutant, source)).isTrue();
            }
        }
        rounds.forEach(Round::assertThatItCompiles);
    }

    @Test
    void everyTestNamedByAMutantIsRunnable() throws IOException, ReflectiveOperationException {
        for (Mutant mutant : mutants()) {
            if (mutant.killingTest().isPresent()) {
                String script = mutant.killingTest().get();
                int dot = script.lastIndexOf('.');
                assertThat(MutantDetector.canRun(script.substring(0, dot), script.substring(dot + 1)))
                        .as(script)
                        .isTrue();
            }
        }
    }

    private static List<Mutant> mutants() throws IOException {
        return Mutant.loadAll(MODULE.resolve("src/test/mutants/mutants.txt"));
    }

    private static String sourceOf(Mutant mutant) throws IOException {
        return Files.readString(MODULE.resolve("src/main/java/io/argosy/raft").resolve(mutant.file()));
    }

    /** Mutants that change different places compile together, and there are far fewer rounds than mutants. */
    private static final class Round {

        private final Map<String, String> sources = new HashMap<>();
        private final List<Map.Entry<Mutant, String>> mutants = new ArrayList<>();

        boolean tryAdd(Mutant mutant, String source) {
            String soFar = sources.getOrDefault(mutant.className(), source);
            if (!mutant.appliesTo(soFar)) {
                return false;
            }
            sources.put(mutant.className(), mutant.applyTo(soFar));
            mutants.add(Map.entry(mutant, source));
            return true;
        }

        /** Two valid mutants may not compile together, so a round that fails is split until one mutant is left. */
        void assertThatItCompiles() {
            try {
                assertThat(MutatedClasses.of("io.argosy.raft.", sources)).isNotNull();
            } catch (IllegalStateException e) {
                if (mutants.size() == 1) {
                    throw e;
                }
                int middle = mutants.size() / 2;
                for (var mutants : List.of(mutants.subList(0, middle), mutants.subList(middle, mutants.size()))) {
                    Round half = new Round();
                    mutants.forEach(entry -> assertThat(half.tryAdd(entry.getKey(), entry.getValue()))
                            .isTrue());
                    half.assertThatItCompiles();
                }
            }
        }
    }
}
