package io.argosy.cli.combination;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Lets the sequences of one test class share their clusters. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CombinationTestBase {

    SequenceRunner runner;

    @BeforeAll
    void createRunner(@TempDir Path root) {
        runner = new SequenceRunner(root);
    }

    @AfterAll
    void stopCluster() {
        runner.stopSite();
    }
}
