package io.argosy.cli.combination;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.backup.Site;
import io.argosy.wire.testing.LongRun;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Applies fixed sequences of {@link Operation}s, which random seeds would rarely reach. */
class ScriptedCombinationTest extends CombinationTestBase {

    @Test
    void transactionsSpanBrokerGroupsThroughAFailoverAndCompaction() throws Exception {
        runner.verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send with Kafka, open a transaction, stage an offset, change the leader, send in a transaction, commit, open a transaction, abort, compact");
    }

    @Test
    void combinedSendsAndZeroCopyFetchesWorkThroughAFailoverAndCompaction() throws Exception {
        runner.verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send a large Kafka batch, send singly with remoting, change the leader, compact, send a large Kafka batch, send with Kafka");

        Path replicas = requireNonNull(
                runner.site().config(Site.firstGroupReplica(1)).dataDir().getParent());
        // The replicas delete files during the search.
        await().ignoreException(UncheckedIOException.class).until(() -> {
            try (Stream<Path> files = Files.walk(replicas)) {
                return files.anyMatch(file -> file.toString().endsWith(".sent"));
            }
        });
    }

    @Test
    void transactionsStayWholeThroughFailoversOfCoordinatorAndParticipantAndAnOutage() throws Exception {
        runner.verifyScript(
                Layout.BOTH_REPLICATED,
                "open a transaction, kill the coordinator's leader, send in a transaction, kill a participant's leader,"
                        + " stop a participant, commit, dead-letter in one broker group, use the spread topic with Kafka");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource
    void stagedOffsetsAndPaymentsSurviveAnOutageOfEachBrokerGroup(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "send with Kafka, retry a payment, open a transaction, stage an offset, stop the coordinator,"
                        + " send in a transaction, stop a participant, commit, compact, finish the payments");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_PARTICIPANT", "BOTH_REPLICATED"})
    void kafkaConsumersContinueThroughOutagesAndSeeSpreadTopicsAndAllDeadLetters(Layout mapped) throws Exception {
        runner.verifyScript(
                mapped,
                "send with Kafka, send to the spread topic with Argosy, dead-letter in one broker group,"
                        + " restart a consumer while a participant is down, use the spread topic with Kafka, dead-letter in one broker group,"
                        + " restore, dead-letter in one broker group, restart a consumer while a participant is down,"
                        + " use the spread topic with Kafka");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_COORDINATOR", "BOTH_REPLICATED"})
    void latestConsumerGroupKeepsItsStartThroughFailoversOffloadingAndARestore(Layout mapped) throws Exception {
        runner.verifyScript(
                mapped,
                "send with Kafka, start at the latest message in one broker group, send to the spread topic with Argosy,"
                        + " kill the coordinator's leader, read all broker groups from that start,"
                        + " start at the latest message in one broker group, send to the spread topic with Argosy,"
                        + " offload the log, evict offloaded files, restore, read all broker groups from that start");
    }

    @Test
    void retriesAndDeadLettersSurviveAFullStorage() throws Exception {
        runner.verifyScript(
                Layout.ONE_BROKER_GROUP,
                "open a transaction, retry a payment, dead-letter payments, retry a payment, dead-letter payments,"
                        + " fill the storage, change the leader, commit, finish the payments");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void absentConsumerGroupGetsItsBacklogAfterAFullStorageAndARestore(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "send with Kafka, retry a payment, leave a consumer group absent, dead-letter payments, fill the storage,"
                        + " restart a replica and make it lead, restore, finish the payments");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_COORDINATOR", "REPLICATED_PARTICIPANT"})
    void transactionsStayWholeThroughAHandOverAndARestore(Layout mapped) throws Exception {
        runner.verifyScript(
                mapped,
                "open a transaction, send in a transaction, stage an offset, hand over, send in a transaction, commit, compact,"
                        + " open a transaction, stage an offset, restore, open a transaction, delete the topic, commit, undelete the topic");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void tokensLogInThroughAFailoverAHandOverAndARestore(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "log in with a new key, send with Argosy, change the leader, hand over, send with Argosy, restore,"
                        + " send with Argosy, log in with a new key, restart a replica and make it lead, compact");
    }

    @LongRun
    @Test
    void importedMessagesAreReadBackFromOffloadedFiles() throws Exception {
        runner.verifyScript(
                Layout.ONE_BROKER_GROUP,
                "import from RocketMQ, send singly with remoting, offload the log, evict offloaded files");
    }

    @Test
    void importedMessagesKeepTheirOffsetsAndTimesThroughAMoveToHistory() throws Exception {
        runner.verifyScript(
                Layout.ONE_BROKER_GROUP,
                "send with Kafka, import from RocketMQ, import from RocketMQ, import from RocketMQ, move to history, change the leader,"
                        + " import from RocketMQ, import from RocketMQ, open the imported topic, import a due message");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void importContinuesThroughAFullStorageARestartAndARestore(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "send with Kafka, retry a payment, import from RocketMQ, fill the storage, restart a replica and make it lead,"
                        + " import from RocketMQ, restore, import from RocketMQ, open the imported topic, import a due message,"
                        + " hand over, import a due message, move to history");
    }

    @Test
    void recalledMessagesAndSkippedRetriesStayCanceledThroughAFailoverAndAMoveToHistory() throws Exception {
        runner.verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send with Kafka, recall a retried send, skip a pending retry, change the leader, deliver the reminders,"
                        + " recall a retried send, move to history, deliver the reminders");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void recalledMessagesAndSkippedRetriesStayCanceledThroughAFullStorageAndARestore(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "retry a payment, recall a retried send, skip a pending retry, fill the storage, restore, recall a retried send,"
                        + " hand over, stop the coordinator, recall a retried send, deliver the reminders");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void scramPasswordsLogInThroughAFailoverAHandOverAndARestore(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "set a SCRAM password, change the leader, set a SCRAM password, hand over, set a SCRAM password, restore,"
                        + " set a SCRAM password, restart a replica and make it lead");
    }

    @Test
    void shareConsumersKeepTheirDecisionsThroughTransactionsCompactionAndAnOutage() throws Exception {
        runner.verifyScript(
                Layout.REPLICATED_COORDINATOR,
                "send with Kafka, open a transaction, send with Argosy, run a share consumer, abort, open a transaction, commit,"
                        + " run a share consumer while a participant is down, send with Kafka, compact, change the leader,"
                        + " run a share consumer");
    }

    @Test
    void shareConsumerThatStaysOpenThroughAFailoverFinishesItsRecords() throws Exception {
        runner.verifyScript(
                Layout.ONE_BROKER_GROUP,
                "send with Kafka, run a share consumer, send with Kafka, send with Argosy,"
                        + " run a share consumer through a failover, run a share consumer");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"REPLICATED_COORDINATOR", "REPLICATED_PARTICIPANT"})
    void shareConsumersStayOpenThroughFailoversOfCoordinatorAndParticipant(Layout mapped) throws Exception {
        runner.verifyScript(
                mapped,
                "send with Kafka, open a transaction, send with Kafka, run a share consumer through a failover, commit,"
                        + " send with Kafka, run a share consumer through a failover, run a share consumer");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void shareConsumersKeepTheirDecisionsThroughAFullStorageAndARestore(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "send with Kafka, send with Kafka, run a share consumer, retry a payment, fill the storage, cut for space,"
                        + " send with Kafka, run a share consumer, open a transaction, restore, send with remoting, run a share consumer,"
                        + " truncate, move to history, run a share consumer");
    }

    @Test
    void everyReaderMeetsOffloadedFilesWithEmptyCaches() throws Exception {
        runner.verifyScript(
                Layout.ONE_BROKER_GROUP,
                "send with Kafka, open a transaction, send with remoting, abort, retry a payment, dead-letter payments,"
                        + " open a transaction, offload the log, evict offloaded files, commit, run a share consumer, truncate,"
                        + " finish the payments, switch offloading off");
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = {"ONE_BROKER_GROUP", "REPLICATED_PARTICIPANT"})
    void offloadedFilesSurviveFailoversARestoreAHandOverAndCompaction(Layout wanted) throws Exception {
        runner.verifyScript(
                wanted,
                "send with Kafka, send with gRPC, run a share consumer, import from RocketMQ, move to history, skip a pending retry,"
                        + " offload the log, evict offloaded files, change the leader, cut for space, restore, send a large Kafka batch,"
                        + " offload the log, hand over, compact, run a share consumer");
    }
}
