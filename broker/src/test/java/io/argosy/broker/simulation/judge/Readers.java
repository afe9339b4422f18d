package io.argosy.broker.simulation.judge;

import io.argosy.broker.simulation.judge.Sends.Fate;
import io.argosy.broker.simulation.judge.Sends.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Messages from their place in a queue to the consumers of each group. */
final class Readers implements ReserveChecker.Consumption {

    /**
     * What a consumer got last may not have reached it, as far as the servers can know: it may come again although it
     * has it.
     */
    private static final long DOUBT_MILLIS = 4_500;

    /** A leader decides a moment before its client hears of it, longer while the log takes nothing. */
    private static final long ON_ITS_WAY_MILLIS = 4_500;

    /** The same in a healthy cluster. */
    private static final long ANSWERED_MILLIS = 50;

    /** A leader may apply a message later than others, and begin to look at a queue in between. */
    private static final long APPLIED_MILLIS = 1_000;

    /** A client without a connection is gone after 12 s. */
    private static final long GONE_MILLIS = 11_000;

    /** Until all replicas know what a new consumer wants. */
    private static final long KNOWN_MILLIS = 3_000;

    /** A lease is unconfirmed for 90 s. The margin covers the interval at which a leader confirms leases. */
    private static final long UNCONFIRMED_MILLIS = 105_000;

    /** The time after a replica's failure by which a leader serves all consumers again. */
    private static final long ELECTED_MILLIS = 20_000;

    /** A history does not wait for a lost response whose lease is longer than the default of 15 minutes. */
    private static final long AWAITED_MILLIS_MAX = 15 * 60_000;

    /** One consumer from its start to its end. */
    static final class Reader {
        final String name;
        final String group;
        /** By topic: the tags that it wants; none for all. */
        final Map<String, Set<String>> wants;

        final long sinceMillis;
        /** From then on each leader knows of it. */
        long knownMillis;

        /** Whether the broker must accept its acknowledgements after the lease has expired. */
        boolean mayAcknowledgeLate;

        boolean gone;
        long goneMillis = Long.MAX_VALUE;
        /** For the first time since it had an answer. */
        long disconnectedMillis = -1;

        long lastDisconnectedMillis = -1;
        /** Questions may wait at a replica that stands still. */
        long answeredMillis;

        long askedMillis;

        /** Answers may take so much longer to it than to others. */
        long lateMillis;

        /** Servers may take it for gone: whether they have heard of it since it lost its connection is unknown. */
        boolean seemsGone(long now) {
            return gone
                    || (disconnectedMillis >= 0
                            && answeredMillis <= disconnectedMillis
                            && now - disconnectedMillis > GONE_MILLIS);
        }

        /** It may have talked to a leader that was cut off, and to no other. */
        boolean leftUnheard() {
            return gone && answeredMillis == 0;
        }

        Reader(long sinceMillis, String name, String group, Map<String, Set<String>> wants) {
            this.sinceMillis = sinceMillis;
            this.knownMillis = sinceMillis + KNOWN_MILLIS;
            this.name = name;
            this.group = group;
            this.wants = wants;
        }

        boolean wants(Sent sent) {
            Set<String> tags = wants.get(sent.topic());
            return tags != null && (tags.isEmpty() || tags.contains(sent.tag()));
        }
    }

    private static final class Hold {
        final Reader reader;
        final String handle;
        final long sinceMillis;
        /** Later than that if its program stood still: only then it can tell the servers that it has the message. */
        final long heardMillis;

        long untilMillis;
        boolean over;
        /** It is clear whether it was a failure. */
        boolean counted;

        boolean doubtful;
        /** Its consumer has said what became of the message, and servers may know it. */
        boolean told;
        /** An operator moved the group at about that time. */
        boolean aroundSeek;
        /** The consumer has renewed the lease, so the fast path does not shorten it. */
        boolean renewed;

        Hold(Reader reader, String handle, long sinceMillis, long heardMillis, long untilMillis) {
            this.reader = reader;
            this.handle = handle;
            this.sinceMillis = sinceMillis;
            this.heardMillis = heardMillis;
            this.untilMillis = untilMillis;
        }

        boolean lasts(long now) {
            return !over && now < untilMillis;
        }

        /** Whatever the servers decided a moment ago, they knew that the consumer has the message. */
        boolean isKnown(long now) {
            return lasts(now + ON_ITS_WAY_MILLIS) && !doubtful && !reader.seemsGone(now);
        }
    }

    /**
     * A message that a consumer held when an operator moved its consumer group, or when another consumer acknowledged it
     * late. The message group waits until the consumer has finished.
     */
    private record Left(Fate fate, Hold hold) {}

    private enum Done {
        NO,
        MAYBE,
        YES
    }

    /** One message in one group. */
    private static final class Course {
        final List<Hold> holds = new ArrayList<>();
        Done done = Done.NO;
        boolean letter;
        /** Because it was about to be deleted. */
        boolean expired;

        long letterMillis;
        /** It lies before the place where an operator let the group go on. */
        boolean skipped;

        long doneMillis;
        int failures;
        /** Answers that came to a program that stood still, and still does. */
        int unheard;

        /** Its consumer ended with several messages, and which of them ended it is unknown. */
        boolean suspected;

        /** So many consumers ended with this message alone. */
        int ended;

        /** The time of the negative acknowledgement that ended the last delivery; -1 if none did. */
        long nackedMillis = -1;

        /** The accepted acknowledgement may have been late, so a redelivery may be in flight. */
        boolean acknowledgedLate;

