package io.argosy.broker.simulation.judge;

import io.argosy.broker.simulation.judge.Sends.Fate;
import io.argosy.broker.simulation.judge.Sends.Place;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Hears what clients do and see, and where messages stand; throws {@link Broken} as soon as that breaks a {@link Rule}.
 * All times are the true ones, in milliseconds since the run began. It also keeps the story, to be told if a rule is
 * broken.
 */
public final class Judge {

    /** A line of the story. */
    private record Line(long millis, String text, Set<String> about) {}

    private final Sends sends = new Sends();
    private final Readers readers = new Readers(sends);
    private final BackupChecker backup = new BackupChecker();
    private final ReserveChecker reserves = new ReserveChecker(readers);
    private final DeletionChecker deletions = new DeletionChecker(sends, readers);
    private final List<Line> story = new ArrayList<>();
    private final Set<String> shortened = new HashSet<>();
    private long now;
    private long lastLetterMillis;

    /** The time of all that follows. */
    public Judge at(long millis) {
        now = millis;
        return this;
    }

    private void tell(String text, String... about) {
        story.add(new Line(now, text, Set.of(about)));
    }

    /** Something that happened to the group or its network: part of every story. */
    public void note(String text) {
        tell(text);
    }

    // ---- topics and groups

    public void topic(String name, boolean messagesInOrder) {
        if (messagesInOrder) {
            readers.topicInOrder(name);
        }
        tell("topic " + name + (messagesInOrder ? " (fifo)" : ""));
    }

    /** @param latest it begins with what comes after its first consumer */
    public void group(String name, int attempts, boolean latest) {
        readers.group(name, attempts, latest);
        tell("group " + name + ", " + attempts + " attempts" + (latest ? ", from latest" : ""));
    }

    public void waitsIfAllFail(String group) {
        readers.waitsIfAllFail(group);
        tell("group " + group + " waits if everything fails");
    }

    // ---- producers

    /** In one request. */
    public void sends(List<Sent> together) {
        for (int i = 0; i < together.size(); i++) {
            sends(together.get(i));
            if (i > 0) {
                sends.follows(together.get(i).id(), together.get(i - 1).id());
            }
        }
    }

    public void sends(Sent sent) {
        sends.sends(sent);
        tell(
                sent.producer() + " sends " + sent.id() + " to " + sent.topic()
                        + (sent.messageGroup().isEmpty() ? "" : " in message group " + sent.messageGroup())
                        + (sent.tag().isEmpty() ? "" : " with tag " + sent.tag())
                        + (sent.dueMillis() == 0 ? "" : " for " + seconds(sent.dueMillis()))
                        + (sent.half() ? " in a transaction" : ""),
                sent.id());
    }

    public void stored(String id, long offset) {
        tell(id + " is acknowledged", id);
        sends.stored(id, offset);
    }

    public void refused(String id) {
        tell(id + " is refused", id);
        sends.refused(id);
    }

    /** An attempt to send has got the error TOO_MANY_REQUESTS. */
    public void isBusy(String topic, String reason) {
        if (readers.isCalm(now)) {
            reserves.rejected(now, topic, sends.waitingIn(topic), reason);
        }
    }

    public void sendUnknown(String id) {
        tell("its producer does not know what became of " + id, id);
    }

    /** The first replica that applies it says where it stands. */
    public void stands(String id, String topic, int queue, long offset) {
        if (readers.comesBack(id)) {
            sends.comesBack(id);
        }
        tell(id + " stands in " + topic + "/" + queue + " at " + offset, id);
        sends.stands(now, id, topic, queue, offset);
        Fate fate = sends.of(id);
        readers.stands(fate, fate.place.orElseThrow());
    }

    public void asksToEnd(String id, boolean commit) {
        tell("its producer " + (commit ? "commits " : "rolls back ") + id, id);
        sends.asksToEnd(id, commit);
    }

