package io.argosy.cli;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes a topic and a consumer group with dots through the commands, and so through the name server and the client. */
@LongRun
final class DottedNameCommandsTest extends ClusterPerClass {
    @ParameterizedTest
    @ValueSource(strings = {"shop.clicks", "1.10", ".inf", "team%a..b."})
    void nameWorksInEveryCommand(String name) throws IOException {
        runOk("topic create --queues 1", name);
        runOk("group create --attempts 3", name);
        runOk("produce -m click", name);
        runOk("group seek --to-earliest", name, name);
        runOk("dlq move", name, name, "0", "0");
        runOk("topic list").assertOutContains("%DLQ%" + name);
        runOk("dlq redrive", name);
        runOk("consume --count 1 --group", name, name).assertOutContains("click");

        String exported = runOk("export").assertOutContains(name).out();
        runOk(
                "apply --check -f",
                Files.writeString(directory.resolve("cluster.yaml"), exported).toString());
    }
}
