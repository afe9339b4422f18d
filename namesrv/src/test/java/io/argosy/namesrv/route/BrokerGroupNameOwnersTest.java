package io.argosy.namesrv.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.namesrv.route.RegistrationResult.Accepted;
import io.argosy.namesrv.route.RegistrationResult.Rejected;
import io.argosy.namesrv.route.RouteTable.RegistrationSession;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Two groups of one name, and two processes of one replica. */
final class BrokerGroupNameOwnersTest {

    private static final UUID OWNER = new UUID(1, 1);
    private static final UUID OTHER_GROUP = new UUID(2, 2);
    private static final Duration NO_PRIOR_OWNERSHIP = Duration.ZERO;

    private long nowNanos = -Duration.ofDays(1).toNanos();
    private final RouteTable table = new RouteTable(Duration.ofMinutes(2), OptionalLong.of(nowNanos));

    @Test
    void previousOwnerKeepsTheNameAfterANameServerRestartDespiteRegisteringSecond() {
        RegistrationSession stranger = table.openSession();
        RegistrationSession owner = table.openSession();

        assertThat(register(stranger, OTHER_GROUP, NO_PRIOR_OWNERSHIP)).isInstanceOf(Rejected.class);
        assertThat(table.groups()).isEmpty();
        assertThat(register(owner, OWNER, Duration.ofHours(1))).isEqualTo(new Accepted());

        advanceTime(Duration.ofMinutes(1));
        assertThat(heartbeat(stranger, OTHER_GROUP)).isInstanceOf(Rejected.class);
        assertThat(table.rejectedReplicas())
                .singleElement()
                .satisfies(rejected -> assertThat(rejected.groupUuid()).isEqualTo(OTHER_GROUP));
        assertThat(onlyGroup()).isEqualTo(OWNER);
    }

    @Test
    void groupPromotedFromBackupTakesTheNameFromTheConnectedOriginal() {
        advanceTime(BrokerGroupNameOwners.STARTUP_GRACE);
        RegistrationSession original = table.openSession();
        RegistrationSession successor = table.openSession();
        register(original, OWNER, Duration.ofHours(1));
        var token = new RegistrationFencingToken("g1", OTHER_GROUP, 0, 1, Optional.empty());

        successor.onGroupReplaced(token, new UUID(3, 3));
        assertThat(register(successor, OTHER_GROUP, NO_PRIOR_OWNERSHIP))
                .as("it replaces a third group")
                .isInstanceOf(Rejected.class);
        successor.onGroupReplaced(token, OWNER);

        assertThat(register(successor, OTHER_GROUP, NO_PRIOR_OWNERSHIP)).isEqualTo(new Accepted());
        assertThat(register(original, OWNER, Duration.ofHours(1))).isInstanceOf(Rejected.class);
        assertThat(onlyGroup()).isEqualTo(OTHER_GROUP);
    }

    @Test
    void newGroupCanClaimAnUnusedNameOnlyAfterTheStartupGracePeriod() {
        RegistrationSession newborn = table.openSession();
        assertThat(register(newborn, OWNER, NO_PRIOR_OWNERSHIP)).isEqualTo(new Rejected(reason(newborn), true));
        assertThat(table.rejectedReplicas()).isEmpty();

        advanceTime(BrokerGroupNameOwners.STARTUP_GRACE);

        assertThat(register(newborn, OWNER, NO_PRIOR_OWNERSHIP)).isEqualTo(new Accepted());
    }

    @Test
    void slowStartingOwnerReclaimsItsGroupName() {
        advanceTime(BrokerGroupNameOwners.STARTUP_GRACE);
        RegistrationSession stranger = table.openSession();
        register(stranger, OTHER_GROUP, NO_PRIOR_OWNERSHIP);
        advanceTime(Duration.ofMinutes(1));

        assertThat(register(table.openSession(), OWNER, Duration.ofHours(1))).isEqualTo(new Accepted());

        assertThat(onlyGroup()).isEqualTo(OWNER);
        assertThat(heartbeat(stranger, OTHER_GROUP)).isInstanceOf(Rejected.class);
    }

    @Test
    void formerOwnerCannotReclaimTheNameFromALongRunningSuccessor() {
        advanceTime(BrokerGroupNameOwners.STARTUP_GRACE);
        RegistrationSession successor = table.openSession();
        register(successor, OTHER_GROUP, NO_PRIOR_OWNERSHIP);
        for (int minute = 0; minute < BrokerGroupNameOwners.NAME_RECLAIM_WINDOW_AFTER_STARTUP.toMinutes(); minute++) {
            advanceTime(Duration.ofMinutes(1));
            assertThat(heartbeat(successor, OTHER_GROUP)).isEqualTo(new Accepted());
        }

        assertThat(register(table.openSession(), OWNER, Duration.ofHours(1))).isInstanceOf(Rejected.class);

        assertThat(onlyGroup()).isEqualTo(OTHER_GROUP);
    }

