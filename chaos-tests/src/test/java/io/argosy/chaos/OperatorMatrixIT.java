package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.MatrixConsumers.Kind;
import io.argosy.chaos.OperatorMatrix.Command;
import io.argosy.wire.testing.LongRun;
import java.util.EnumSet;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The whole {@link OperatorMatrix}, on one replica. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@LongRun
class OperatorMatrixIT {

    @AutoClose
    private TestCluster cluster;

    @BeforeAll
    void start() {
        cluster = TestCluster.start("operator-matrix", 1, Map.of());
    }

    @Test
    void everyCommandTakesEffectOrIsRejected() throws Exception {
        try (OperatorMatrix matrix = new OperatorMatrix(cluster, "all", "4.9.8")) {
            assertThat(matrix.runAndCollectFailures(EnumSet.allOf(Command.class), EnumSet.allOf(Kind.class)))
                    .isEmpty();
        }
    }

    /** Leaves out the consumers that do not use the remoting client library. */
    @Test
    void everyCommandTakesEffectOnRemotingClientsOfVersion5OrIsRejected() throws Exception {
        try (OperatorMatrix matrix = new OperatorMatrix(cluster, "v5", "5.3.3")) {
            assertThat(matrix.runAndCollectFailures(
                            EnumSet.allOf(Command.class), EnumSet.range(Kind.REMOTING_PUSH, Kind.LITE_PULL)))
                    .isEmpty();
        }
    }
}
