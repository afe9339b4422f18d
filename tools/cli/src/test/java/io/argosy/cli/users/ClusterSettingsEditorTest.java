package io.argosy.cli.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterSettingsGroups;
import io.argosy.cli.Run;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes users and permissions while the home broker group, or another one, is failing. */
final class ClusterSettingsEditorTest {

    @TempDir
    private Path directory;

    @AutoClose
    private ClusterSettingsGroups groups;

    @BeforeEach
    void start() throws IOException {
        groups = new ClusterSettingsGroups(directory, "a", "b");
    }

    private Run runOk(String... words) {
        return groups.run(words).assertSucceeded();
    }

    private static ClusterSettings withAnotherUser(ClusterSettings settings) {
        return settings.toBuilder()
                .addUsers(User.newBuilder().setName("another"))
                .build();
    }

    private void assertUserSecretCount(int count) {
        assertThat(groups.group("a").settings().getUsersList())
                .filteredOn(user -> user.getName().equals("shop"))
                .singleElement()
                .satisfies(shop -> assertThat(shop.getSecretsCount()).isEqualTo(count));
    }

    @Test
    void namespaceReservedSpaceIsRejectedUnlessAllBrokerGroupsEnforceIt() {
        runOk("namespace create shop");

        groups.run("namespace alter shop --reserve 1MiB").assertErrContains("nothing was changed", "feature level 16");

        assertThat(groups.group("a").settings().getNamespaceReservesMap()).isEmpty();
    }

    @Test
    void delayLevelsAreRejectedUnlessAllBrokerGroupsApplyThem() {
        groups.run("cluster delay-levels 1d").assertErrContains("nothing was changed", "feature level 22");
        runOk("cluster delay-levels default");
    }

    @Test
    void queueQuotaIsRejectedUnlessAllBrokerGroupsEnforceIt() {
        runOk("user create shop");

        groups.run("user alter shop --queues 5").assertErrContains("nothing was changed", "feature level 17");
    }

    @Test
    void tenantLimitsAreRejectedUnlessAllBrokerGroupsEnforceThem() {
        runOk("user create shop");
        runOk("user alter shop --topics 5");
        groups.group("b").ignoreTenantLimits();
        ClusterSettings before = groups.group("a").settings();

        for (String command : new String[] {
            "user alter shop --topics 6",
            "user alter shop --groups 5",
            "user alter shop --remoting-admin false",
            "user create other --remoting-admin false"
        }) {
            groups.run(command).assertErrContains("feature level 13", "broker group b");
        }

        assertThat(groups.group("a").settings()).isEqualTo(before);
        runOk("user alter shop --connections 5");
        runOk("user alter shop --topics none");
    }

    @Test
    void secretIsPrintedAlthoughTheLeaderDiedBeforeItCouldAnswer() {
        groups.group("a").loseLeaderInNextChange(settings -> settings);
        runOk("user create shop").assertOutContains("secret key");
        assertUserSecretCount(1);

        groups.group("a").loseLeaderInNextChange(settings -> settings);
        runOk("user secret shop").assertOutContains("secret key");
        assertUserSecretCount(2);
    }

    /** Users who migrate from RocketMQ may have short secrets. */
    @Test
    void shortSecretIsAcceptedWithAWarning() throws IOException {
        Path file = Files.writeString(directory.resolve("given"), "12345678");

        runOk("user create shop --secret-from", file.toString())
                .assertErrContains("warning: a secret of 8 characters can be guessed");
        assertUserSecretCount(1);
        Files.writeString(file, "\n");
        groups.run("user create other --secret-from", file.toString()).assertErrContains("given is empty");
    }

    @Test
    void unknownUserIsReported() {
        runOk("user create shop");

        groups.run("acl test shopp publish topic:orders").assertErrContains("there is no user 'shopp'");
        groups.run("acl list shopp").assertErrContains("there is no user 'shopp'");
        assertThat(runOk("acl list shop").err()).isEmpty();
    }

