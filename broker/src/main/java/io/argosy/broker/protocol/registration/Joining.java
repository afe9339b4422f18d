package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.settings.SharedSettings;
import io.argosy.broker.state.topic.Topics;
import io.argosy.wire.route.RouteSource.Group;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * When a new broker group opens to clients. Without the settings of the cluster it would let all of them do everything,
 * and know no namespaces. So it first copies what another group has, or hears from it or a name server that there is
 * nothing; else it stays closed. It also waits for the settings of consumer groups, as long as another group is telling
 * them. Any thread.
 */
public final class Joining {

    private static final Logger log = LoggerFactory.getLogger(Joining.class);

    /** Half a minute: then an operator should know what is missing. */
    static final int LOOKS_MAX = 60;

    private final SharedSettings settings;
    private final Topics topics;
    private final Supplier<Optional<List<Group>>> others;
    private final BooleanSupplier groupSettingsTaken;
    private volatile boolean over;
    private volatile boolean noneElsewhere;
    private volatile boolean someElsewhere;
    private int looks;

    /**
     * @param others broker groups that may have settings, as name servers know; empty until one has told
     * @param groupSettingsTaken see {@link NewerSettings#areTaken}
     */
    public Joining(
            SharedSettings settings,
            Topics topics,
            Supplier<Optional<List<Group>>> others,
            BooleanSupplier groupSettingsTaken) {
        this.groupSettingsTaken = groupSettingsTaken;
        this.settings = settings;
        this.topics = topics;
        this.others = others;
    }

    /** Whether it is open to clients; once true, it stays so. */
    public boolean isOver() {
        // One that has topics is not new.
        if (!over && (topics.version() > 0 || (knowsUsers() && groupSettingsTaken.getAsBoolean()))) {
            over = true;
        }
        return over;
    }

    private boolean knowsUsers() {
        // If the groups of a cluster start together, none finds another one. Name servers forget groups that are gone
        // for good.
        return settings.current().isPresent()
                || noneElsewhere
                || others.get().filter(List::isEmpty).isPresent();
    }

    /** Another group has answered. */
    void heard(boolean hasSettings) {
        if (hasSettings) {
            someElsewhere = true;
        } else {
            noneElsewhere = true;
        }
    }

    /** Call it about twice a second, from one thread. */
    void look() {
        if (!isOver() && ++looks == LOOKS_MAX) {
            log.warn("{}", reason());
        }
    }

    /** Why clients are not sent here, and what to do; empty if they are. */
    public Optional<String> problem() {
        return isOver() || looks < LOOKS_MAX ? Optional.empty() : Optional.of(reason());
    }

    private String reason() {
        return someElsewhere
                ? "this new broker group rejects clients because it could not copy the users and permissions"
                        + " of the cluster; run 'argosy raft features' to check that its feature level supports them"
                : "this new broker group rejects clients because no other broker group has reported whether"
                        + " the cluster has users and permissions. Make the admin ports of all brokers reachable"
                        + " from each other (admin.host defaults to 127.0.0.1), or open this broker group to all"
                        + " clients with 'argosy topic create NAME --broker-group GROUP --endpoints HOST:PORT',"
                        + " using its name and the client address of this broker";
    }
}