        /** The number of stored outputs of atomic sends that acknowledged this message. */
        int outputs;

        int acknowledgements;
    }

    private static final class Group {
        final int attempts;
        final boolean latest;
        final Map<String, Course> courses = new HashMap<>();
        /** By topic: when its first consumer asked, and when one had its first answer. */
        final Map<String, Long> askedMillis = new LinkedHashMap<>();

        final Map<String, Long> answeredMillis = new HashMap<>();
        /** Topics where an operator said where it goes on. */
        final Set<String> moved = new HashSet<>();

        /** A seek is under way, or its outcome is unknown: anything may come, and nothing must. */
        final Set<String> moving = new HashSet<>();

        /** By topic: when the last seek began. */
        final Map<String, Long> soughtMillis = new HashMap<>();

        /** From before the last seek, in topics whose messages come in order. */
        final List<Left> left = new ArrayList<>();

        final LostResponses lost = new LostResponses();

        /** An operator has asked for that. */
        boolean sendsBack;

        boolean paused;
        long pausedMillis;
        long movedMillis;

        Group(int attempts, boolean latest) {
            this.attempts = attempts;
            this.latest = latest;
        }

        Course course(String id) {
            return courses.computeIfAbsent(id, absent -> new Course());
        }

        Stream<Hold> holds() {
            return Stream.concat(
                    courses.values().stream().flatMap(course -> course.holds.stream()),
                    left.stream().map(Left::hold));
        }

        /** The consumer has said what became of the message. */
        void told(String reader, String id) {
            Stream.concat(
                            course(id).holds.stream(),
                            left.stream()
                                    .filter(each -> each.fate.sent.id().equals(id))
                                    .map(Left::hold))
                    .filter(hold -> hold.reader.name.equals(reader))
                    .forEach(hold -> hold.told = true);
        }
    }

    private final Sends sends;
    private final Set<String> inOrder = new HashSet<>();
    private final Map<String, Group> groups = new LinkedHashMap<>();
    private final Map<String, Reader> readers = new LinkedHashMap<>();
    /** By queue: what is below was deleted. */
    private final Map<String, Long> trimmed = new HashMap<>();

    /** When a replica was lost last, perhaps the leader. */
    private long lostMillis = Long.MIN_VALUE / 2;

    /** The last time without a break in which the leader's log took nothing, and a moment before and after. */
    private long fullSinceMillis;

    private long fullUntilMillis;

    /** The time from which no known fault or pause keeps the leader from serving consumers. */
    private long servingMillis;

    private final Map<String, List<Fate>> messageGroups = new HashMap<>();
    /** By topic and message group. */
    private final Map<String, String> queueOf = new HashMap<>();

    private final Set<String> pulledTopics = new HashSet<>();
    private final Overtakings overtakings = new Overtakings();
    private final Outages outages = new Outages();

    Readers(Sends sends) {
        this.sends = sends;
    }

    void topicInOrder(String topic) {
        inOrder.add(topic);
    }

    void group(String name, int attempts, boolean latest) {
        groups.put(name, new Group(attempts, latest));
    }

    void waitsIfAllFail(String group) {
        outages.mayWait(group);
    }

    private String topicOf(String id) {
        return sends.of(id).sent.topic();
    }

    private Group group(String name) {
        return Objects.requireNonNull(groups.get(name), name);
    }

    private Reader reader(String name) {
        return Objects.requireNonNull(readers.get(name), name);
    }

    void begins(long now, String reader, String group, Map<String, Set<String>> wants) {
        readers.put(reader, new Reader(now, reader, group, wants));
    }

    void mayAcknowledgeLate(String name) {
        reader(name).mayAcknowledgeLate = true;
    }

    void stands(Fate fate, Place place) {
        if (inOrder.contains(place.topic()) && !fate.sent.messageGroup().isEmpty()) {
            String queue =
                    queueOf.computeIfAbsent(place.topic() + "/" + fate.sent.messageGroup(), first -> place.queueName());
            if (!queue.equals(place.queueName())) {
                throw new Broken(
                        Rule.GROUP_WAITS,
                        fate.sent.id(),
                        fate.sent.id() + " stands in " + place.queueName() + ", and its message group in " + queue);
            }
            messageGroups
                    .computeIfAbsent(place.queueName() + "/" + fate.sent.messageGroup(), name -> new ArrayList<>())
                    .add(fate);
        }
    }

    void sendsBack(String groupName) {
        group(groupName).sendsBack = true;
    }

    /** Whether it was a dead letter; if so, it begins as if it had never been delivered. */
    boolean comesBack(String id) {
        boolean comes = groups.values().stream().anyMatch(group -> group.sendsBack && group.course(id).letter);
        if (comes) {
            groups.values().forEach(group -> group.courses.remove(id));
            messageGroups
                    .values()
                    .forEach(fates -> fates.removeIf(fate -> fate.sent.id().equals(id)));
        }
        return comes;
    }

    void asks(long now, String reader, String topic) {
        reader(reader).askedMillis = now;
        group(reader(reader).group).askedMillis.putIfAbsent(topic, now);
    }

    /** It is known to servers. */
    private void lives(long now, Reader reader) {
        if (reader.seemsGone(now)) {
            // Others may have got what it had.
            holdsOf(reader).forEach(hold -> hold.doubtful = true);
        }
        reader.answeredMillis = now;
    }

    void answered(long now, String reader, String topic) {
        lives(now, reader(reader));
        group(reader(reader).group).answeredMillis.putIfAbsent(topic, now);
    }

