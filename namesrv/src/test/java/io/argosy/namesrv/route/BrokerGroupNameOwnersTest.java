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
    private static final UUID STRANGER = new UUID(2, 2);
    private static final Duration NEVER = Duration.ZERO;

    private long nowNanos = -Duration.ofDays(1).toNanos();
    private final RouteTable table = new RouteTable(Duration.ofMinutes(2), OptionalLong.of(nowNanos));

    @Test
    void afterARestartThePreviousOwnerGetsItsNameEvenIfAnotherGroupRegistersFirst() {
        RegistrationSession stranger = table.open();
        RegistrationSession owner = table.open();

        assertThat(full(stranger, STRANGER, NEVER)).isInstanceOf(Rejected.class);
        assertThat(table.groups()).isEmpty();
        assertThat(full(owner, OWNER, Duration.ofHours(1))).isEqualTo(new Accepted());

        pass(Duration.ofMinutes(1));
        assertThat(beat(stranger, STRANGER)).isInstanceOf(Rejected.class);
        assertThat(table.rejected())
                .singleElement()
                .satisfies(refused -> assertThat(refused.groupUuid()).isEqualTo(STRANGER));
        assertThat(onlyGroup()).isEqualTo(OWNER);
    }

    @Test
    void aGroupThatTookOverTheBackupGetsTheNameFromTheConnectedOriginal() {
        pass(BrokerGroupNameOwners.GRACE);
        RegistrationSession original = table.open();
        RegistrationSession successor = table.open();
        full(original, OWNER, Duration.ofHours(1));
        var token = new RegistrationFencingToken("g1", STRANGER, 0, 1, Optional.empty());

        successor.replaces(token, new UUID(3, 3));
        assertThat(full(successor, STRANGER, NEVER))
                .as("it replaces a third group")
                .isInstanceOf(Rejected.class);
        successor.replaces(token, OWNER);

        assertThat(full(successor, STRANGER, NEVER)).isEqualTo(new Accepted());
        assertThat(full(original, OWNER, Duration.ofHours(1))).isInstanceOf(Rejected.class);
        assertThat(onlyGroup()).isEqualTo(STRANGER);
    }

    @Test
    void aGroupThatNobodyKnowsGetsAFreeNameSecondsAfterTheStart() {
        RegistrationSession newborn = table.open();
        assertThat(full(newborn, OWNER, NEVER)).isEqualTo(new Rejected(reason(newborn), true));
        assertThat(table.rejected()).isEmpty();

        pass(BrokerGroupNameOwners.GRACE);

        assertThat(full(newborn, OWNER, NEVER)).isEqualTo(new Accepted());
    }

    @Test
    void anOwnerThatNeedsAMinuteToStartTakesItsNameBack() {
        pass(BrokerGroupNameOwners.GRACE);
        RegistrationSession stranger = table.open();
        full(stranger, STRANGER, NEVER);
        pass(Duration.ofMinutes(1));

        assertThat(full(table.open(), OWNER, Duration.ofHours(1))).isEqualTo(new Accepted());

        assertThat(onlyGroup()).isEqualTo(OWNER);
        assertThat(beat(stranger, STRANGER)).isInstanceOf(Rejected.class);
    }

    @Test
    void aGroupThatServesForLongIsNotReplacedByOneThatWasStoppedForGood() {
        pass(BrokerGroupNameOwners.GRACE);
        RegistrationSession successor = table.open();
        full(successor, STRANGER, NEVER);
        for (int minute = 0; minute < BrokerGroupNameOwners.RECLAIM_WINDOW.toMinutes(); minute++) {
            pass(Duration.ofMinutes(1));
            assertThat(beat(successor, STRANGER)).isEqualTo(new Accepted());
        }

        assertThat(full(table.open(), OWNER, Duration.ofHours(1))).isInstanceOf(Rejected.class);

        assertThat(onlyGroup()).isEqualTo(STRANGER);
    }

    @Test
    void aNameIsKeptForAGroupThatRestartsForAsLongAsItHadIt() {
        RegistrationSession owner = table.open();
        full(owner, OWNER, Duration.ofHours(1));
        owner.closed();
        RegistrationSession stranger = table.open();

        pass(Duration.ofMinutes(59));
        assertThat(full(stranger, STRANGER, NEVER)).isInstanceOf(Rejected.class);
        pass(Duration.ofMinutes(1));

        assertThat(beat(stranger, STRANGER)).isInstanceOf(RegistrationResult.FullStateRequired.class);
        assertThat(full(stranger, STRANGER, NEVER)).isEqualTo(new Accepted());
    }

    @Test
    void aGroupThatHadTheNameForLongerGetsItOnceTheOtherOneIsStopped() {
        pass(BrokerGroupNameOwners.RECLAIM_WINDOW);
        RegistrationSession stranger = table.open();
        full(stranger, STRANGER, NEVER);
        RegistrationSession owner = table.open();
        assertThat(full(owner, OWNER, Duration.ofHours(1))).isInstanceOf(Rejected.class);

        stranger.closed();

        assertThat(full(owner, OWNER, Duration.ofHours(1))).isEqualTo(new Accepted());
    }

    @Test
    void ofTwoProcessesWithOneStoreTheFirstOneStaysAndTheOtherIsNamed() {
        RegistrationSession original = table.open();
        RegistrationSession copy = table.open();
        original.full(state(OWNER, Duration.ofHours(1), 10911, 4711), nowNanos);

        RegistrationResult verdict = copy.full(state(OWNER, Duration.ofHours(1), 10999, 4712), nowNanos);

        assertThat(verdict).isInstanceOf(Rejected.class);
        assertThat(table.rejected().get(0).address().getClientPort()).isEqualTo(10999);
        assertThat(beat(original, OWNER)).isEqualTo(new Accepted());
        original.closed();
        assertThat(copy.full(state(OWNER, Duration.ofHours(1), 10999, 4712), nowNanos))
                .isEqualTo(new Accepted());
        assertThat(table.rejected()).isEmpty();
    }

    @Test
    void aReplicaWhoseMachineLostPowerIsLetInAgainWhenItsOldConnectionIsSilent() {
        table.open().full(state(OWNER, Duration.ofHours(1), 10911, 4711), nowNanos);
        RegistrationSession restarted = table.open();

        pass(Duration.ofSeconds(10));

        assertThat(restarted.full(state(OWNER, Duration.ofHours(1), 10911, 4712), nowNanos))
                .isEqualTo(new Accepted());
    }

    private void pass(Duration time) {
        nowNanos += time.toNanos();
        table.expire(nowNanos);
    }

    private UUID onlyGroup() {
        assertThat(table.groups()).hasSize(1);
        return table.groups().get(0).groupUuid();
    }

    private String reason(RegistrationSession refused) {
        return ((Rejected) full(refused, OWNER, NEVER)).reason();
    }

    /** Each group has a port of its own. */
    private RegistrationResult full(RegistrationSession session, UUID group, Duration held) {
        return session.full(state(group, held, group.equals(OWNER) ? 10911 : 20911, 0), nowNanos);
    }

    private RegistrationResult beat(RegistrationSession session, UUID group) {
        return session.heartbeat(fence(group), 1, nowNanos);
    }

    private static RegistrationFencingToken fence(UUID group) {
        return new RegistrationFencingToken("g1", group, 0, 1, Optional.of(1));
    }

    private static ReplicaRegistration state(UUID group, Duration held, int clientPort, long incarnation) {
        ReplicaAddress address = ReplicaAddress.newBuilder()
                .setReplicaId(1)
                .setClientHost("127.0.0.1")
                .setClientPort(clientPort)
                .build();
        return new ReplicaRegistration(
                1,
                fence(group),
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
