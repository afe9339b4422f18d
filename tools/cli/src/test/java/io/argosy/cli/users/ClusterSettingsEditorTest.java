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

/** Users and rights are changed while their home, or another broker group, has trouble. */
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

    private void assertSecretsOfShop(int count) {
        assertThat(groups.group("a").settings().getUsersList())
                .filteredOn(user -> user.getName().equals("shop"))
                .singleElement()
                .satisfies(shop -> assertThat(shop.getSecretsCount()).isEqualTo(count));
    }

    @Test
    void namespaceReserveIsRejectedUnlessAllBrokerGroupsEnforceIt() {
        runOk("namespace", "create", "shop");

        assertThat(groups.run("namespace", "alter", "shop", "--reserve", "1MiB").err())
                .contains("nothing was changed", "feature level 16");

        assertThat(groups.group("a").settings().getNamespaceReservesMap()).isEmpty();
    }

    @Test
    void queueQuotaIsRejectedUnlessAllBrokerGroupsEnforceIt() {
        runOk("user", "create", "shop");

        assertThat(groups.run("user", "alter", "shop", "--queues", "5").err())
                .contains("nothing was changed", "feature level 17");
    }

    @Test
    void tenantLimitsAreRejectedUnlessAllBrokerGroupsEnforceThem() {
        runOk("user", "create", "shop");
        runOk("user", "alter", "shop", "--topics", "5");
        groups.group("b").ignoreTenantLimits();
        ClusterSettings before = groups.group("a").settings();

        for (String command : new String[] {
            "user alter shop --topics 6",
            "user alter shop --groups 5",
            "user alter shop --remoting-admin false",
            "user create other --remoting-admin false"
        }) {
            assertThat(groups.run(command.split(" ", -1)).err()).contains("feature level 13", "broker group b");
        }

        assertThat(groups.group("a").settings()).isEqualTo(before);
        runOk("user", "alter", "shop", "--connections", "5");
        runOk("user", "alter", "shop", "--topics", "none");
    }

    @Test
    void secretIsPrintedAlthoughTheLeaderDiedBeforeItCouldAnswer() {
        groups.group("a").loseLeaderInNextChange(settings -> settings);
        assertThat(runOk("user", "create", "shop").out()).contains("secret key");
        assertSecretsOfShop(1);

        groups.group("a").loseLeaderInNextChange(settings -> settings);
        assertThat(runOk("user", "secret", "shop").out()).contains("secret key");
        assertSecretsOfShop(2);
    }

    /** Those who come from RocketMQ have such. */
    @Test
    void shortSecretIsAcceptedWithAWarning() throws IOException {
        Path file = Files.writeString(directory.resolve("given"), "12345678");

        Run created = runOk("user", "create", "shop", "--secret-from", file.toString());

        assertThat(created.err()).contains("warning: a secret of 8 characters can be guessed");
        assertSecretsOfShop(1);
        Files.writeString(file, "\n");
        assertThat(groups.run("user", "create", "other", "--secret-from", file.toString())
                        .err())
                .contains("given is empty");
    }

    @Test
    void unknownUserIsReported() {
        runOk("user", "create", "shop");

        assertThat(groups.run("acl", "test", "shopp", "publish", "topic:orders").err())
                .contains("there is no user 'shopp'");
        assertThat(groups.run("acl", "list", "shopp").err()).contains("there is no user 'shopp'");
        assertThat(runOk("acl", "list", "shop").err()).isEmpty();
    }

    @Test
    void newSecretIsPrintedDespiteAConcurrentSettingsChange() {
        groups.group("a").loseLeaderInNextChange(ClusterSettingsEditorTest::withAnotherUser);
        assertThat(runOk("user", "create", "shop").out()).contains("secret key");

        runOk("user", "delete", "another", "--yes");
        groups.group("a").loseLeaderInNextChange(ClusterSettingsEditorTest::withAnotherUser);
        assertThat(runOk("user", "secret", "shop").out()).contains("secret key");
        assertSecretsOfShop(2);
    }

    /** Each command waits for a leader as long as it may, so they run side by side, each on a cluster of its own. */
    @Test
    void settingsChangesFailWhileTheOwningGroupIsLeaderlessButOwnershipCanMove() throws IOException {
        try (ClusterSettingsGroups moving =
                        new ClusterSettingsGroups(Files.createDirectory(directory.resolve("moving")), "a", "b");
                ClusterSettingsGroups replacing =
                        new ClusterSettingsGroups(Files.createDirectory(directory.resolve("replacing")), "a", "b")) {
            for (ClusterSettingsGroups groups : List.of(groups, moving, replacing)) {
                assertThat(groups.run("user", "create", "shop").code()).isZero();
                groups.group("a").loseLeaderPermanently();
            }

            List<Run> runs = Run.inParallel(List.of(
                    () -> groups.run("user", "create", "stock"),
                    () -> moving.run("cluster", "home", "b"),
                    () -> replacing.run("cluster", "home", "b", "--replace")));

            assertThat(runs.get(0).err())
                    .contains("argosy cluster home GROUP")
                    .contains("The change may still take effect; in that case, the new secret key is ");
            assertThat(runs.get(1).code()).as(runs.get(1).err()).isZero();
            assertThat(moving.group("b").homeGroupName()).isEqualTo("b");
            assertThat(runs.get(2).code()).as(runs.get(2).err()).isZero();
            assertThat(runs.get(2).err()).contains("warning: broker group a may still have");
            assertThat(replacing.group("b").homeGroupName()).isEqualTo("b");
        }
    }

    @Test
    void usersOfAnUnreachableGroupAreNotReportedMissing() {
        runOk("user", "create", "shop");
        groups.group("b").stop();

        groups.run("cluster", "home", "b", "--replace")
                .assertFailed(CliExitCodes.NOT_REACHABLE, "needs broker group b, which is unavailable");
    }

    @Test
    void accessControlIsNotEnabledIfTheMissingPermissionListIsTruncated() {
        runOk("user", "create", "root", "--superuser");
        runOk("cluster", "access", "log");
        groups.group("b").overflowMissingCount();

        assertThat(groups.run("cluster", "access", "on").err()).contains("argosy acl missing --clear");
        assertThat(runOk("acl", "missing").err()).contains("the list is incomplete");
        runOk("acl", "missing", "--clear");

        assertThat(runOk("acl", "missing").err()).doesNotContain("incomplete");
        runOk("cluster", "access", "on");
    }
}