    /**
     * A consumer gets messages, in one answer. Until the time no other consumer gets them, unless this one is gone or
     * gives them back.
     */
    void hears(long now, long cameMillis, String name, Map<String, String> handles, long untilMillis) {
        overtakings.judge(now);
        Reader reader = reader(name);
        Group group = group(reader.group);
        Set<String> ahead = new HashSet<>();
        handles.forEach((id, handle) -> {
            Fate fate = sends.of(id);
            Place place = fate.place.orElseThrow(
                    () -> new Broken(Rule.DONE, id, name + " gets " + id + ", which stands nowhere"));
            Course course = group.course(id);
            group.lost.received(id, handle);
            course.nackedMillis = -1;
            // A program that stood still hears what it had lost since.
            if (now - cameMillis >= ON_ITS_WAY_MILLIS) {
                course.failures++;
            } else if (!group.moving.contains(place.topic())) {
                judge(now, cameMillis, reader, group, fate, place, course, ahead);
            }
            Hold hold = new Hold(reader, handle, cameMillis, now, untilMillis);
            course.holds.forEach(earlier -> {
                if (!earlier.counted) {
                    earlier.counted = true;
                    earlier.over = true;
                    course.failures++;
                }
            });
            // It may have been handed out before.
            hold.aroundSeek = group.movedMillis > 0 && cameMillis < group.movedMillis + ON_ITS_WAY_MILLIS;
            hold.over = hold.aroundSeek;
            hold.doubtful = cameMillis <= reader.lastDisconnectedMillis || cameMillis <= lostMillis + ON_ITS_WAY_MILLIS;
            course.holds.add(hold);
            course.unheard--;
            ahead.add(id);
        });
    }

    /** A leader has sent messages, whose leases last for the given time. The response may never arrive. */
    void responds(long now, String name, Map<String, String> handles, long leaseMillis) {
        handles.forEach((id, handle) -> group(reader(name).group)
                .lost
                .sent(id, new LostResponses.Response(name, handle, now, now + leaseMillis)));
    }

    void delaysConsumers(long untilMillis) {
        servingMillis = Math.max(servingMillis, untilMillis);
    }

    /** Checks that a poll did not wait while the broker had to deliver a message to its consumer. */
    void polled(String name, String topic, long askedMillis, long cameMillis) {
        Reader reader = reader(name);
        Group group = group(reader.group);
        long waitingMillis = cameMillis - reader.lateMillis - ON_ITS_WAY_MILLIS;
        if (waitingMillis <= Math.max(askedMillis, servingMillis)) {
            return;
        }
        for (Fate fate : sends.all()) {
            String id = fate.sent.id();
            Optional<LostResponses.Response> lost = group.lost.of(id);
            if (lost.isPresent()
                    && waitingMillis > Math.max(lost.get().dueMillis(), servingMillis + LostResponses.SHORTENED_MILLIS)
                    && isNextFor(reader, topic, fate)) {
                throw new Broken(
                        Rule.LOST_RESPONSE,
                        id,
                        name + " of " + reader.group + " polls and does not get " + id + ", whose response to "
                                + lost.get().reader() + " was lost at "
                                + lost.get().sentMillis() + " ms");
            }
            if (lost.isEmpty()
                    && outages.isAtFullSpeed(reader.group, topic, waitingMillis, cameMillis)
                    && isNextFor(reader, topic, fate)
                    && isVisibleSince(group.course(id), fate, waitingMillis)) {
                throw new Broken(
                        Rule.FULL_SPEED,
                        id,
                        name + " of " + reader.group + " waits for " + id + ", although a message has succeeded");
            }
        }
    }

    private static boolean isVisibleSince(Course course, Fate fate, long millis) {
        return course.holds.isEmpty()
                ? fate.place.orElseThrow().sinceMillis() < millis
                : course.nackedMillis >= 0 && course.nackedMillis + ON_ITS_WAY_MILLIS < millis;
    }

    /** Returns whether nothing but a lease of its own can keep the message from the consumer. */
    private boolean isNextFor(Reader reader, String topic, Fate fate) {
        Group group = group(reader.group);
        String id = fate.sent.id();
        if (fate.place.isEmpty()
                || !fate.sent.topic().equals(topic)
                || !reader.wants(fate.sent)
                || !mustComeFirst(group, fate)
                || group.moved.contains(topic)
                || group.lost.mayBeIsolated(id, other -> group.course(other).done != Done.YES)
                || isInFlight(group, fate)) {
            return false;
        }
        long offset = fate.place.get().offset();
        return messageGroup(fate, fate.place.get()).stream()
                .filter(other -> other != fate)
                .noneMatch(other -> isInFlight(group, other)
                        || isLeasedLonger(group, other, fate)
                        || (other.place.orElseThrow().offset() < offset
                                && group.course(other.sent.id()).done != Done.YES
                                && !group.course(other.sent.id()).letter));
    }

    private static boolean isInFlight(Group group, Fate fate) {
        return group.course(fate.sent.id()).holds.stream().anyMatch(hold -> !hold.over)
                || group.left.stream().anyMatch(left -> left.fate == fate && !left.hold.told);
    }

    private static boolean isLeasedLonger(Group group, Fate other, Fate fate) {
        return lostUntilMillis(group, other) > lostUntilMillis(group, fate);
    }

    private static long lostUntilMillis(Group group, Fate fate) {
        return group.lost
                .of(fate.sent.id())
                .map(LostResponses.Response::dueMillis)
                .orElse(0L);
    }

