package io.argosy.broker.leader.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupMembers;
import io.argosy.broker.api.GroupMembers.WatchRequest;
import io.argosy.broker.api.GroupMembers.WatchResult;
import io.argosy.broker.leader.core.Leadership;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.proto.v1.SoughtPlaces;
import io.argosy.server.listener.ByteBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The members of consumer groups, as the leader knows them. Remoting consumers share the queues of a topic by themselves, each by the list of all
 * members of its {@link MemberSet}: so all of a set must see the same one. A member is alive while a call of it waits here, or did a moment ago. All but
 * {@link #watch} and {@link #reads} runs on the thread of the timers.
 */
public final class Members implements GroupMembers {

    /** Between two calls of a member. */
    static final Duration SILENCE = Duration.ofSeconds(5);

    /** For the members of an earlier leader to ask this one. */
    static final Duration SETTLING = Duration.ofSeconds(5);

    /** Calls that wait; each member has one for each replica. */
    private static final int WAITING_MAX = 50_000;

    /** Connections of members. A connection counts once more for each {@link #SLOT_CHARS} of its names. */
    static final int CONNECTIONS_MAX = 50_000;

    private static final int SLOT_CHARS = 512;

    /** Prefix of the connection of a member that only other members have reported. */
    private static final String EARLIER = "earlier ";

    private static final long ANSWER_MARGIN_NANOS = Duration.ofMillis(500).toNanos();

    private final TopicUse uses;
    private final Leadership leadership;
    private final Timers timers;

    private final Map<String, Group> groups = new HashMap<>();
    private final RemotingGroups published;
    private final ByteBudget waitingSlots;
    private final ByteBudget connectionSlots = new ByteBudget(CONNECTIONS_MAX, 0);

    private boolean leading;
    private long term;
    private long settledNanos;

    public Members(TopicUse uses, Leadership leadership, Timers timers) {
        this(uses, leadership, timers, WAITING_MAX);
    }

    Members(TopicUse uses, Leadership leadership, Timers timers, int waitingMax) {
        this.waitingSlots = new ByteBudget(waitingMax, 0);
        this.uses = uses;
        this.leadership = leadership;
        this.timers = timers;
        this.published = new RemotingGroups(timers);
        leadership.onChange(() -> soon(this::followLeadership));
    }

    private void soon(Runnable action) {
        Timers.Handle unused = timers.schedule(0, action);
    }

    /** Whether classic consumers of the group read the topic now: then they alone get its messages. Any thread. */
    public boolean reads(String group, String topic) {
        return published.membership(group).reads(topic);
    }

    /** Returns the view of the members that any thread may use. */
    public RemotingGroups published() {
        return published;
    }

    @Override
    public void watch(CallContext context, WatchRequest request, Completion<WatchResult> completion) {
        watch(context, request, completion, () -> {});
    }

    /** @param onAdmitted runs on the thread of the timers before the response, if the caller is admitted as a member */
    public void watch(
            CallContext context, WatchRequest request, Completion<WatchResult> completion, Runnable onAdmitted) {
        String group = uses.group(context, request.group());
        // Other consumers of the group get nothing of these topics meanwhile.
        request.topics().forEach(topic -> uses.find(context, TopicUse.Use.SETTLE, topic));
        soon(() -> serve(context, group, request, completion, onAdmitted));
    }

    /**
     * The group goes on elsewhere: its classic consumers know their places themselves, and each hears of it once. Any
     * thread.
     *
     * @param offsets by queue
     */
    public void sought(String group, String topic, Map<Integer, Long> offsets) {
        SoughtPlaces places =
                SoughtPlaces.newBuilder().setTopic(topic).putAllOffsets(offsets).build();
        soon(() -> Optional.ofNullable(groups.get(group)).ifPresent(known -> known.sought(places)));
    }

    private void serve(
            CallContext context,
            String name,
            WatchRequest request,
            Completion<WatchResult> completion,
            Runnable onAdmitted) {
        followLeadership();
        if (!leading) {
            completion.notLeader();
            return;
        }
        String user = context.identity().user();
        boolean joins = !request.member().isEmpty()
                && Optional.ofNullable(groups.get(name))
                        .filter(known -> known.places.containsKey(request.connection()))
                        .isEmpty();
        if (waitingSlots.of(user).isFull() || (joins && connectionSlots.of(user).isFull())) {
            completion.reject(new BrokerError(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "the broker group has reached its maximum number of remoting consumers, or this user's share of"
                            + " that number: close some"));
            return;
        }
        if (request.member().isEmpty() && !groups.containsKey(name) && timers.nanoTime() - settledNanos < 0) {
            // A consumer that does not find itself in the list would stop reading; without one it goes on.
            completion.reject(new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE, "the new leader does not know the members yet; try again"));
            return;
        }
        Group group = groups.computeIfAbsent(name, Group::new);
        if (request.member().isEmpty()
                && group.membership.isDivided()
                && group.membership.idOf(context.client()).isEmpty()) {
            // The client keeps its queues after an error. With the list of another set, it would drop them.
            completion.reject(new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE, "the consumer has not sent a heartbeat yet; try again"));
            return;
        }
        if (!request.member().isEmpty()) {
            onAdmitted.run();
        }
        Member caller = Member.of(context.client(), request);
        if (timers.nanoTime() - settledNanos < 0) {
            request.known().forEach(id -> group.known(user, caller.assumed(id)));
        }
        long leftNanos = context.deadlineNanos() - timers.nanoTime() - ANSWER_MARGIN_NANOS;
        long waitNanos = request.waitMax().toNanos();
        group.ask(user, caller, request, Math.max(0, Math.min(leftNanos, waitNanos)), completion);
    }

    private void followLeadership() {
        Leadership.View view = leadership.view();
        if (view.self() == leading && (!leading || view.term() == term)) {
            return;
        }
        leading = view.self();
        term = view.term();
        settledNanos = timers.nanoTime() + SETTLING.toNanos();
        List<Group> ended = List.copyOf(groups.values());
        groups.clear();
        published.clear();
        ended.forEach(Group::end);
    }

    /** One call of a member, or its place between two calls. */
    private static final class Place {
        final String member;
        final Member details;
        Timers.Handle end = () -> {};

        private final ByteBudget share;
        private final int slots;

        /** Takes its slots from the share, until {@link #release}. */
        Place(String connection, Member details, ByteBudget share) {
            this.member = details.id();
            this.details = details;
            this.share = share;
            this.slots = 1
                    + (connection.length() + member.length() + details.address().length()) / SLOT_CHARS;
            share.takeAnyway(slots);
        }

        void release() {
            end.cancel();
            share.giveBack(slots);
        }
    }

    /** Compared by identity. */
    private static final class Waiting {
        final String connection;
        /** The member whose list the call gets; empty if the caller is unknown. */
        final String caller;

        final List<String> known;
        final Completion<WatchResult> completion;
        final ByteBudget share;
        Timers.Handle end = () -> {};

        Waiting(
                String connection,
                String caller,
                List<String> known,
                Completion<WatchResult> completion,
                ByteBudget share) {
            this.share = share;
            this.caller = caller;
            this.connection = connection;
            this.known = known;
            this.completion = completion;
        }
    }

    private final class Group {

        private final String name;
        /** By connection. */
        private final Map<String, Place> places = new HashMap<>();

        private final Set<Waiting> waiting = new HashSet<>();

        /** Derived from the places. */
        private GroupMembership membership = GroupMembership.EMPTY;

        /** By member. */
        private final Map<String, List<SoughtPlaces>> untold = new HashMap<>();

        Group(String name) {
            this.name = name;
        }

        /** A member as an earlier leader knew it. */
        void known(String user, Member member) {
            ByteBudget share = connectionSlots.of(user);
            String connection = EARLIER + member.id();
            // An older leader gave a broadcasting consumer the list of all members, whose mode may differ.
            if (!member.mode().getBroadcasting()
                    && !share.isFull()
                    && !places.containsKey(connection)
                    && places.values().stream().noneMatch(place -> place.member.equals(member.id()))) {
                Place place = new Place(connection, member, share);
                places.put(connection, place);
                place.end = timers.schedule(settledNanos - timers.nanoTime(), () -> remove(connection, place));
            }
        }

        void ask(String user, Member caller, WatchRequest request, long waitNanos, Completion<WatchResult> completion) {
            String connection = request.connection();
            if (!request.member().isEmpty()) {
                Optional.ofNullable(places.remove(EARLIER + caller.id())).ifPresent(Place::release);
                Place before = places.put(connection, new Place(connection, caller, connectionSlots.of(user)));
                if (before != null) {
                    before.release();
                }
                if (before == null || !before.details.equals(caller)) {
                    changed();
                }
            } else if (!request.changedConnection().isEmpty()) {
                waiting.stream()
                        .filter(call -> call.connection.equals(request.changedConnection()))
                        .toList()
                        .forEach(this::answerWaiting);
            }
            String id = caller.id().isEmpty() ? membership.idOf(caller.client()).orElse("") : caller.id();
            Waiting call = new Waiting(connection, id, request.known(), completion, waitingSlots.of(user));
            if (waitNanos == 0 || untold.containsKey(request.member()) || !call.known.equals(membership.peersOf(id))) {
                answer(call);
                return;
            }
            waiting.add(call);
            call.share.takeAnyway(1);
            call.end = timers.schedule(waitNanos, () -> answerWaiting(call));
            completion.onCancel(() -> soon(() -> gone(call)));
        }

        void sought(SoughtPlaces moved) {
            members()
                    .forEach(member -> untold.computeIfAbsent(member, first -> new ArrayList<>())
                            .add(moved));
            for (Waiting call : List.copyOf(waiting)) {
                if (untold.containsKey(memberOf(call))) {
                    answerWaiting(call);
                }
            }
        }

        private String memberOf(Waiting call) {
            Place place = places.get(call.connection);
            return place == null ? "" : place.member;
        }

        private List<String> members() {
            Set<String> members = new TreeSet<>();
            places.values().forEach(place -> members.add(place.member));
            return List.copyOf(members);
        }

        private void changed() {
            membership = new GroupMembership(
                    places.values().stream().map(place -> place.details).toList());
            published.publish(name, membership);
            untold.keySet().retainAll(members());
            for (Waiting call : List.copyOf(waiting)) {
                if (!call.known.equals(membership.peersOf(call.caller))) {
                    answerWaiting(call);
                }
            }
            if (places.isEmpty() && waiting.isEmpty()) {
                groups.remove(name, this);
            }
        }

        private boolean leave(Waiting call) {
            if (!waiting.remove(call)) {
                return false;
            }
            call.share.giveBack(1);
            call.end.cancel();
            return true;
        }

        private void answerWaiting(Waiting call) {
            if (leave(call)) {
                answer(call);
            }
        }

        private void answer(Waiting call) {
            Place place = places.get(call.connection);
            if (place != null) {
                place.end.cancel();
                place.end = timers.schedule(SILENCE.toNanos(), () -> remove(call.connection, place));
            }
            List<SoughtPlaces> resets =
                    Optional.ofNullable(untold.remove(memberOf(call))).orElse(List.of());
            call.completion.complete(new WatchResult(membership.peersOf(call.caller), resets));
            if (places.isEmpty() && waiting.isEmpty()) {
                groups.remove(name, this);
            }
        }

        /** The member has lost this connection, or says goodbye. */
        private void gone(Waiting call) {
            Place place = places.get(call.connection);
            if (leave(call) && place != null) {
                remove(call.connection, place);
            }
        }

        private void remove(String connection, Place place) {
            if (places.remove(connection, place)) {
                place.release();
                changed();
            }
        }

        void end() {
            places.values().forEach(Place::release);
            places.clear();
            List<Waiting> calls = List.copyOf(waiting);
            calls.forEach(this::leave);
            calls.forEach(call -> call.completion.notLeader());
        }
    }
}
