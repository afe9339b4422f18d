package io.argosy.cli;

import static io.argosy.cli.TestClusters.simpleConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.client.ArgosyClient;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code argosy apply} with limits, other teams, running clients and deleted resources. Each test has its own team. */
final class ApplyOnSharedClusterTest extends ApplyCluster {

    private static final String PRUNE_OPTIONS = "--prune --yes";

    /** Creates a namespace, and a user of the same name that manages it and may see the topic {@code shared}. */
    private void createTenant(String name, String quotas) throws IOException {
        apply(0, OPERATOR, """
                namespaces: {TEAM: {reserve: 1MiB}}
                topics: [shared]
                users:
                  TEAM: {permissions: [manage topic:TEAM%*, manage group:TEAM%*, describe topic:shared],
                         secret-from: user.secret, QUOTAS}
                """.replace("TEAM", name).replace("QUOTAS", quotas), "");
    }

    @Test
    void tenantAtItsQuotaCanAlterAndReplaceResourcesButNotAddAny() throws IOException {
        createTenant("full", "topics: 1, groups: 1");
        String file =
                "{topics: {full%a: {broker-group: g1, reserve: 1MiB, retention: 4d}}, groups: {full%a: {attempts: 14}}}";
        apply(0, "full", file, "");
        apply(0, "full", file.replace('4', '5'), "");
        String renamed = file.replace("%a", "%b");

        apply(CliExitCodes.REJECTED, "full", renamed, "--dry-run")
                .assertErrContains(
                        "nothing was changed", "topic full%b: a reserve of 1MiB does not fit", "has reached its quota");
        assertThat(apply(0, "full", renamed, PRUNE_OPTIONS).out())
                .containsSubsequence("- topic full%a", "- group full%a", "+ topic full%b", "+ group full%b")
                .doesNotContain("shared");
    }

    @Test
    @LongRun
    void singleApplyCanShrinkReservedSpaceAndSpreadTopicsOverMoreBrokerGroups() throws IOException {
        createTenant("swap", "");
        apply(
                0,
                "swap",
                "topics: {swap%a: {broker-group: g1, reserve: 1MiB, type: fifo}, swap%b: {broker-group: g2, reserve: 1MiB}}",
                "");
        String file = "topics: {swap%a: &both {groups: 2, reserve: 512KiB, type: normal}, swap%b: *both}";

        apply(0, "swap", file, "");

        apply(0, "swap", file, "--check");
    }

    @Test
    void pruneKeepsTopicsWithIncomingOrDelayedMessages() throws IOException {
        createTenant("live", "");
        apply(0, "live", "topics: {live%sent: {queues: 300}, live%delayed: {}, live%idle: {}}", "");
        runAs("root", "produce live%delayed -m later --after 1h");
        Runnable send = () -> runAs("root", "produce live%sent -m now --queue 299");
        send.run();

        Run run = Run.runWithActionOnOutput("still sending", send, applyArgs("live", "{topics: {}}", PRUNE_OPTIONS))
                .assertExitCode(CliExitCodes.PARTIAL);

        run.assertOutContains("- topic live%idle", "1 change applied");
        run.assertErrContains("live%sent, because a producer", "live%delayed, because it has delayed messages");
    }

    @Test
    @LongRun
    void pruneKeepsATopicReadByAnotherTenantWithoutRevealingThatTenant() throws IOException {
        createTenant("read", "");
        apply(0, "read", "topics: [read%events]", "");
        try (ArgosyClient client = TestClusters.clientBuilder(endpoint())
                        .accessKey("root", Files.readString(directory.resolve(KEY_FILE)))
                        .build();
                SimpleConsumer consumer = simpleConsumer(client, "foreign", "read%events", Duration.ofMillis(10))) {
            await().untilAsserted(() -> {
                assertThat(consumer.receive(1, Duration.ofSeconds(30))).isEmpty();
                runAs(OPERATOR, "client list -o json").assertOutContains("read%events");
            });

            assertThat(apply(CliExitCodes.PARTIAL, "read", "{topics: {}}", PRUNE_OPTIONS)
                            .err())
                    .contains("because a connected client uses it")
                    .doesNotContain("foreign");
        }
    }