    /** Returns whether the message was lost with a lease that is too long for a history to wait for. */
    private boolean isLostForLong(Group group, Fate fate, long now) {
        return group.lost
                .of(fate.sent.id())
                .filter(lost -> lost.dueMillis() - lost.sentMillis() > AWAITED_MILLIS_MAX
                        && now < lost.dueMillis()
                        && !reader(lost.reader()).gone)
                .isPresent();
    }

    /** Returns when the last lease of a lost response ends that a history waits for. */
    long lastAwaitedLeaseMillis() {
        long last = 0;
        for (Group group : groups.values()) {
            for (Fate fate : sends.all()) {
                last = Math.max(
                        last,
                        group.lost
                                .of(fate.sent.id())
                                .filter(lost -> lost.dueMillis() - lost.sentMillis() <= AWAITED_MILLIS_MAX)
                                .map(LostResponses.Response::dueMillis)
                                .orElse(0L));
            }
        }
        return last;
    }

    /** The output of an atomic send that acknowledges the message is stored. */
    void outputIsStored(String groupName, String id) {
        Group group = group(groupName);
        boolean replayed = group.soughtMillis.containsKey(topicOf(id)) || group.sendsBack;
        if (++group.course(id).outputs > 1 && !replayed) {
            throw new Broken(Rule.ATOMIC, id, groupName + " has stored two outputs of " + id);
        }
    }

    void hearsLate(String name, long millis) {
        Optional.ofNullable(readers.get(name))
                .ifPresent(reader -> reader.lateMillis = Math.max(reader.lateMillis, millis));
    }

    void cameLate(String name, String id, String handle) {
        holdOf(name, id, handle).ifPresent(hold -> hold.doubtful = true);
    }

    /** @param came when the answer reached the program, which may have stood still since */
    private void judge(
            long now, long came, Reader reader, Group group, Fate fate, Place place, Course course, Set<String> ahead) {
        String id = fate.sent.id();
        String gets = reader.name + " of " + reader.group + " gets " + id;
        if (!reader.wants(fate.sent)) {
            throw new Broken(Rule.WANTED, id, gets + " with the tag '" + fate.sent.tag() + "', and did not ask for it");
        }
        if (group.paused && came - group.pausedMillis > ON_ITS_WAY_MILLIS) {
            throw new Broken(Rule.PAUSED, id, gets + " during a pause");
        }
        // An answer of an older leader may come through a replica that stood still.
        boolean late = came - lostMillis <= ON_ITS_WAY_MILLIS;
        boolean maybeBeforeSeek = group.movedMillis > 0 && came - group.movedMillis <= ON_ITS_WAY_MILLIS;
        if (course.letter
                && came - course.letterMillis > ANSWERED_MILLIS + reader.lateMillis
                && !late
                && !maybeBeforeSeek) {
            throw new Broken(Rule.LETTER_ONCE, id, gets + ", which is a dead letter");
        }
        if (course.skipped && came - group.movedMillis > ON_ITS_WAY_MILLIS) {
            throw new Broken(Rule.SOUGHT, id, gets + ", which lies before the place where an operator let it go on");
        }
        boolean maybeBeforeAck = course.acknowledgedLate && came - course.doneMillis <= ON_ITS_WAY_MILLIS;
        if (course.done == Done.YES && !course.skipped && !maybeBeforeSeek && !late && !maybeBeforeAck) {
            throw new Broken(Rule.AGAIN, id, gets + ", which the group has acknowledged");
        }
        Long asked = group.askedMillis.get(place.topic());
        if (group.latest
                && !group.moved.contains(place.topic())
                && asked != null
                && place.sinceMillis() + APPLIED_MILLIS < asked) {
            throw new Broken(Rule.BEGINS, id, gets + ", which is older than the group, and it begins with the latest");
        }
        for (Hold hold : course.holds) {
            if (hold.isKnown(now)) {
                throw new Broken(
                        inOrder.contains(place.topic()) ? Rule.GROUP_WAITS : Rule.AGAIN,
                        id,
                        gets + ", but " + hold.reader.name + " lives and has it since " + hold.sinceMillis + " ms");
            }
        }
        for (Left left : group.left) {
            if (holdsUp(left, fate) && !left.hold.told && left.hold.isKnown(now)) {
                throw new Broken(
                        Rule.GROUP_WAITS,
                        id,
                        gets + ", but " + left.hold.reader.name + " has " + left.fate.sent.id()
                                + " of the same message group since before a seek or a late acknowledgement");
            }
        }
        for (Fate before : messageGroup(fate, place)) {
            if (!maybeBeforeSeek
                    && before.place.orElseThrow().offset() < place.offset()
                    && !ahead.contains(before.sent.id())
                    && isWantedNow(group, before)
                    && mustComeFirst(group, before)) {
                overtakings.add(
                        now,
                        () -> isDeleted(group, before),
                        new Broken(
                                Rule.GROUP_WAITS,
                                id,
                                gets + " before " + before.sent.id() + " of the same message group is done"));
            }
        }
    }

    /** All that stand in the queue, in order. */
    private List<Fate> messageGroup(Fate fate, Place place) {
        return messageGroups.getOrDefault(place.queueName() + "/" + fate.sent.messageGroup(), List.of());
    }

    private boolean holdsUp(Left left, Fate fate) {
        Place place = left.fate.place.orElseThrow();
        return place.offset() >= trimmed(place.queueName())
                && messageGroup(fate, fate.place.orElseThrow()).contains(left.fate);
    }

