package io.argosy.broker.log;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.targetOwner;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static io.argosy.broker.ProductionClasses.CLASSES;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.RaftNode.LogReader;
import org.junit.jupiter.api.Test;

/** Checks that {@link MessageLog} is the broker's only reader of Raft log entries. */
class MessageLogArchitectureTest {

    @Test
    void onlyMessageLogReadsFromRaft() {
        noClasses()
                .that()
                .doNotBelongToAnyOf(MessageLog.class)
                .should()
                .accessTargetWhere(targetOwner(assignableTo(LogReader.class)))
                .check(CLASSES);
    }

    @Test
    void messageLogIsCreatedInOnePlace() {
        assertThat(CLASSES.get(MessageLog.class).getConstructorCallsToSelf()).hasSize(1);
    }

    @Test
    void logPackageDependsOnNoOtherBrokerPackage() {
        String log = MessageLog.class.getPackageName();

        noClasses()
                .that()
                .resideInAPackage(log)
                .should()
                .dependOnClassesThat(resideInAPackage("io.argosy.broker..").and(resideOutsideOfPackage(log)))
                .check(CLASSES);
    }
}