    @Test
    @LongRun
    void errorsAndWarningsGiveTenantsActionableAdvice() throws IOException {
        createTenant("hint", "queues: 2");
        runAs(OPERATOR, "acl grant hint publish topic:hint%*");
        runAs(OPERATOR, "acl grant hint subscribe topic:hint%*");

        assertThat(runRejected("export")).contains("--sections topics,groups");
        assertThat(runRejected("consume copy --until-end --namespace hint")).contains("topic create hint%copy");
        assertThat(runRejected("produce copy -m x --namespace hintt")).contains("there is no namespace hintt");
        assertThat(runRejected("produce copy -m x --namespace hint"))
                .contains("counts deleted topics", "topic delete --deleted")
                .containsOnlyOnce("FORBIDDEN")
                .doesNotContain("permission");

        runAs(OPERATOR, "user alter hint --queues 100");
        runAs("hint", "topic create hint%copy");
        for (String body : List.of("-m x", "--count 2")) {
            runAs("hint", "topic delete hint%copy --yes");
            runAs("hint", "produce copy --namespace hint " + body).assertErrContains("undelete --replace hint%copy");
        }
    }

    private String runRejected(String line) {
        return Run.of(args("hint", line)).assertExitCode(CliExitCodes.REJECTED).err();
    }

    @Test
    void auditLogRecordsTheUsersChanges() throws IOException {
        apply(0, OPERATOR, "users: {audited: {permissions: [manage topic:audited]}}", "");
        runAs(OPERATOR, "user secret audited --secret-from " + directory.resolve(KEY_FILE));
        apply(0, "audited", "topics: [audited]", "");

        assertThat(runAs(OPERATOR, "audit list --kind all").out())
                .contains("first secret of user audited")
                .doesNotContain("describe replica");
    }

    @Test
    void recreatingADeletedResourceSuggestsTheUndeleteCommand() throws IOException {
        createTenant("undo", "");
        String file = "{topics: {undo%t: {retention: 7d, broker-group: g1}}, groups: [undo%g]}";
        String topic = "topic undelete --replace undo%t";
        String group = "group undelete --replace undo%g";
        assertThat(apply(0, "undo", file, "").err()).doesNotContain("undelete");
        runAs("root", "produce undo%t -m kept");
        Run.runWithActionOnOutput(
                        "still sending",
                        () -> brokers.values().forEach(broker -> broker.advanceTime(Duration.ofMinutes(1))),
                        applyArgs("undo", "{topics: {}, groups: {}}", PRUNE_OPTIONS))
                .assertSucceeded();

        apply(0, "undo", file, "--dry-run").assertErrContains(topic, group);
        assertThat(apply(0, "undo", file, "").err()).containsOnlyOnce(topic).containsOnlyOnce(group);
        runAs("undo", topic).assertOutContains("restored with 1 message");
        runAs("undo", group);

        apply(0, "undo", "{topics: {}, groups: {}}", PRUNE_OPTIONS);
        runAs("undo", "topic create undo%t --broker-group g2").assertErrContains(topic);
        runAs("undo", "group create undo%g").assertErrContains(group);
    }

    @Test
    @LongRun
    void resourcesCreatedConcurrentlyWithApplyGetTheirSettings() throws IOException {
        String file = "{topics: {first: {}, raced: {retention: 7d}}, groups: {raced: {attempts: 20}}}";
        Runnable application = () -> List.of("topic", "group").forEach(kind -> runAs("root", kind + " create raced"));

        Run.runWithActionOnOutput("+ topic first", application, applyArgs(OPERATOR, file, ""))
                .assertSucceeded();

        apply(0, OPERATOR, file, "--check");
    }

    @Test
    @LongRun
    void reapplyingAnExportWithNonRoundValuesAndInternalTopicsChangesNothing() throws IOException {
        runAs(OPERATOR, "topic create odd --retention 90061001ms --reserve 1234567B");
        runAs(OPERATOR, "topic create %DLQ%odd");
        runAs(OPERATOR, "topic create %RETRY%odd");
        runAs(OPERATOR, "group create odd --delays 0s,1001ms --ack-timeout 30001ms");
        runAs(OPERATOR, "user create odd");
        runAs(OPERATOR, "user alter odd --certificates-since 2026-01-31T12:00:00.123Z");
        runAs(OPERATOR, "acl grant odd subscribe group:a|b*");

        assertThat(apply(0, OPERATOR, runAs(OPERATOR, "export").out(), "--prune --dry-run")
                        .out())
                .startsWith("no changes");
    }

    @Test
    @LongRun
    void namespaceWithACharacterIllegalInTopicNamesIsRejected() throws IOException {
        apply(CliExitCodes.USAGE, OPERATOR, "namespaces: [exam.ple]", "").assertErrContains("exam.ple");
    }
}