    public void ended(String id, boolean commit, boolean granted) {
        tell("the " + (commit ? "commit" : "rollback") + " of " + id + " is " + (granted ? "done" : "refused"), id);
        sends.ended(now, id, commit, granted);
    }

    public void asksForRecall(String id) {
        tell("its producer recalls " + id, id);
        sends.asksForRecall(id);
    }

    public void recalled(String id, boolean granted) {
        tell(id + (granted ? " is recalled" : " was delivered already"), id);
        sends.recalled(now, id, granted);
    }

    /** No end of its transaction was asked for yet. */
    public boolean isOpen(String id) {
        return sends.of(id).isOpen();
    }

    // ---- consumers

    /** @param wants by topic, the tags; none for all */
    public void begins(String reader, String group, Map<String, Set<String>> wants, String habits) {
        readers.begins(now, reader, group, wants);
        tell(reader + " begins in group " + group + ", " + habits + ", wants " + wants, reader);
    }

    /** The consumer is a push consumer, and the feature level accepts its late acknowledgements. */
    public void mayAcknowledgeLate(String reader) {
        readers.mayAcknowledgeLate(reader);
    }

    /**
     * A leader sends messages to a consumer. The response may be lost.
     *
     * @param handles of the messages, by their ids
     * @param leaseMillis the documented time after which the messages are redelivered if the response is lost
     */
    public void responds(String reader, Map<String, String> handles, long leaseMillis) {
        readers.responds(now, reader, handles, leaseMillis);
    }

    /** The network or a relay drops a response with these messages, and the connection stays open. */
    public void drops(String reader, Set<String> ids) {
        ids.forEach(id -> tell("the response with " + id + " to " + reader + " is dropped", id));
    }

    /** A poll has ended without an error. Call it before {@link #hears}. */
    public void polled(String reader, String topic, long askedMillis, long cameMillis) {
        readers.polled(reader, topic, askedMillis, cameMillis);
    }

    /** A fault or an operator may keep the leader from serving consumers for this long. */
    public void delaysConsumers(long millis) {
        readers.delaysConsumers(now + millis);
    }

    public void asks(String reader, String topic) {
        readers.asks(now, reader, topic);
    }

    /** Its first answer that is none: from now on nothing is missed. */
    public void answered(String reader, String topic) {
        readers.answered(now, reader, topic);
    }

    /** An answer with the message is there; the program hears it now, or when it goes on. */
    public void reaches(String reader, String id) {
        readers.reaches(reader, id);
    }

    /**
     * One answer.
     *
     * @param cameMillis when it came: the program may have stood still
     * @param handles of the messages, by their ids, in their order
     * @param untilMillis no other consumer gets them before that, unless the consumer ends or gives them back
     */
    public void hears(String reader, long cameMillis, Map<String, String> handles, long untilMillis) {
        List<String> about = new ArrayList<>(handles.keySet());
        about.add(reader);
        story.add(new Line(now, reader + " gets " + String.join(" ", handles.keySet()), Set.copyOf(about)));
        readers.hears(now, cameMillis, reader, handles, untilMillis);
    }

    /** A message says which attempt this is. */
    public void isAttempt(String reader, String id, int attempt) {
        readers.isAttempt(now, reader, id, attempt);
    }

    /**
     * The answer came so shortly before the consumer would have stopped to wait that no server knows whether it did.
     */
    public void cameLate(String reader, String id, String handle) {
        readers.cameLate(reader, id, handle);
    }

    /** The broker has confirmed a renewal, so the lease lasts at least until the given time. */
    public void renewed(String reader, String id, String handle, long untilMillis) {
        tell(reader + " has renewed " + id + " until " + seconds(untilMillis), reader, id);
        readers.renewed(reader, id, handle, untilMillis);
    }

    /** The broker has responded to a renewal that the lease has ended. */
    public void leaseEnded(String reader, String id, String handle) {
        tell(reader + " is told that its lease of " + id + " has ended", reader, id);
        readers.leaseEnded(now, reader, id, handle);
    }