    private boolean isDeleted(Group group, Fate fate) {
        Place place = fate.place.orElseThrow();
        return place.offset() < trimmed(place.queueName()) || group.course(fate.sent.id()).expired;
    }

    private boolean mustComeFirst(Group group, Fate fate) {
        Course course = group.course(fate.sent.id());
        return course.done == Done.NO && !course.letter && isFor(group, fate) && isWanted(group, fate);
    }

    /** It lies where the group begins or later, and was not deleted. */
    private boolean isFor(Group group, Fate fate) {
        Place place = fate.place.orElseThrow();
        Long asked = group.askedMillis.get(place.topic());
        Long answered = group.answeredMillis.get(place.topic());
        return asked != null
                && place.offset() >= trimmed.getOrDefault(place.queueName(), 0L)
                && !group.moving.contains(place.topic())
                && (!group.latest
                        || group.moved.contains(place.topic())
                        || (answered != null && place.sinceMillis() > answered));
    }

    /** What only consumers want that are away holds up nothing. */
    private boolean isWantedNow(Group group, Fate fate) {
        return readers.values().stream()
                .anyMatch(reader -> !reader.gone && group(reader.group) == group && reader.wants(fate.sent));
    }

    /** By a consumer that was there before it could be passed over, and for which it waits if it is away since. */
    private boolean isWanted(Group group, Fate fate) {
        Place place = fate.place.orElseThrow();
        long decidedMillis =
                Math.max(place.sinceMillis(), group.askedMillis.getOrDefault(place.topic(), Long.MAX_VALUE));
        List<Reader> all = readers.values().stream()
                .filter(reader -> group(reader.group) == group && reader.wants.containsKey(place.topic()))
                .toList();
        // A consumer that has just begun is not known yet. That matters only beside others that do not want the
        // message.
        return !all.isEmpty()
                && (all.stream().allMatch(reader -> reader.wants(fate.sent))
                        || all.stream()
                                .anyMatch(reader -> reader.knownMillis <= Math.min(decidedMillis, reader.goneMillis)
                                        && !reader.leftUnheard()
                                        && reader.wants(fate.sent)));
    }

    private Stream<Hold> holdsOf(Reader reader) {
        return group(reader.group).holds().filter(hold -> hold.reader == reader);
    }

    private Optional<Hold> holdOf(String name, String id, String handle) {
        return group(reader(name).group).course(id).holds.stream()
                .filter(hold -> hold.reader.name.equals(name) && hold.handle.equals(handle))
                .findFirst();
    }

    void renewed(String name, String id, String handle, long untilMillis) {
        holdOf(name, id, handle).ifPresent(hold -> {
            hold.untilMillis = Math.max(hold.untilMillis, untilMillis);
            hold.renewed = true;
        });
    }

    /** The broker has rejected a renewal, and the consumer gives the message up. */
    void leaseEnded(long now, String name, String id, String handle) {
        Group group = group(reader(name).group);
        Course course = group.course(id);
        holdOf(name, id, handle).ifPresent(hold -> {
            if (hold.isKnown(now) && !hold.told && course.done == Done.NO && isFor(group, sends.of(id))) {
                throw new Broken(
                        Rule.AGAIN, id, name + " renews " + id + " in time, and is told that the lease has ended");
            }
            hold.untilMillis = Math.min(hold.untilMillis, now);
        });
    }

    void refuses(long now, String name, String id, String handle) {
        Course course = group(reader(name).group).course(id);
        holdOf(name, id, handle).ifPresent(hold -> {
            course.nackedMillis = hold.isKnown(now) ? now : -1;
            hold.over = true;
            hold.counted = true;
        });
        if (!outages.waits(now, reader(name).group, topicOf(id)) || mayEndSoon(reader(name).group)) {
            course.failures++;
        }
        group(reader(name).group).told(name, id);
    }

    /** Another consumer may succeed before the refusal reaches the leader. */
    private boolean mayEndSoon(String groupName) {
        return group(groupName).holds().anyMatch(hold -> !hold.over);
    }

    /** It has tried for long enough, and wants the message to be a dead letter. */
    void givesUp(String name, String id) {
        outages.givesUp(id);
        group(reader(name).group).told(name, id);
    }

    void reaches(String name, String id) {
        group(reader(name).group).course(id).unheard++;
    }

    void fails(String name, String id) {
        group(reader(name).group).course(id).failures++;
    }

    void acknowledges(long now, String name, String id, String handle) {
        outages.acknowledges(now, reader(name).group, topicOf(id), id);
        Course course = group(reader(name).group).course(id);
        course.acknowledgements++;
        if (course.done == Done.NO) {
            course.done = Done.MAYBE;
        }
        // The consumer may hold a second delivery of the message, and still work on that.
        group(reader(name).group)
                .holds()
                .filter(hold -> hold.reader.name.equals(name) && hold.handle.equals(handle))
                .forEach(hold -> hold.told = true);
    }

