package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.proto.v1.BrokerGroupStage;
import io.argosy.proto.v1.ChangeStageRequest;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Producers omit the queues of a draining broker group, so no copy may be opened there. */
final class DrainDuringMigrationTest extends MigrationFixture {

    private static final String REMEDY = "'argosy broker-group undrain g2'";

    @BeforeEach
    void createTopicOnBothBrokers() {
        a().create(topic, 1).send(topic, 0, 1);
        b().create(topic, 1).send(topic, 0, 1);
    }

    @AfterEach
    void undrain() {
        site.run("broker-group undrain g2").assertSucceeded();
    }

    /** Omits the command's check, which a copy can begin just after. */
    private static void drain() {
        var request = ChangeStageRequest.newBuilder()
                .setStage(BrokerGroupStage.BROKER_GROUP_STAGE_LEAVING)
                .build();
        try (AdminClient admin = site.openAdminClient()) {
            admin.request(admin.group("g2"), stub -> stub.changeStage(request));
            await().until(() -> admin.group("g2").leaving());
        }
    }

    @Test
    void noCopyBeginsInADrainingBrokerGroup() {
        drain();

        assertThatThrownBy(this::follow).hasMessageContainingAll(topic, REMEDY);

        assertThat(target.describe(List.of(topic))).isEmpty();
    }

    @Test
    void brokerGroupWithACopyIsNotDrained() {
        follow();

        site.run("broker-group drain g2").assertFailed(CliExitCodes.REJECTED, "is being copied to it from RocketMQ");

        assertThat(verify().problems()).isEmpty();
    }

    @Test
    void drainThatBeginsAfterTheSealFailsTheProof() {
        follow();
        source.beforeRequest = request -> {
            if (request.equals("seal")) {
                drain();
            }
        };

        assertThatThrownBy(this::cutOver).hasMessageContainingAll(REMEDY, "RocketMQ is unsealed");

        assertThat(verify().problems()).singleElement().asString().contains(REMEDY);
        source.beforeRequest = _ -> {};
        undrain();
        cutOver();
        assertThat(bodies(topic, "g2", 0)).hasSize(1);
    }
}
