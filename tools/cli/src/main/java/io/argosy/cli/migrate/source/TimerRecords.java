package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reduces the records of RocketMQ's timer queue to the timers that were waiting at a checkpoint. The queue also holds
 * delivered timers, a further copy for each time that a distant timer was rolled, and recalls, in any order.
 */
final class TimerRecords {

    private static final String SLOT = "TIMER_OUT_MS";
    private static final String ROLLS = "TIMER_ROLL_TIMES";

    /**
     * The copies of a timer with the fewest rolls. Several originals are several sends of an identical message.
     *
     * @param byId the key of a recall that names only the message ID
     * @param byTopicAndId the key of a recall that also names the topic
     */
    private record Timer(SourceQueue destination, long rolls, long byId, long byTopicAndId, List<PendingItem> copies) {}

    private record Key(long identity, long slotMillis) {}

    private final PendingCheckpoint checkpoint;
    private final SourceBroker.Bounds outsideWheel;
    private final Map<Key, Timer> timers = new HashMap<>();
    private final Set<Long> recalls = new HashSet<>();
    private final Set<Long> recallsBeforeCheckpoint = new HashSet<>();

    TimerRecords(PendingCheckpoint checkpoint) {
        this.checkpoint = checkpoint;
        this.outsideWheel = checkpoint.range(SystemTopics.TIMERS);
    }

    /** A sealed topic still accepts recalls, so they count wherever they are in the queue. */
    boolean addIfRecall(StoredRemotingMessage record, Map<String, String> properties) {
        String key = properties.get(RemotingProperties.DELAYED_MESSAGE_TO_CANCEL);
        if (key != null && isUnprocessed(record, properties)) {
            long recall = recallKey(key, number(properties, SLOT));
            recalls.add(recall);
            if (record.queueOffset() < outsideWheel.end()) {
                recallsBeforeCheckpoint.add(recall);
            }
        }
        return key != null;
    }

    /** A copy from after the checkpoint counts too, because retention may have deleted the original since. */
    boolean wasWaiting(StoredRemotingMessage record, Map<String, String> properties) {
        return isUnprocessed(record, properties)
                && (record.queueOffset() < outsideWheel.end() || isRolledCopy(properties));
    }

    static boolean isRolledCopy(Map<String, String> properties) {
        return number(properties, ROLLS) > 0;
    }

    private boolean isUnprocessed(StoredRemotingMessage record, Map<String, String> properties) {
        return number(properties, SLOT) >= checkpoint.timerReadMillis() || record.queueOffset() >= outsideWheel.start();
    }

    /** RocketMQ keeps only the slot of a relative delay, and delivers when the slot has ended. */
    long dueMillis(Map<String, String> properties) {
        long slot = number(properties, SLOT);
        long requested = number(properties, RemotingProperties.DELIVER_MILLIS);
        long slotEnd = slot + checkpoint.timerSlotMillis();
        return requested >= slot && requested <= slotEnd ? requested : slotEnd;
    }

    void add(SourceQueue destination, long identity, Map<String, String> properties, PendingItem item) {
        Key key = new Key(identity, number(properties, SLOT));
        long rolls = number(properties, ROLLS);
        Timer known = timers.get(key);
        if (known == null || rolls < known.rolls()) {
            String id = MessageIdentity.idOf(properties);
            long byId = recallKey(id, key.slotMillis());
            long byTopicAndId = recallKey(destination.topic() + '+' + id, key.slotMillis());
            timers.put(key, new Timer(destination, rolls, byId, byTopicAndId, new ArrayList<>(List.of(item))));
        } else if (rolls == 0) {
            known.copies()
                    .add(item.withTieBreaker(item.tieBreaker() + known.copies().size()));
        }
    }

    void reportTo(ExpectedDeliveries deliveries) {
        timers.forEach((key, timer) -> {
            if (isAmong(recalls, timer)) {
                deliveries.tolerate(key.identity());
            } else {
                timer.copies()
                        .forEach(
                                item -> deliveries.expect(timer.destination(), key.identity(), key.slotMillis(), item));
            }
        });
    }

    /** Returns the timers that were recalled only after the checkpoint. */
    List<PendingItem> lateRecalls() {
        return timers.values().stream()
                .filter(timer -> isAmong(recalls, timer) && !isAmong(recallsBeforeCheckpoint, timer))
                .map(timer -> timer.copies().get(0))
                .filter(item -> item.kind() == PendingItem.Kind.TIMER)
                .sorted(PendingItem.ORDER)
                .toList();
    }

    private static boolean isAmong(Set<Long> recallKeys, Timer timer) {
        return recallKeys.contains(timer.byId()) || recallKeys.contains(timer.byTopicAndId());
    }

    /** A recall applies only within its own slot. */
    private static long recallKey(String name, long slotMillis) {
        return MessageIdentity.hash(name + ' ' + slotMillis);
    }

    private static long number(Map<String, String> properties, String name) {
        try {
            return Long.parseLong(properties.getOrDefault(name, "0"));
        } catch (NumberFormatException e) {
            // A producer can set any text, and RocketMQ then does not use the property.
            return 0;
        }
    }
}
