package io.argosy.broker.leader.access;

import static io.argosy.proto.v1.NoteKind.NOTE_KIND_LOGIN;

import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.server.remoting.RemotingAuditLog;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.HostPortFormat;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Emits the audit events for message reads, denied requests and failed logins. Events are deduplicated for an hour and
 * rate-limited, because they are stored in the replicated log. Callable from any thread.
 */
public final class AccessAuditor {

    /** Stands for a client without a user, because the empty name means the cluster secret. No user can have this name. */
    public static final String ANONYMOUS = "(anonymous)";

    private static final Duration REPEAT_INTERVAL = Duration.ofHours(1);

    /** How often to clean up the in-memory list of recent audit events, which is used to suppress duplicates. */
    private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);

    /** The hourly limit for each kind of audit event (read, denied request or failed login). */
    static final int EVENTS_MAX = 1_000;

    /** The hourly limit per kind of event and user or token holder. Anonymous callers are counted per host. */
    static final int EVENTS_PER_CALLER_MAX = 200;

    /** The length to which the user name of a failed login is truncated in the audit event. */
    private static final int NAME_CHARS_MAX = 127;

    private record EventKey(String caller, String description) {}

    /** Signals that the hourly limit was just reached, which is itself an audit event. */
    private static final int RESULT_EVENT_LIMIT_REACHED = -1;

    /**
     * The audit events of one kind from the last hour, with their times and a count per caller. Used for deduplication
     * and rate limiting.
     */
    private static final class RecentEvents {
        private final Map<EventKey, Long> millisByEvent = new HashMap<>();
        private final Map<String, Integer> countsByCaller = new HashMap<>();
        private long lastCleanupMillis;
        private Optional<Long> limitReachedMillis = Optional.empty();

        /**
         * Counts an audit event against the rate limits.
         *
         * @return the caller's number of events in the last hour, if the event is accepted. A result of 0 means that
         *     the event is a duplicate or exceeds a limit, and must be dropped. The first event over the limit for all
         *     callers together gets {@link #RESULT_EVENT_LIMIT_REACHED} instead of 0.
         */
        int add(EventKey note, long millis) {
            if (Math.abs(millis - lastCleanupMillis) >= CLEANUP_INTERVAL.toMillis()) {
                lastCleanupMillis = millis;
                expireUpTo(millis - REPEAT_INTERVAL.toMillis());
            }
            int count = countsByCaller.getOrDefault(note.caller, 0);
            if (millisByEvent.containsKey(note) || count >= EVENTS_PER_CALLER_MAX) {
                return 0;
            }
            if (millisByEvent.size() >= EVENTS_MAX) {
                boolean isNews = limitReachedMillis
                        .filter(last -> millis - last < REPEAT_INTERVAL.toMillis())
                        .isEmpty();
                limitReachedMillis = isNews ? Optional.of(millis) : limitReachedMillis;
                return isNews ? RESULT_EVENT_LIMIT_REACHED : 0;
            }
            millisByEvent.put(note, millis);
            countsByCaller.put(note.caller, count + 1);
            return count + 1;
        }

        private void expireUpTo(long millis) {
            millisByEvent.entrySet().removeIf(note -> {
                boolean isOver = note.getValue() <= millis;
                if (isOver) {
                    countsByCaller.merge(note.getKey().caller, -1, Integer::sum);
                }
                return isOver;
            });
            countsByCaller.values().removeIf(count -> count == 0);
        }
    }

    private final Map<NoteKind, RecentEvents> recentByKind = new EnumMap<>(NoteKind.class);
    private final InstantSource clock;
    private final FailedLoginCounter failedLogins;
    private volatile Consumer<ChangeNote> sink = note -> {};

    public AccessAuditor(InstantSource clock) {
        this.clock = clock;
        this.failedLogins = new FailedLoginCounter();
    }

    /** Returns the caller as audit events name it. */
    public static PassedOnBy callerOf(AuthenticationResult identity, String address) {
        PassedOnBy.Builder caller = PassedOnBy.newBuilder()
                .setUser(identity.isAuthenticated() ? identity.user() : ANONYMOUS)
                .setAddress(address);
        identity.token().ifPresent(token -> caller.setPerson(token.person()).setSubject(token.subject()));
        return caller.build();
    }

    /** Sets the callback that receives the audit events. */
    public void setSink(Consumer<ChangeNote> list) {
        sink = list;
    }

    /** Returns the counter of consecutive failed logins. */
    public FailedLoginCounter failedLogins() {
        return failedLogins;
    }

    /** Records that an admin caller read the bodies, keys or properties of the topic's messages. */
    public void recordRead(PassedOnBy operator, String topic) {
        emit(NoteKind.NOTE_KIND_READ, operator, "read messages", "topic:" + topic, "");
    }

    /**
     * Records a denied admin request.
     *
     * @param method the name of the RPC, without its service
     * @param resource the resource for which the caller lacks a permission; may be empty
     */
    public void recordDenial(PassedOnBy operator, String method, String resource, String reason) {
        String action = method.replaceAll("(?<=.)([A-Z])", " $1").toLowerCase(Locale.ROOT);
        emit(NoteKind.NOTE_KIND_REFUSED, operator, action, resource, reason);
    }

    /**
     * Records a failed login.
     *
     * @param user the user name that the caller claimed
     */
    public void recordFailedLogin(String address, String user, String reason) {
        String shown = user.length() <= NAME_CHARS_MAX ? user : user.substring(0, NAME_CHARS_MAX);
        var caller = PassedOnBy.newBuilder().setAddress(address).build();
        emit(NOTE_KIND_LOGIN, caller, "log in", shown.isEmpty() ? "" : "user:" + shown, reason);
    }

    /** Records a remoting client's message read, denied request or failed login. */
    public void recordRemotingEvent(RemotingAuditLog.Event event) {
        PassedOnBy by = PassedOnBy.newBuilder()
                .setUser(event.user())
                .setAddress(event.address())
                .build();
        switch (event.kind()) {
            case READ -> emit(NoteKind.NOTE_KIND_READ, by, event.action(), event.resource(), event.details());
            case REFUSAL -> emit(NoteKind.NOTE_KIND_REFUSED, by, event.action(), event.resource(), event.details());
            case FAILED_LOGIN -> recordFailedLogin(event.address(), event.user(), event.details());
        }
    }

    /** Records a failure to authenticate with the cluster secret on a server-to-server port. */
    public void recordClusterSecretAuthFailure(String address, String reason) {
        emit(NOTE_KIND_LOGIN, PassedOnBy.newBuilder().setAddress(address).build(), "connect as a server", "", reason);
    }

    private void emit(NoteKind kind, PassedOnBy by, String action, String resource, String details) {
        String caller = by.getUser().isEmpty() || by.getUser().equals(ANONYMOUS)
                ? HostPortFormat.host(by.getAddress())
                : by.getUser() + ' ' + by.getSubject();
        long now = clock.millis();
        int count;
        synchronized (recentByKind) {
            count = recentByKind
                    .computeIfAbsent(kind, first -> new RecentEvents())
                    .add(new EventKey(caller, action + ' ' + resource), now);
        }
        ChangeNote.Builder note = ChangeNote.newBuilder().setKind(kind).setBy(by);
        if (count == RESULT_EVENT_LIMIT_REACHED) {
            sink.accept(note.setAction("leave out notes")
                    .setDetails("there were " + EVENTS_MAX
                            + " of this kind within the hour at this broker: this one and others are not"
                            + " noted until the first of them are an hour old")
                    .build());
        } else if (count > 0) {
            sink.accept(note.setAction(action)
                    .setResource(resource)
                    .setDetails(
                            count < EVENTS_PER_CALLER_MAX
                                    ? details
                                    : (details + " (more of this is not noted within the hour)").strip())
                    .build());
        }
    }
}
