package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The guards and warnings of undelete, topic delete, seek and the retry settings. */
final class OperatorWarningsTest extends GrowingCluster {

    @Test
    void secondUndeleteDoesNotReplaceTheAlreadyRestoredTopicOrGroup() throws IOException {
        for (String replacedIn : List.of("g1", "g2")) {
            String name = "sales-" + replacedIn;
            createTopic(name + " --broker-group g1");
            runForJson("topic delete " + name + " --yes");
            createTopic(name + " --broker-group " + replacedIn);
            runForJson("topic undelete " + name + " --replace");

            assertFails(CliExitCodes.REJECTED, "topic undelete " + name + " --replace", "has already been restored");
            assertThat(runForJsonField("topic describe " + name, "brokerGroup")).isEqualTo("g1");
        }
        runForJson("topic undelete sales-g1 --replace --id "
                + deletedResourceIds("topic", "sales-g1", "g1").get(0));

        runForJson("group create audit --attempts 3");
        runForJson("group delete audit --yes");
        runForJson("group create audit --attempts 4");
        runForJson("group undelete audit --replace");
        assertFails(CliExitCodes.REJECTED, "group undelete audit --replace", "has already been restored");
        assertThat(runForJsonField("group describe audit", "attempts")).isEqualTo("3");
    }

    @Test
    void deletingAndReplacingAFifoTopicWarnsAboutOrder() throws IOException {
        runForJson("topic create steps --type fifo --broker-group g1");
        run("topic delete steps").assertErrContains("pause the topic's consumer groups");
        assertFails(CliExitCodes.OK, "topic delete steps --yes", "pause the topic's consumer groups");
        runForJson("topic create steps --type fifo --broker-group g1");
        runOk("g1", "produce steps -m placed --message-group order-42");

        assertFails(CliExitCodes.OK, "topic undelete steps --replace", "out of order");
    }

    @Test
    void seekAndStartPositionWarnThatBroadcastConsumersIgnoreThem() throws IOException {
        createTopic("prices --broker-group g1");

        assertFails(CliExitCodes.OK, "group create caches --from latest", "setConsumeFromWhere");
        assertFails(CliExitCodes.OK, "group seek caches prices --to-earliest", "offsets.json");
    }

    @Test
    void groupSettingsWarnIfAttemptsAreExhaustedBeforeBackoffStarts() {
        assertFails(
                CliExitCodes.OK,
                "group create payers --attempts 3 --delays 1s,10s,1m --if-all-fail wait",
                "within 11s");
        assertThat(runOk("g1", "group alter payers --attempts 4").err()).doesNotContain("warning");
        assertThat(runOk("g1", "group alter payers --attempts 2 --if-all-fail continue")
                        .err())
                .doesNotContain("warning");
    }
}
