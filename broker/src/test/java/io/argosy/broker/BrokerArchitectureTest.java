package io.argosy.broker;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.RandomAccessFile;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Holds the three floors of this module (ARCHITECTURE.md): what is equal on every replica, what a leader decides on top
 * of it, and the doors that move bytes. A floor knows only those below it. Changing a rule here is a design discussion.
 */
class BrokerArchitectureTest {

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.argosy.broker");

    private static final String[] REPLICATED = floor("state");
    private static final String[] LEADING = floor("leader");
    private static final String[] DOORS = floor("protocol", "metrics", "log.search");

    @Test
    void theReplicatedFloorKnowsNoOther() {
        noClasses()
                .that()
                .resideInAnyPackage(REPLICATED)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(LEADING)
                .orShould()
                .dependOnClassesThat()
                .resideInAnyPackage(DOORS)
                .check(CLASSES);
    }

    @Test
    void leadingKnowsNoDoor() {
        noClasses()
                .that()
                .resideInAnyPackage(LEADING)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(DOORS)
                .check(CLASSES);
    }

    @Test
    void everyFolderIsOnAFloor() {
        String[] all = Stream.of(REPLICATED, LEADING, DOORS, new String[] {"io.argosy.broker", "io.argosy.broker.log"})
                .flatMap(Stream::of)
                .toArray(String[]::new);

        classes().should().resideInAnyPackage(all).check(CLASSES);
    }

    /** Followers, restarts and snapshots must come to equal bytes. */
    @Test
    void theReplicatedFloorIsGivenItsTimeAndKnowsNoChance() {
        noClasses()
                .that()
                .resideInAnyPackage(REPLICATED)
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(Instant.class, "now")
                .orShould()
                .callMethod(InstantSource.class, "system")
                .orShould()
                .dependOnClassesThat()
                .areAssignableTo(Clock.class)
                .orShould()
                .dependOnClassesThat()
                .areAssignableTo(RandomGenerator.class)
                .orShould()
                .callMethod(Math.class, "random")
                .orShould()
                .callMethod(UUID.class, "randomUUID")
                .check(CLASSES);
    }

    @Test
    void theReplicatedFloorHasNoThreadsAndNoWireMessages() {
        noClasses()
                .that()
                .resideInAnyPackage(REPLICATED)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.argosy.proto..", "apache.rocketmq.v2..", "io.grpc..", "java.net..")
                .orShould()
                .dependOnClassesThat()
                .areAssignableTo(Thread.class)
                .orShould()
                .dependOnClassesThat()
                .areAssignableTo(Executor.class)
                .check(CLASSES);
    }

    @Test
    void onTheReplicatedFloorTheStateAloneHasFiles() {
        noClasses()
                .that()
                .resideInAnyPackage(REPLICATED)
                .and()
                .resideOutsideOfPackage("io.argosy.broker.state.store..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.nio.file..", "java.nio.channels..")
                .orShould()
                .dependOnClassesThat()
                .belongToAnyOf(File.class, FileInputStream.class, FileOutputStream.class, RandomAccessFile.class)
                .check(CLASSES);
    }

    private static String[] floor(String... packages) {
        String[] names = new String[packages.length];
        for (int i = 0; i < packages.length; i++) {
            names[i] = "io.argosy.broker." + packages[i] + "..";
        }
        return names;
    }
}