    /** @param counts false if the message is told to be somebody else's by now */
    void acknowledged(long now, String name, String id, String handle, boolean counts) {
        outages.acknowledged(reader(name).group, topicOf(id));
        Group group = group(reader(name).group);
        Course course = group.course(id);
        Optional<Hold> hold = holdOf(name, id, handle);
        if (counts) {
            boolean inTime = hold.filter(mine -> mine.isKnown(now)).isPresent();
            if (inTime && course.done == Done.MAYBE) {
                outages.succeeded(now, reader(name).group, topicOf(id), id);
            }
            course.acknowledgedLate |= !inTime;
            // An atomic send with an expired lease may still commit while the message is being redelivered.
            if (inOrder.contains(topicOf(id)) && (inTime || course.outputs == 0)) {
                course.holds.stream()
                        .filter(other -> other.isKnown(now) && !other.told)
                        .forEach(other -> group.left.add(new Left(sends.of(id), other)));
            }
            // Without a question since the last seek it was an answer to one from before.
            course.done = course.done == Done.NO ? Done.MAYBE : Done.YES;
            course.doneMillis = now;
            course.holds.stream()
                    .filter(each -> group.left.stream().noneMatch(left -> left.hold == each) || each.told)
                    .forEach(each -> each.over = true);
        } else if (reader(name).mayAcknowledgeLate && !group.soughtMillis.containsKey(topicOf(id))) {
            throw new Broken(Rule.LATE_ACK, id, "the acknowledgement of " + id + " by " + name + " is rejected");
        } else {
            requireLeaseLost(now, name, id, handle);
        }
    }

    /** An atomic send also fails if the acknowledgement of an earlier delivery came first. */
    void atomicSendRejected(long now, String name, String id, String handle) {
        outages.acknowledged(reader(name).group, topicOf(id));
        if (group(reader(name).group).course(id).acknowledgements == 1) {
            requireLeaseLost(now, name, id, handle);
        }
    }

    private void requireLeaseLost(long now, String name, String id, String handle) {
        Group group = group(reader(name).group);
        Course course = group.course(id);
        Optional<Hold> hold = holdOf(name, id, handle);
        Place place = sends.of(id).place.orElseThrow();
        // Dead-lettering and retention end a lease, including one whose response is still in flight.
        if (hold.filter(mine -> mine.isKnown(now)).isPresent()
                && !course.letter
                && place.offset() >= trimmed(place.queueName())
                && course.holds.get(course.holds.size() - 1) == hold.get()
                && !group.moving.contains(sends.of(id).sent.topic())) {
            throw new Broken(
                    Rule.ACKNOWLEDGED,
                    id,
                    name + " acknowledges " + id + " in its time, and is told that it does not have it");
        }
    }

    /** A consumer has ended, in whatever way: what it had comes again. */
    void ends(long now, String name, boolean inGoodOrder) {
        Reader reader = reader(name);
        reader.gone = true;
        reader.goneMillis = now;
        Map<Course, Hold> had = new LinkedHashMap<>();
        for (Course course : group(reader.group).courses.values()) {
            for (Hold hold : course.holds) {
                if (hold.reader == reader && !hold.over && course.done != Done.YES) {
                    hold.over = true;
                    hold.counted = true;
                    had.put(course, hold);
                }
            }
        }
        had.forEach((course, hold) -> {
            // Whose time is over before is no other one, when the time of this one ends.
            boolean alone = had.entrySet().stream()
                    .noneMatch(other -> other.getKey() != course
                            && other.getKey().done == Done.NO
                            && other.getValue().untilMillis >= hold.untilMillis);
            if (alone && !inGoodOrder) {
                course.ended++;
            }
            // It may count for one that was suspected before: then it is tried apart from others like it.
            if (alone || course.suspected || inGoodOrder || hold.untilMillis < now + ON_ITS_WAY_MILLIS) {
                course.failures++;
            }
        });
        had.keySet().forEach(course -> course.suspected = true);
    }

    /**
     * The next leader does not know with how many messages a consumer ended, nor which answers were lost with the old
     * leader: one attempt more may count.
     */
    void leaderIsLost(long now) {
        outages.leaderIsLost(now);
        for (Fate fate : sends.all()) {
            if (fate.place.isPresent()) {
                groups.values().forEach(group -> group.lost.mayBeLeased(fate.sent.id()));
                groups.values().stream()
                        .map(group -> group.course(fate.sent.id()))
                        .filter(course -> course.done != Done.YES)
                        .forEach(course -> course.failures++);
            }
        }
        lostMillis = now;
        delaysConsumers(now + ELECTED_MILLIS);
        answersMayBeLost(now);
        shortenLeases(now, hold -> true);
    }

    /** Applies the fast path: recent leases that were never renewed may end in 30 s. */
    private void shortenLeases(long now, Predicate<Hold> affected) {
        groups.values().stream()
                .flatMap(Group::holds)
                .filter(affected)
                .filter(hold -> !hold.renewed && now - hold.sinceMillis < UNCONFIRMED_MILLIS)
                .forEach(hold -> hold.untilMillis = Math.min(hold.untilMillis, now + LostResponses.SHORTENED_MILLIS));
    }

    /** What push consumers hold comes again soon after the return of its topic, also if they still work on it. */
    void holdsAreTakenBack() {
        groups.values().stream().flatMap(Group::holds).forEach(hold -> hold.doubtful = true);
    }

    /** What an older leader had under way may come now, and who began since it stood still. */
    void goesOn(long now) {
        readers.values().stream()
                .filter(reader -> reader.knownMillis > lostMillis)
                .forEach(reader -> reader.knownMillis = now + KNOWN_MILLIS);
        // The replica reports now which connections ended while it was paused.
        shortenLeases(now, hold -> true);
        lostMillis = now;
    }

    void logTakesNothing(long now, long millis) {
        if (now > fullUntilMillis) {
            fullSinceMillis = now - APPLIED_MILLIS;
        }
        fullUntilMillis = Math.max(fullUntilMillis, now + millis + APPLIED_MILLIS);
        delaysConsumers(fullUntilMillis);
    }

