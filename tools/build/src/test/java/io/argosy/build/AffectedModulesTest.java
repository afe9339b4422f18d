package io.argosy.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Uses the modules of this project. */
class AffectedModulesTest {

    private final List<MavenModule> modules;

    AffectedModulesTest() throws IOException {
        modules = MavenModule.list(Path.of("../.."));
    }

    @Test
    void everyModuleIsListedAfterItsDependencies() {
        for (int i = 0; i < modules.size(); i++) {
            assertThat(modules.subList(i, modules.size())).noneMatch(modules.get(i)::dependsOn);
        }
    }

    @Test
    void codeAffectsDirectAndIndirectUsers() throws IOException {
        assertThat(affectedBy("broker/src/main/java/Deleted.java"))
                .contains("broker", "embedded", "client/spring", "chaos-tests")
                .doesNotContain("raft", "client/core", "libs/wire");
        assertThat(affectedBy("libs/archive-s3/pom.xml")).contains("tools/cli").doesNotContain("libs/archive");
    }

    @Test
    void testCodeAffectsOnlyTheModulesThatUseOrCheckIt() throws IOException {
        assertThat(affectedBy("raft/src/test/java/Fake.java")).containsExactly("raft", "broker", "examples");
    }

    @Test
    void documentAffectsTheModulesThatReadDocuments() throws IOException {
        assertThat(affectedBy("README.md")).contains("broker", "examples").doesNotContain("libs/archive-s3");
    }

    @Test
    void fileOutsideTheModulesAffectsAllAndNoChangeAffectsNone() throws IOException {
        assertThat(affectedBy("scripts/jvm.sh")).hasSameSizeAs(modules);
        assertThat(affectedBy()).isEmpty();
    }

    private List<String> affectedBy(String... files) throws IOException {
        return AffectedModules.of(modules, List.of(files));
    }
}