    /** The output of an atomic send that acknowledges the message is stored. */
    public void outputIsStored(String group, String id) {
        tell("an output of " + id + " by " + group + " is stored", id);
        readers.outputIsStored(group, id);
    }

    /** An atomic send is rejected, because the consumer has lost the lease of its input. */
    public void atomicSendRejected(String reader, String id, String handle) {
        tell("the atomic send of " + reader + " for " + id + " is rejected", reader, id);
        readers.atomicSendRejected(now, reader, id, handle);
    }

    public void refuses(String reader, String id, String handle) {
        tell(reader + " refuses " + id, reader, id);
        readers.refuses(now, reader, id, handle);
    }

    /** It keeps the message and tries again by itself. */
    public void fails(String reader, String id) {
        tell(reader + " fails with " + id, reader, id);
        readers.fails(reader, id);
    }

    /** It asks that the message becomes a dead letter. */
    public void givesUp(String reader, String id) {
        tell(reader + " gives up " + id, reader, id);
        readers.givesUp(reader, id);
    }

    public void acknowledges(String reader, String id, String handle) {
        tell(reader + " acknowledges " + id, reader, id);
        deletions.mayBeDone(readers.groupOf(reader), id);
        readers.acknowledges(now, reader, id, handle);
    }

    /** @param counts false if the message is told to be somebody else's by now */
    public void acknowledged(String reader, String id, String handle, boolean counts) {
        tell(
                reader + " is told that its acknowledgement of " + id + (counts ? " is done" : " is too late"),
                reader,
                id);
        readers.acknowledged(now, reader, id, handle, counts);
    }

    /** @param inGoodOrder it said goodbye: none of its messages ended it */
    public void ends(String reader, boolean inGoodOrder) {
        tell(reader + (inGoodOrder ? " leaves" : " dies"), reader);
        readers.ends(now, reader, inGoodOrder);
    }

    /** A replica is lost, perhaps the leader, and with it the last answers and what it alone knew. */
    public void leaderMayBeLost() {
        readers.leaderIsLost(now);
    }

    /** What the leader decides meanwhile stays unknown to the next one. */
    public void logTakesNothing(long millis) {
        tell("the leader's log takes nothing for " + millis + " ms");
        readers.logTakesNothing(now, millis);
    }

    /** A replica that stood still goes on, with answers that it had under way. */
    public void goesOn() {
        readers.goesOn(now);
    }

    public void disconnects(String reader) {
        tell(reader + " loses its connection", reader);
        readers.disconnects(now, reader);
    }

    /** Answers take so much longer to the client, perhaps as long as it runs. */
    public void hearsLate(String client, long millis) {
        readers.hearsLate(client, millis);
    }

    /** Returns the time of the last dead-letter message or lease expiry that a history must wait for; 0 if none. */
    public long lastAwaitedMillis() {
        return Math.max(lastLetterMillis, readers.lastAwaitedLeaseMillis());
    }

    /** @param expired it was about to be deleted */
    public void becomesLetter(String group, String id, boolean expired) {
        tell(id + " is a dead letter of " + group + (expired ? ", because it is about to be deleted" : ""), id);
        lastLetterMillis = now;
        deletions.mayBeDone(group, id);
        if (expired) {
            sends.of(id).place.ifPresent(at -> reserves.expires(now, at.topic(), at.queue(), at.offset()));
        }
        readers.becomesLetter(now, group, id, expired);
    }

    // ---- operators

    /** Its dead letters, to the only topic that it reads; no other group does. */
    public void sendsBack(String group) {
        tell("an operator sends the dead letters of " + group + " back");
        readers.sendsBack(group);
    }

    public void seeks(String group, String topic) {
        tell("an operator lets " + group + " go on elsewhere in " + topic);
        readers.seeks(now, group, topic);
    }

    public void sought(String group, String topic, Map<Integer, Long> offsets) {
        tell(group + " goes on in " + topic + " at " + offsets);
        readers.sought(now, group, topic, offsets);
    }