    /** The leader is lost, or the way between it and the consumers: their last answers may be, too. */
    void answersMayBeLost(long now) {
        long sinceMillis = Math.min(now - DOUBT_MILLIS, now <= fullUntilMillis ? fullSinceMillis : now);
        groups.values().stream()
                .flatMap(Group::holds)
                .filter(hold -> hold.heardMillis > sinceMillis)
                .forEach(hold -> hold.doubtful = true);
    }

    /** What came since its last question is unknown to the servers. */
    void disconnects(long now, String name) {
        Reader reader = reader(name);
        if (reader.disconnectedMillis < 0 || reader.answeredMillis > reader.disconnectedMillis) {
            reader.disconnectedMillis = now;
        }
        reader.lastDisconnectedMillis = now;
        shortenLeases(now, hold -> hold.reader == reader);
        group(reader.group).lost.disconnected(now, name);
        answersMayBeLost(now);
        // A lost answer with what has ended consumers looks like another one that it ended.
        group(reader.group).courses.values().stream()
                .filter(course -> course.ended >= 2 && course.done != Done.YES)
                .forEach(course -> course.failures++);
    }

    void isAttempt(long now, String name, String id, int attempt) {
        String groupName = reader(name).group;
        outages.gets(now, groupName, topicOf(id), id, attempt);
        int attempts = group(groupName).attempts;
        if (attempt > attempts) {
            throw new Broken(
                    Rule.LETTER,
                    id,
                    name + " gets " + id + " for the " + attempt + ". time, and " + groupName + " has " + attempts
                            + " attempts");
        }
    }

    void becomesLetter(long now, String groupName, String id, boolean expired) {
        Group group = group(groupName);
        Course course = group.course(id);
        if (course.letter && !group.moving.contains(sends.of(id).sent.topic())) {
            throw new Broken(Rule.LETTER_ONCE, id, id + " is a dead letter of " + groupName + " twice");
        }
        if (!expired) {
            outages.becomesLetter(groupName, topicOf(id), id);
        }
        long timedOut = course.holds.stream()
                .filter(hold -> !hold.over || (hold.aroundSeek && !hold.counted))
                .filter(hold -> now + ON_ITS_WAY_MILLIS >= hold.untilMillis || hold.reader.seemsGone(now))
                .count();
        if (!expired
                && course.failures + timedOut + course.unheard < group.attempts
                && !group.moving.contains(sends.of(id).sent.topic())) {
            throw new Broken(
                    Rule.LETTER,
                    id,
                    id + " is a dead letter of " + groupName + " after " + (course.failures + timedOut) + " of "
                            + group.attempts + " attempts");
        }
        course.letter = true;
        course.expired = expired;
        course.letterMillis = now;
        group.left.removeIf(left -> left.fate.sent.id().equals(id));
        course.holds.forEach(hold -> hold.over = true);
    }

    void seeks(long now, String groupName, String topic) {
        group(groupName).moving.add(topic);
        group(groupName).soughtMillis.put(topic, now);
    }

    /**
     * From the new place on the group begins again, dead letters included. The answer may have been late: what happened
     * since the question may have come after the move.
     */
    void sought(long now, String groupName, String topic, Map<Integer, Long> offsets) {
        Group group = group(groupName);
        group.moving.remove(topic);
        group.moved.add(topic);
        group.movedMillis = now;
        for (Fate fate : sends.all()) {
            Place place = fate.place.filter(at -> at.topic().equals(topic)).orElse(null);
            if (place != null) {
                if (!messageGroup(fate, place).isEmpty()) {
                    group.course(fate.sent.id()).holds.stream()
                            .filter(hold -> hold.lasts(now) && !hold.told)
                            .forEach(hold -> group.left.add(new Left(fate, hold)));
                }
                boolean again = place.offset() >= offsets.getOrDefault(place.queue(), 0L);
                long since = group.soughtMillis.getOrDefault(topic, now);
                Course before = group.course(fate.sent.id());
                Course course = new Course();
                course.done = !again ? Done.YES : before.doneMillis >= since ? Done.MAYBE : Done.NO;
                course.failures = (int) before.holds.stream()
                        .filter(hold -> hold.sinceMillis >= since)
                        .count();
                course.skipped = !again;
                group.courses.put(fate.sent.id(), course);
            }
        }
    }

    void pauses(long now, String groupName, boolean paused) {
        Group group = group(groupName);
        group.paused = paused;
        group.pausedMillis = now;
    }

    void trimmed(String queueName, long offset, long sinceMillis, Rule promise) {
        for (Fate fate : sends.all()) {
            if (fate.place
                    .filter(at -> at.queueName().equals(queueName)
                            && at.offset() == offset - 1
                            && at.sinceMillis() >= sinceMillis)
                    .isPresent()) {
                throw new Broken(promise, fate.sent.id(), fate.sent.id() + " is deleted, and there is room for it");
            }
        }
        trimmed.merge(queueName, offset, Math::max);
    }

    void beginsToPull(String topic) {
        pulledTopics.add(topic);
    }

    /** Returns whether no known fault has an effect any more. */
    boolean isCalm(long now) {
        return now > servingMillis + ON_ITS_WAY_MILLIS;
    }

