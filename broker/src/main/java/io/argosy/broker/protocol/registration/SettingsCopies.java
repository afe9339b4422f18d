package io.argosy.broker.protocol.registration;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.access.SettingsTables;
import io.argosy.broker.protocol.registration.AdminLinks.Target;
import io.argosy.broker.state.command.ReplaceSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeSettingsResponse;
import io.grpc.Status;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies newer cluster settings from other broker groups. The leader polls them, mostly the settings' home group, and
 * proposes newer settings to its own log. In a new group, every replica polls until it knows whether any settings
 * exist.
 */
public final class SettingsCopies {

    private static final Logger log = LoggerFactory.getLogger(SettingsCopies.class);

    /** Every nth poll goes to the next group in turn instead of the home group, to discover that the home has moved. */
    private static final int OTHERS_EVERY = 5;

    private final Leading leading;
    private final SharedSettings settings;
    private final AdminLinks links;
    private final Joining joining;
    private final InstantSource clock;
    private final AtomicBoolean asking = new AtomicBoolean();
    private int turn;
    private volatile String lastTrouble = "";

    public SettingsCopies(Leading leading, AdminLinks links, Joining joining, InstantSource clock) {
        this.leading = leading;
        this.settings = leading.state().settings();
        this.links = links;
        this.joining = joining;
        this.clock = clock;
    }

    /** Polls one broker group. Call it about twice a second, from one thread. */
    public void look() {
        joining.look();
        List<Target> others = links.targets();
        if (others.isEmpty() || !(copies() || !joining.isOver()) || !asking.compareAndSet(false, true)) {
            return;
        }
        ask(next(others).address());
    }

    private boolean copies() {
        return leading.leadership().view().self() && leading.state().features().isOn(Feature.SHARED_SETTINGS);
    }

    private Target next(List<Target> others) {
        turn++;
        Target inTurn = others.get(Math.floorMod(joining.isOver() ? turn / OTHERS_EVERY : turn, others.size()));
        return turn % OTHERS_EVERY == 0
                ? inTurn
                : settings.current()
                        .flatMap(own -> others.stream()
                                .filter(other ->
                                        other.group().equals(own.version().home()))
                                .findFirst())
                        .orElse(inTurn);
    }

    private void ask(String address) {
        DescribeSettingsRequest.Builder request = DescribeSettingsRequest.newBuilder();
        settings.current().ifPresent(own -> request.setKnown(SettingsTables.told(own.version())));
        var unused = links.<DescribeSettingsResponse>ask(
                        address, (stub, answer) -> stub.describeSettings(request.build(), answer))
                .whenComplete((answer, failure) -> {
                    if (failure != null) {
                        if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED) {
                            joining.heard(false); // The other group runs a version without cluster settings.
                        }
                        trouble(address + ": " + failure.getMessage());
                    } else {
                        learn(address, answer);
                    }
                    asking.set(false);
                });
    }

    private void learn(String address, DescribeSettingsResponse answer) {
        joining.heard(answer.hasTable());
        if (!answer.hasTable() || !SettingsTables.isWhole(answer.getTable().getStamp()) || !copies()) {
            return;
        }
        ReplaceSettings theirs = SettingsTables.command(clock.millis(), ReplaceSettings.COPY, answer.getTable());
        Optional<ReplaceSettings> own = settings.current();
        if (own.isPresent()
                && !own.get().version().cluster().equals(theirs.version().cluster())) {
            trouble(address + " has the users and permissions of another cluster: both keep their own");
        } else {
            leading.proposals()
                    .propose(
                            theirs,
                            SharedSettings.Outcome.class,
                            outcome -> log.info(
                                    "users and permissions copied from={} version={} done={}",
                                    address,
                                    theirs.version().version(),
                                    outcome.isDone()));
        }
    }

    /** Logs a failure only if it differs from the previous one. */
    private void trouble(String what) {
        if (!what.equals(lastTrouble)) {
            lastTrouble = what;
            log.warn(
                    "cannot copy the users and permissions of the cluster; the local ones still apply reason={}", what);
        }
    }
}
