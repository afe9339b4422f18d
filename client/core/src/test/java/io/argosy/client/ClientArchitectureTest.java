package io.argosy.client;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.grpc.ClientCall;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;

/** Confines gRPC calls and timers to one class each, and enforces the dependencies between the client's packages. */
final class ClientArchitectureTest {

    private static final JavaClasses CLASSES = new ClassFileImporter().importPath("target/classes");

    @Test
    void onlyOneClassUsesRawGrpcCalls() {
        noClasses()
                .that()
                .haveNameNotMatching("io\\.argosy\\.client\\.internal\\.GrpcCall(\\$.*)?")
                .should()
                .dependOnClassesThat(areSubtypesOf(ClientCall.class))
                .check(CLASSES);
    }

    @Test
    void onlyOneClassSchedulesTimerTasks() {
        noClasses()
                .that()
                .haveNameNotMatching("io\\.argosy\\.client\\.internal\\.TimerThread(\\$.*)?")
                .should()
                .dependOnClassesThat(areSubtypesOf(ScheduledExecutorService.class))
                .check(CLASSES);
    }

    @Test
    void batchAndOrderedSendersAreIndependent() {
        slices().matching("io.argosy.client.internal.(*)")
                .should()
                .notDependOnEachOther()
                .ignoreDependency(alwaysTrue(), resideInAPackage("io.argosy.client.internal.send"))
                .check(CLASSES);
    }

    @Test
    void connectionLayerDoesNotDependOnProducersOrConsumers() {
        noClasses()
                .that()
                .resideInAPackage("io.argosy.client.internal")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.argosy.client", "io.argosy.client.internal.*")
                .check(CLASSES);
    }

    @Test
    void internalPackagesDoNotDependOnProducersOrConsumers() {
        noClasses()
                .that()
                .resideInAPackage("io.argosy.client.internal..")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(
                        ArgosyClient.class,
                        Producer.class,
                        PullConsumer.class,
                        PushConsumer.class,
                        SimpleConsumer.class)
                .check(CLASSES);
    }

    @Test
    void messageDoesNotDependOnTheClassesThatSendIt() {
        noClasses()
                .that()
                .belongToAnyOf(Message.class)
                .should()
                .accessClassesThat(
                        resideInAPackage("io.argosy.client.internal.*").or(areSubtypesOf(Producer.class)))
                .check(CLASSES);
    }

    private static DescribedPredicate<JavaClass> areSubtypesOf(Class<?> supertype) {
        return DescribedPredicate.describe(
                "are subtypes of " + supertype.getName(), type -> supertype.isAssignableFrom(type.reflect()));
    }
}