    @Test
    void newSecretIsPrintedDespiteAConcurrentSettingsChange() {
        groups.group("a").loseLeaderInNextChange(ClusterSettingsEditorTest::withAnotherUser);
        runOk("user create shop").assertOutContains("secret key");

        runOk("user delete another --yes");
        groups.group("a").loseLeaderInNextChange(ClusterSettingsEditorTest::withAnotherUser);
        runOk("user secret shop").assertOutContains("secret key");
        assertUserSecretCount(2);
    }

    /** Each command waits for its whole timeout, so they run in parallel on separate clusters. */
    @Test
    void leaderlessSettingsOwnerBlocksChangesButCanBeReplacedByAnotherBrokerGroup() throws IOException {
        try (ClusterSettingsGroups moving =
                        new ClusterSettingsGroups(Files.createDirectory(directory.resolve("moving")), "a", "b");
                ClusterSettingsGroups replacing =
                        new ClusterSettingsGroups(Files.createDirectory(directory.resolve("replacing")), "a", "b")) {
            for (ClusterSettingsGroups groups : List.of(groups, moving, replacing)) {
                groups.run("user create shop").assertSucceeded();
                groups.group("a").loseLeaderPermanently();
            }

            List<Run> runs = Run.runInParallel(List.of(
                    () -> groups.run("user create stock"),
                    () -> moving.run("cluster home b"),
                    () -> replacing.run("cluster home b --replace")));

            runs.get(0)
                    .assertErrContains(
                            "argosy cluster home GROUP",
                            "The change may still take effect; in that case, the new secret key is ");
            runs.get(1).assertSucceeded();
            runs.get(1).assertErrContains("that only broker group a has stored are lost");
            assertThat(moving.group("b").owningGroupName()).isEqualTo("b");
            runs.get(2).assertSucceeded();
            runs.get(2).assertErrContains("warning: broker group a may still have");
            assertThat(replacing.group("b").owningGroupName()).isEqualTo("b");
        }
    }

    @Test
    void certificatesStayRevokedWhenTheirUserIsCreatedAgain() {
        runOk("user create shop");
        runOk("user alter shop --certificates-since 2026-01-31T12:00:00Z");
        runOk("user delete shop --yes");
        runOk("user create other");

        runOk("user create shop");

        assertThat(runOk("user list -o json").out()).containsOnlyOnce("2026-01-31T12:00:00");
    }

    @Test
    void changesOfPermissionsWithoutAnEffectSaySo() {
        runOk("user create shop");
        runOk("acl grant shop publish topic:orders");
        runOk("acl grant shop publish topic:o*");

        runOk("acl revoke shop publish topic:orders").assertErrContains("shop still may publish", "topic:o*");
        runOk("acl revoke shop publish topic:o*").assertOutContains("may no longer");
        runOk("acl grant shop subscribe topic:%RETRY%billing").assertErrContains("has no effect");
    }

    @Test
    void changeThatOnlyACopyShowsAsUnnecessaryNeedsTheHome() {
        runOk("user create shop --disabled");
        runOk("user alter shop --disabled true");
        groups.group("a").stop();

        groups.run("user alter shop --disabled true").assertErrContains("the home broker group a");
    }

    @Test
    void usersOfAnUnreachableGroupAreNotReportedMissing() {
        runOk("user create shop");
        groups.group("b").stop();

        groups.run("cluster home b --replace")
                .assertFailed(CliExitCodes.NOT_REACHABLE, "needs broker group b, which is unavailable");
    }

    @Test
    void enablingAccessControlIsRejectedIfTheReportOfMissingPermissionsIsIncomplete() {
        runOk("user create root --superuser");
        runOk("cluster access log");
        groups.group("b").truncateMissingPermissions();

        groups.run("cluster access on").assertErrContains("argosy acl missing --clear");
        runOk("acl missing").assertErrContains("the list is incomplete");
        runOk("acl missing --clear");

        assertThat(runOk("acl missing").err()).doesNotContain("incomplete");
        runOk("cluster access on");
    }
}