    @Test
    void disconnectedOwnerKeepsTheNameForAPeriodEqualToItsOwnershipTime() {
        RegistrationSession owner = table.openSession();
        register(owner, OWNER, Duration.ofHours(1));
        owner.onStreamClosed();
        RegistrationSession stranger = table.openSession();

        advanceTime(Duration.ofMinutes(59));
        assertThat(register(stranger, OTHER_GROUP, NO_PRIOR_OWNERSHIP)).isInstanceOf(Rejected.class);
        advanceTime(Duration.ofMinutes(1));

        assertThat(heartbeat(stranger, OTHER_GROUP)).isInstanceOf(RegistrationResult.FullStateRequired.class);
        assertThat(register(stranger, OTHER_GROUP, NO_PRIOR_OWNERSHIP)).isEqualTo(new Accepted());
    }

    @Test
    void longTimeOwnerReclaimsTheNameOnceTheNewOwnerDisconnects() {
        advanceTime(BrokerGroupNameOwners.NAME_RECLAIM_WINDOW_AFTER_STARTUP);
        RegistrationSession stranger = table.openSession();
        register(stranger, OTHER_GROUP, NO_PRIOR_OWNERSHIP);
        RegistrationSession owner = table.openSession();
        assertThat(register(owner, OWNER, Duration.ofHours(1))).isInstanceOf(Rejected.class);

        stranger.onStreamClosed();

        assertThat(register(owner, OWNER, Duration.ofHours(1))).isEqualTo(new Accepted());
    }

    @Test
    void secondProcessWithTheSameStoreIsRejectedAndReported() {
        RegistrationSession original = table.openSession();
        RegistrationSession copy = table.openSession();
        original.applyFullRegistration(registration(OWNER, Duration.ofHours(1), 10911, 4711), nowNanos);

        RegistrationResult verdict =
                copy.applyFullRegistration(registration(OWNER, Duration.ofHours(1), 10999, 4712), nowNanos);

        assertThat(verdict).isInstanceOf(Rejected.class);
        assertThat(table.rejectedReplicas().get(0).address().getClientPort()).isEqualTo(10999);
        assertThat(heartbeat(original, OWNER)).isEqualTo(new Accepted());
        original.onStreamClosed();
        assertThat(copy.applyFullRegistration(registration(OWNER, Duration.ofHours(1), 10999, 4712), nowNanos))
                .isEqualTo(new Accepted());
        assertThat(table.rejectedReplicas()).isEmpty();
    }

    @Test
    void replicaIsReadmittedAfterPowerLossOnceItsOldConnectionIsIdle() {
        table.openSession().applyFullRegistration(registration(OWNER, Duration.ofHours(1), 10911, 4711), nowNanos);
        RegistrationSession restarted = table.openSession();

        advanceTime(Duration.ofSeconds(10));

        assertThat(restarted.applyFullRegistration(registration(OWNER, Duration.ofHours(1), 10911, 4712), nowNanos))
                .isEqualTo(new Accepted());
    }

    private void advanceTime(Duration time) {
        nowNanos += time.toNanos();
        table.removeExpiredReplicas(nowNanos);
    }

    private UUID onlyGroup() {
        assertThat(table.groups()).hasSize(1);
        return table.groups().get(0).groupUuid();
    }

    private String reason(RegistrationSession rejected) {
        return ((Rejected) register(rejected, OWNER, NO_PRIOR_OWNERSHIP)).reason();
    }

    /** Each group has a port of its own. */
    private RegistrationResult register(RegistrationSession session, UUID group, Duration held) {
        return session.applyFullRegistration(
                registration(group, held, group.equals(OWNER) ? 10911 : 20911, 0), nowNanos);
    }

    private RegistrationResult heartbeat(RegistrationSession session, UUID group) {
        return session.heartbeat(fencingToken(group), 1, nowNanos);
    }

    private static RegistrationFencingToken fencingToken(UUID group) {
        return new RegistrationFencingToken("g1", group, 0, 1, Optional.of(1));
    }

    private static ReplicaRegistration registration(UUID group, Duration held, int clientPort, long incarnation) {
        ReplicaAddress address = ReplicaAddress.newBuilder()
                .setReplicaId(1)
                .setClientHost("127.0.0.1")
                .setClientPort(clientPort)
                .build();
        return new ReplicaRegistration(
                1,
                fencingToken(group),
                List.of(address),
                1,
                List.of(),
                AutoCreate.getDefaultInstance(),
                held.toNanos(),
                incarnation,
                SeparateNamespaces.getDefaultInstance(),
                List.of(),
                false);
    }
}
