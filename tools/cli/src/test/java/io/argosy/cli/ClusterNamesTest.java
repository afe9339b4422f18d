package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Name suggestions, completions and lists. The tests retry, because the CLI omits names that take over 3 s to get. */
final class ClusterNamesTest extends ClusterPerClass {

    @BeforeAll
    void start() {
        runOk("topic create orders --queues 1");
        runOk("group create warehouse");
    }

    @Test
    void mistypedNameGetsASuggestion() {
        await().untilAsserted(() -> run("topic describe ordres").assertErrContains("Did you mean: orders?"));
        await().untilAsserted(() -> run("consume ordres --until-end").assertErrContains("Did you mean: orders?"));
        await().untilAsserted(() -> run("group explain warehose").assertErrContains("Did you mean: warehouse?"));
        await().untilAsserted(
                        () -> run("group seek warehouse order --to-latest").assertErrContains("Did you mean: orders?"));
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

        run("group list -o json").assertOutContains("%REDRIVE%billing");
        assertThat(run("group list").out()).contains("billing").doesNotContain("%REDRIVE%");
        await().untilAsserted(() ->
                assertThat(completions("group", "describe")).contains("billing").doesNotContain("%REDRIVE%billing"));
    }

    private List<String> completions(String... words) {
        return Run.runWithOptions(Run.operatorArgs(cluster, "generate-completion --names --"), words)
                .lines();
    }
}
