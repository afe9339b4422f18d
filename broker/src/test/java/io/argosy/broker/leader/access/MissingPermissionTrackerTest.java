package io.argosy.broker.leader.access;

import static io.argosy.broker.TestProtos.grant;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.Caller;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.access.AuthenticationResult;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

class MissingPermissionTrackerTest {

    private static final int CAPACITY = MissingPermissionTracker.ENTRIES_MAX;

    private record Client(String clientId, AuthenticationResult identity, String address) implements Caller {}

    private final MissingPermissionTracker missing = new MissingPermissionTracker(InstantSource.system());

    private void recordAccess(String group) {
        missing.add(
                new Client("client", AuthenticationResult.NONE, "127.0.0.1:4711"),
                AccessPermission.to(Action.SUBSCRIBE, Resource.GROUP, group));
    }

    @Test
    void overflowIsReportedUntilTheCountIsReset() {
        for (int i = 0; i < CAPACITY; i++) {
            recordAccess("random-" + i);
        }
        recordAccess("random-0");
        assertThat(missing.isIncomplete()).isFalse();

        recordAccess("billing");

        assertThat(missing.isIncomplete()).isTrue();
        assertThat(missing.list()).hasSize(CAPACITY);
        missing.reset();
        assertThat(missing.isIncomplete()).isFalse();
        recordAccess("billing");
        assertThat(missing.list()).hasSize(1);
    }

    private void recordUnknownKey(String user, String address, String group) {
        missing.add(
                new Client(
                        "client",
                        new AuthenticationResult("", "there is no user '" + user + "' with this secret"),
                        address),
                AccessPermission.to(Action.SUBSCRIBE, Resource.GROUP, group));
    }

    @Test
    void unknownAccessKeysShareOneEntryPerAddress() {
        for (int i = 0; i < 2 * CAPACITY; i++) {
            recordUnknownKey("user-" + i, "10.0.0.1:" + i, "group-" + i);
        }
        recordUnknownKey("one", "10.0.0.2:4711", "billing");

        assertThat(missing.list()).hasSize(2);
        assertThat(missing.list().get(0).count()).isEqualTo(2 * CAPACITY);
        assertThat(missing.list().get(0).identity().failureReason()).contains("user-" + (2 * CAPACITY - 1));
        assertThat(missing.isIncomplete()).isFalse();

        for (int i = 0; i < 2 * MissingPermissionTracker.ADDRESSES_MAX; i++) {
            recordUnknownKey("one", "10.0." + i + ".1:4711", "billing");
        }
        assertThat(missing.list()).hasSize(MissingPermissionTracker.ADDRESSES_MAX);
        assertThat(missing.isIncomplete()).isFalse();
    }

    /** Operators copy the commands: two of them would grant too much. */
    @Test
    void routeQueriesOfAClientAreOneEntryUntilItHasAnyPermissionOnTheTopic() {
        Client shop = new Client("client", new AuthenticationResult("shop", ""), "10.0.0.1:1");
        ClusterSettings without = ClusterSettings.newBuilder()
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addUsers(User.newBuilder().setName("shop"))
                .build();
        missing.setAccessTable(AccessTable.ofPermissions(without));
        missing.recordRouteLookup(shop, AccessPermission.to(Action.SUBSCRIBE, Resource.TOPIC, "orders"));
        assertThat(missing.list())
                .singleElement()
                .satisfies(entry -> assertThat(entry.routeLookupOnly()).isTrue());

        missing.setAccessTable(AccessTable.ofPermissions(without.toBuilder()
                .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .build()));

        assertThat(missing.list()).isEmpty();
    }

    @Test
    void longClientAndGroupNamesAreTruncated() {
        missing.add(
                new Client("c".repeat(5000), AuthenticationResult.NONE, "127.0.0.1:4711"),
                AccessPermission.to(Action.SUBSCRIBE, Resource.GROUP, "g".repeat(5000)));

        assertThat(missing.list()).singleElement().satisfies(entry -> {
            assertThat(entry.clientId()).hasSize(127);
            assertThat(entry.permission().name()).hasSize(127);
        });
    }
}
