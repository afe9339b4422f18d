package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Which topic and consumer group names the CLI suggests, completes and lists. The CLI omits suggestions and completions that take more than three seconds, so the tests wait for them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ClusterNamesTest {

    @TempDir
    private static Path directory;

    private DevCluster cluster;

    @BeforeAll
    void start() {
        cluster = TestClusters.start(directory, DevPorts::alone);
        runOk("topic create orders --queues 1");
        runOk("group create warehouse");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void mistypedNameGetsASuggestion() {
        await().untilAsserted(
                        () -> assertThat(run("topic describe ordres").err()).contains("Did you mean: orders?"));
        await().untilAsserted(() ->
                assertThat(run("consume ordres --until-end").err()).contains("Did you mean: orders?"));
        await().untilAsserted(
                        () -> assertThat(run("group explain warehose").err()).contains("Did you mean: warehouse?"));
        await().untilAsserted(() ->
                assertThat(run("group seek warehouse order --to-latest").err()).contains("Did you mean: orders?"));
        assertThat(run("topic describe zzzzzz").err()).contains("no topic").doesNotContain("Did you mean");
    }

    @Test
    void shellCompletionOffersNamesOfTheArgumentsResourceType() {
        await().untilAsserted(() ->
                assertThat(completions("produce")).contains("orders").doesNotContain("warehouse"));
        await().untilAsserted(() ->
                assertThat(completions("group", "seek")).contains("warehouse").doesNotContain("orders"));
        await().untilAsserted(() ->
                assertThat(completions("group", "seek", "warehouse")).contains("orders"));
        await().untilAsserted(
                        () -> assertThat(completions("consume", "orders", "-g")).contains("warehouse"));
        assertThat(completions("topic", "create")).isEmpty();
    }

    @Test
    void internalGroupOfARedriveAppearsOnlyInMachineReadableOutput() {
        runOk("produce orders -m first");
        runOk("consume orders -g billing --count 1");
        runOk("produce orders -m second");
        runOk("dlq move billing orders 0 1");
        runOk("dlq redrive billing");

        assertThat(run("group list -o json").out()).contains("%REDRIVE%billing");
        assertThat(run("group list").out()).contains("billing").doesNotContain("%REDRIVE%");
        await().untilAsserted(() ->
                assertThat(completions("group", "describe")).contains("billing").doesNotContain("%REDRIVE%billing"));
    }

    private void runOk(String line) {
        run(line).assertSucceeded();
    }

    private Run run(String line) {
        return Run.asOperator(cluster, line.split(" ", -1));
    }

    private List<String> completions(String... words) {
        List<String> line = new ArrayList<>(List.of("generate-completion", "--names", "--"));
        line.addAll(List.of(
                "-e", cluster.endpoints(), "--secret-file", cluster.secretFile().toString()));
        line.addAll(List.of(words));
        return Run.of(line.toArray(String[]::new)).out().lines().toList();
    }
}
