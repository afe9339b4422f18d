package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.MatrixConsumers.Kind;
import io.argosy.chaos.OperatorMatrix.Command;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The part of the {@link OperatorMatrix} that needs no further process. */
@ExtendWith(SharedCluster.class)
class OperatorMatrixQuickIT {

    @Test
    void commandsTakeEffectOnPullConsumersOrAreRejected(TestCluster cluster) throws Exception {
        try (OperatorMatrix matrix = new OperatorMatrix(cluster, "matrix", "4.9.8")) {
            var commands = EnumSet.of(
                    Command.SEEK, Command.PAUSE, Command.DLQ_MOVE, Command.FROM_LATEST, Command.RECREATE_TOPIC);
            assertThat(matrix.runAndCollectFailures(commands, EnumSet.of(Kind.ARGOSY_PULL)))
                    .isEmpty();
        }
    }
}