    @Override
    public boolean isSurelyUnread(ReserveChecker.Stored message, long sinceMillis) {
        List<Group> reading = groupsOf(message.topic());
        // An offset reset gives a consumer group progress in the topic, even if none of its consumers has read it.
        boolean wasReset = groups.values().stream()
                .anyMatch(group -> group.moving.contains(message.topic()) || group.moved.contains(message.topic()));
        if (reading.isEmpty()) {
            // The topic may be a dead-letter queue, which a redrive reads.
            return !wasReset && groups.values().stream().noneMatch(group -> group.sendsBack);
        }
        Fate fate = sends.of(message.id());
        // The broker may not know a consumer group yet that has just begun.
        return isCurrentCopy(fate, message)
                && ((!wasReset && reading.stream().allMatch(group -> hasNotRead(group, fate)))
                        || reading.stream()
                                .filter(group -> group.answeredMillis.getOrDefault(message.topic(), Long.MAX_VALUE)
                                        < sinceMillis)
                                .anyMatch(group -> hasNotRead(group, fate)));
    }

    private boolean hasNotRead(Group group, Fate fate) {
        Course course = group.course(fate.sent.id());
        String topic = fate.sent.topic();
        return course.done == Done.NO
                && !course.letter
                && !group.latest
                && !group.soughtMillis.containsKey(topic)
                && readers.values().stream()
                        .filter(reader -> group(reader.group) == group && reader.wants.containsKey(topic))
                        .allMatch(reader -> reader.wants(fate.sent));
    }

    @Override
    public boolean isSurelyRead(ReserveChecker.Stored message, long sinceMillis) {
        List<Group> reading = groupsOf(message.topic());
        return !reading.isEmpty()
                && !pulledTopics.contains(message.topic())
                && isCurrentCopy(sends.of(message.id()), message)
                && reading.stream().allMatch(group -> isReadSince(group, sends.of(message.id()), sinceMillis));
    }

    /** Returns whether the consumer group has certainly finished the message before the given time. */
    boolean isReadSince(String group, Fate fate, long sinceMillis) {
        return isReadSince(group(group), fate, sinceMillis);
    }

    private static boolean isReadSince(Group group, Fate fate, long sinceMillis) {
        Course course = group.course(fate.sent.id());
        return !group.soughtMillis.containsKey(fate.sent.topic())
                && (course.letter
                        ? course.letterMillis < sinceMillis
                        : course.done == Done.YES && course.doneMillis < sinceMillis);
    }

    /** Returns whether the consumer group must still get the message, and was not reset since the given time. */
    boolean isAwaitedSince(String group, Fate fate, long sinceMillis) {
        return group(group).movedMillis < sinceMillis && mustComeFirst(group(group), fate);
    }

    String groupOf(String reader) {
        return reader(reader).group;
    }

    /** Returns the consumer groups that have had a consumer of the topic. */
    private List<Group> groupsOf(String topic) {
        return readers.values().stream()
                .filter(reader -> reader.wants.containsKey(topic))
                .map(reader -> group(reader.group))
                .distinct()
                .toList();
    }

    /** Returns false if a redrive has stored the message again. */
    private static boolean isCurrentCopy(Fate fate, ReserveChecker.Stored message) {
        return fate.place
                .filter(at -> at.queue() == message.queue() && at.offset() == message.offset())
                .isPresent();
    }

    /** Where the queue begins. */
    long trimmed(String queueName) {
        return trimmed.getOrDefault(queueName, 0L);
    }

    /** Names of the consumers that had the message, or would have wanted it in a group that the text names. */
    List<String> concerned(String id, String text) {
        if (!sends.contains(id)) {
            return readers.keySet().stream().filter(text::contains).toList();
        }
        Fate fate = sends.of(id);
        return readers.values().stream()
                .filter(reader -> group(reader.group).course(id).holds.stream().anyMatch(hold -> hold.reader == reader)
                        || (text.contains(reader.group) && reader.wants(fate.sent)))
                .map(reader -> reader.name)
                .toList();
    }

    /**
     * What a group still must get; a message in the hands of a living consumer may stay there, with those that wait for
     * it.
     */
    Optional<Broken> unfinished(long now) {
        overtakings.judge(now);
        for (Map.Entry<String, Group> named : groups.entrySet()) {
            Group group = named.getValue();
            for (Fate fate : sends.all()) {
                if (fate.place.isPresent()
                        && mustComeFirst(group, fate)
                        && !isHeld(group, fate, now)
                        && !isLostForLong(group, fate, now)
                        && !waits(group, fate, now)) {
                    boolean others = inOrder.contains(fate.sent.topic())
                            && !fate.sent.messageGroup().isEmpty();
                    return Optional.of(new Broken(
                            others ? Rule.OTHERS_GO_ON : Rule.DONE,
                            fate.sent.id(),
                            "the group " + named.getKey() + " does not get " + fate.sent.id()));
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isHeld(Group group, Fate fate, long now) {
        return group.course(fate.sent.id()).holds.stream().anyMatch(hold -> hold.lasts(now) && !hold.reader.gone);
    }

    private boolean waits(Group group, Fate fate, long now) {
        Place place = fate.place.orElseThrow();
        if (group.left.stream()
                .anyMatch(left ->
                        holdsUp(left, fate) && !left.hold.told && left.hold.lasts(now) && !left.hold.reader.gone)) {
            return true;
        }
        if (messageGroup(fate, place).stream().anyMatch(other -> isLostForLong(group, other, now))) {
            return true;
        }
        for (Fate other : messageGroup(fate, place)) {
            if (other == fate) {
                return false;
            }
            if (mustComeFirst(group, other) && isHeld(group, other, now)) {
                return true;
            }
        }
        return false;
    }
}