    /** A consumer reads the topic by offset, and never commits one. */
    public void beginsToPull(String reader, String topic) {
        tell(reader + " begins to pull from " + topic);
        readers.beginsToPull(topic);
    }

    /** A consumer that knows its place read the queue from one offset to another, and got these. */
    public void pulls(String reader, String topic, int queue, long from, List<String> ids, long next) {
        if (!ids.isEmpty()) {
            tell(reader + " pulls " + String.join(" ", ids) + " from " + topic + "/" + queue);
        }
        sends.pulled(reader, topic + "/" + queue, from, ids, next, readers.trimmed(topic + "/" + queue));
    }

    public void pauses(String group, boolean paused) {
        tell("an operator " + (paused ? "pauses " : "resumes ") + group);
        readers.pauses(now, group, paused);
    }

    /** For a day. What the leader alone knew of the topic is lost. */
    public void deletes(String topic) {
        tell("an operator deletes " + topic);
        reserves.exempt(topic);
        readers.leaderIsLost(now);
    }

    /** @param ends of its queues */
    public void undeleted(String topic, Map<Integer, Long> ends) {
        tell(topic + " is back, and ends at " + ends);
        readers.leaderIsLost(now);
        readers.holdsAreTakenBack();
        for (Fate fate : sends.all()) {
            if (fate.place
                    .filter(at -> at.topic().equals(topic) && at.offset() >= ends.getOrDefault(at.queue(), 0L))
                    .isPresent()) {
                throw new Broken(Rule.UNDELETED, fate.sent.id(), fate.sent.id() + " has not come back with its topic");
            }
        }
    }

    /** Less than an hour before the history ends. */
    public void shortens(String topic) {
        tell("an operator shortens the retention of " + topic);
        shortened.add(topic);
        reserves.exempt(topic);
    }

    /**
     * What is below the offset is deleted.
     *
     * @param keptSinceMillis what came later must still be there
     */
    public void trimmed(String topic, int queue, long offset, long keptSinceMillis) {
        tell(topic + "/" + queue + " begins at " + offset);
        deletions.deleted(topic, queue, offset);
        readers.trimmed(
                new Place(topic, queue, offset, now).queueName(),
                offset,
                keptSinceMillis,
                shortened.contains(topic) ? Rule.SHORTENED : Rule.KEPT);
        reserves.deleted(now, topic, queue, offset);
    }

    /** The replicas that have applied the whole log report how many messages were deleted unread. */
    public void counted(String topic, List<DeletionChecker.Counts> ofReplicas) {
        deletions.counted(now, topic, ofReplicas);
    }

    // ---- the end

    /** What must still happen, if faults are over and everybody is there; empty if that is all. */
    public Optional<Broken> unfinished() {
        try {
            sends.finish();
        } catch (Broken unfinished) {
            return Optional.of(unfinished);
        }
        return readers.unfinished(now);
    }

    /** What happened to the message and to those that had it, with all that happened to the group. */
    public String story(Broken broken) {
        Set<String> about = new HashSet<>(Set.of(broken.about()));
        about.addAll(readers.concerned(broken.about(), String.valueOf(broken.getMessage())));
        StringBuilder text = new StringBuilder("BROKEN  \"" + broken.rule().statement() + "\" (docs/"
                + broken.rule().section() + "): " + broken.getMessage() + "\n");
        for (Line line : story) {
            if (Boolean.getBoolean("sim.wholeStory")
                    || about.containsAll(line.about)
                    || line.about.contains(broken.about())) {
                text.append(String.format(java.util.Locale.ROOT, "%9.3f  %s%n", line.millis / 1000.0, line.text));
            }
        }
        return text.toString();
    }

    private static String seconds(long millis) {
        return millis / 1000 + " s";
    }

    public ReserveChecker reserves() {
        return reserves;
    }

    public BackupChecker backup() {
        return backup;
    }

    /** All of them, for those that count which ones a campaign could have broken. */
    public static Set<Rule> rules() {
        return EnumSet.allOf(Rule.class);
    }
}
