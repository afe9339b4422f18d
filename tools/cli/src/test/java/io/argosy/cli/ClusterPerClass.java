package io.argosy.cli;

import io.argosy.admin.AdminClient;
import io.argosy.client.ArgosyClient;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The base of test classes whose tests share one cluster, which has a single replica by default. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ClusterPerClass {

    protected Path directory;
    protected DevCluster cluster;
    protected ArgosyClient client;

    @BeforeAll
    protected final void startCluster(@TempDir Path temporary) {
        directory = temporary;
        cluster = newCluster();
        client = TestClusters.client(cluster.endpoints());
    }

    protected DevCluster newCluster() {
        return TestClusters.start(directory.resolve("data"), DevPorts::alone);
    }

    @AfterAll
    protected final void stopCluster() {
        client.close();
        cluster.close();
    }

    protected final Run run(String... args) {
        return Run.asOperator(cluster, args);
    }

    protected final Run runOk(String... args) {
        return run(args).assertSucceeded();
    }

    protected final AdminClient adminClient() {
        return Run.connectionOptions(Run.operatorArgs(cluster)).openAdminClient(TestClusters.TIMEOUT);
    }
}
