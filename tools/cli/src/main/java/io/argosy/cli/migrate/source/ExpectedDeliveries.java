package io.argosy.cli.migrate.source;

import io.argosy.cli.migrate.source.PendingMessages.UnexpectedArrival;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * Compares the messages that RocketMQ was going to deliver with the queues that receive them. One that is below a
 * recorded end is no longer pending. Beyond the recorded ends, nothing else may arrive.
 */
final class ExpectedDeliveries {

    /** Store times can fall within a queue, and the replicas' clocks can differ. */
    private static final long STORE_TIME_SLACK_MILLIS = 2_000;

    private record Waiting(PendingItem item, long earliestMillis) {}

    private final RocketMqBroker broker;
    private final GroupTopics groupTopics;
    private final Map<SourceQueue, Long> ends;
    private final Map<Long, List<Waiting>> waiting = new HashMap<>();
    private final Map<String, Long> earliestByDestination = new HashMap<>();
    private final LongStream.Builder identities = LongStream.builder();
    private long[] sortedIdentities = {};

    /** @param ends the recorded ends of the topics' queues, and of the retry and dead-letter queues */
    ExpectedDeliveries(RocketMqBroker broker, GroupTopics groupTopics, Map<SourceQueue, Long> ends) {
        this.broker = broker;
        this.groupTopics = groupTopics;
        this.ends = ends;
    }

    /** Returns the identity that the record has in a queue, or will have once RocketMQ has delivered it there. */
    long identityIn(SourceQueue queue, StoredRemotingMessage record, Map<String, String> properties) {
        return popOwnerOf(queue).isPresent()
                ? MessageIdentity.ofPopRetry(destinationOf(queue), record, properties)
                : MessageIdentity.of(destinationOf(queue), record, properties);
    }

    /** All queues of both POP retry topics are one destination, because the broker's settings select among them. */
    private String destinationOf(SourceQueue queue) {
        return popOwnerOf(queue)
                .map(owner -> owner.group() + '+' + owner.topic())
                .orElseGet(() -> queue.topic() + '/' + queue.id());
    }

    private Optional<GroupTopics.Owner> popOwnerOf(SourceQueue queue) {
        return groupTopics.ownerOf(queue.topic()).filter(owner -> owner.kind() == PendingItem.Kind.POP_RETRY);
    }

    /** @param earliestMillis the time before which RocketMQ does not deliver the message */
    void expect(SourceQueue destination, long identity, long earliestMillis, PendingItem item) {
        waiting.computeIfAbsent(identity, unknown -> new ArrayList<>(1)).add(new Waiting(item, earliestMillis));
        earliestByDestination.merge(destinationOf(destination), earliestMillis, Math::min);
        tolerate(identity);
    }

    /** Accepts the arrival of a message without expecting it. RocketMQ can deliver a timer although it was recalled. */
    void tolerate(long identity) {
        identities.add(identity);
    }

    /** Returns the expected messages that are not below the recorded ends. No message can be added afterwards. */
    List<PendingItem> removeUndelivered() {
        sortedIdentities = identities.build().sorted().toArray();
        for (SourceQueue queue : ends.keySet()) {
            Long earliest = earliestByDestination.get(destinationOf(queue));
            if (earliest != null) {
                readBackwards(queue, earliest - STORE_TIME_SLACK_MILLIS, record -> removeDelivered(queue, record));
            }
        }
        List<PendingItem> undelivered = waiting.values().stream()
                .flatMap(List::stream)
                .map(Waiting::item)
                .toList();
        waiting.clear();
        return undelivered;
    }

    private void removeDelivered(SourceQueue queue, StoredRemotingMessage record) {
        List<Waiting> candidates = waiting.getOrDefault(identityIn(queue, record, record.properties()), List.of());
        // An unacknowledged POP retry returns to its own queue, so a record there is the delivery of the one before it.
        ToLongFunction<Waiting> offsetInQueue =
                each -> each.item.storedIn().equals(queue) ? each.item.storedOffset() : -1;
        candidates.stream()
                // One master's clock makes a message due and stamps its delivery, so an earlier record is an identical
                // message.
                .filter(each -> each.earliestMillis <= record.storeMillis())
                .filter(each -> offsetInQueue.applyAsLong(each) < record.queueOffset())
                .max(Comparator.comparingLong(offsetInQueue).thenComparingLong(Waiting::earliestMillis))
                .ifPresent(candidates::remove);
    }

    /** Visits at least the records below the recorded end that were stored at or after the time. */
    private void readBackwards(SourceQueue queue, long fromMillis, Consumer<StoredRemotingMessage> visitor) {
        broker.reader().scanSince(queue, fromMillis, ends.getOrDefault(queue, 0L), visitor);
    }

    List<UnexpectedArrival> unexpectedArrivals() {
        Map<SourceQueue, Long> watched = new TreeMap<>(ends);
        for (SourceTopic topic : broker.topics().values()) {
            if (groupTopics.ownerOf(topic.name()).isPresent()) {
                for (int id = 0; id < Math.max(1, topic.writeQueues()); id++) {
                    watched.putIfAbsent(new SourceQueue(topic.name(), id), 0L);
                }
            }
        }
        List<UnexpectedArrival> arrivals = new ArrayList<>();
        watched.forEach((queue, end) -> arrivals.addAll(unexpectedArrivals(queue, end)));
        return arrivals;
    }

    private List<UnexpectedArrival> unexpectedArrivals(SourceQueue queue, long end) {
        Map<Long, List<UnexpectedArrival>> unknown = new HashMap<>();
        List<UnexpectedArrival> arrivals = new ArrayList<>();
        LongStream.Builder bornTimes = LongStream.builder();
        broker.reader()
                .scan(
                        queue,
                        end,
                        broker.bounds(queue).end(),
                        record -> {
                            long identity = identityIn(queue, record, record.properties());
                            if (Arrays.binarySearch(sortedIdentities, identity) < 0) {
                                unknown.computeIfAbsent(identity, first -> new ArrayList<>())
                                        .add(new UnexpectedArrival(queue, record.queueOffset(), record.id()));
                                bornTimes.add(MessageIdentity.earliestCopyMillis(record));
                            }
                        },
                        (at, gap) ->
                                arrivals.add(new UnexpectedArrival(at, gap.offset(), "unreadable: " + gap.detail())));
        // A new master repeats deliveries from its own, older positions. Their first delivery was copied.
        bornTimes
                .build()
                .min()
                .ifPresent(born -> readBackwards(
                        queue, born, record -> unknown.remove(identityIn(queue, record, record.properties()))));
        unknown.values().forEach(arrivals::addAll);
        arrivals.sort(Comparator.comparingLong(UnexpectedArrival::offset));
        return arrivals;
    }
}
