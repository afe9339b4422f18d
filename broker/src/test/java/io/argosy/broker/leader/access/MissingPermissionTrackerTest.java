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
import io.argosy.wire.error.ErrorReason;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

class MissingPermissionTrackerTest {

    private static final int CAPACITY = MissingPermissionTracker.ENTRIES_MAX;

    private record Client(String clientId, AuthenticationResult identity, String address) implements Caller {}

    private final MissingPermissionTracker tracker = new MissingPermissionTracker(InstantSource.system());

    private void recordAccess(String group) {
        tracker.add(
                new Client("client", AuthenticationResult.NONE, "127.0.0.1:4711"),
                AccessPermission.forAction(Action.SUBSCRIBE, Resource.GROUP, group));
    }

    @Test
    void listIsFlaggedIncompleteFromOverflowUntilReset() {
        for (int i = 0; i < CAPACITY; i++) {
            recordAccess("random-" + i);
        }
        recordAccess("random-0");
        assertThat(tracker.isIncomplete()).isFalse();

        recordAccess("billing");

        assertThat(tracker.isIncomplete()).isTrue();
        assertThat(tracker.list()).hasSize(CAPACITY);
        tracker.reset();
        assertThat(tracker.isIncomplete()).isFalse();
        recordAccess("billing");
        assertThat(tracker.list()).hasSize(1);
    }

    @Test
    void onlyAnInvalidNameIsShortened() {
        recordAccess("a".repeat(1024));
        recordAccess("b".repeat(1025));

        assertThat(tracker.list())
                .extracting(missing -> missing.permission().name())
                .containsExactlyInAnyOrder("a".repeat(1024), "b".repeat(127));
    }

    private void recordUnknownAccessKey(String user, String address, String group) {
        tracker.add(
                new Client(
                        "client",
                        AuthenticationResult.failed(
                                ErrorReason.UNKNOWN_KEY, "there is no user '" + user + "' with this secret"),
                        address),
                AccessPermission.forAction(Action.SUBSCRIBE, Resource.GROUP, group));
    }

    @Test
    void unknownAccessKeysShareOneEntryPerAddress() {
        for (int i = 0; i < 2 * CAPACITY; i++) {
            recordUnknownAccessKey("user-" + i, "10.0.0.1:" + i, "group-" + i);
        }
        recordUnknownAccessKey("one", "10.0.0.2:4711", "billing");

        assertThat(tracker.list()).hasSize(2);
        assertThat(tracker.list().get(0).count()).isEqualTo(2 * CAPACITY);
        assertThat(tracker.list().get(0).identity().failureReason()).contains("user-" + (2 * CAPACITY - 1));
        assertThat(tracker.isIncomplete()).isFalse();

        for (int i = 0; i < 2 * MissingPermissionTracker.ADDRESSES_MAX; i++) {
            recordUnknownAccessKey("one", "10.0." + i + ".1:4711", "billing");
        }
        assertThat(tracker.list()).hasSize(MissingPermissionTracker.ADDRESSES_MAX);
        assertThat(tracker.isIncomplete()).isFalse();
    }

    /** Operators copy the commands: two of them would grant too much. */
    @Test
    void deniedRouteQueriesAreListedOnceAndClearedByAnyGrantOnTheTopic() {
        Client shop = new Client("client", new AuthenticationResult("shop", ""), "10.0.0.1:1");
        ClusterSettings without = ClusterSettings.newBuilder()
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addUsers(User.newBuilder().setName("shop"))
                .build();
        tracker.setAccessTable(AccessTable.ofPermissions(without));
        tracker.recordRouteLookup(shop, AccessPermission.forAction(Action.SUBSCRIBE, Resource.TOPIC, "orders"));
        assertThat(tracker.list())
                .singleElement()
                .satisfies(entry -> assertThat(entry.routeLookupOnly()).isTrue());

        tracker.setAccessTable(AccessTable.ofPermissions(without.toBuilder()
                .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .build()));

        assertThat(tracker.list()).isEmpty();
    }

    @Test
    void longClientAndGroupNamesAreTruncated() {
        tracker.add(
                new Client("c".repeat(5000), AuthenticationResult.NONE, "127.0.0.1:4711"),
                AccessPermission.forAction(Action.SUBSCRIBE, Resource.GROUP, "g".repeat(5000)));

        assertThat(tracker.list()).singleElement().satisfies(entry -> {
            assertThat(entry.clientId()).hasSize(127);
            assertThat(entry.permission().name()).hasSize(127);
        });
    }
}
