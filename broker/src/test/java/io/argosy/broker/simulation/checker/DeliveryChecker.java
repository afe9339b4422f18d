package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.SendChecker.Position;
import io.argosy.broker.simulation.checker.SendChecker.SendRecord;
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

/** Checks the delivery of stored messages to the consumers of each consumer group. */
final class DeliveryChecker implements RetentionChecker.Consumption {

    /** The broker cannot know whether a response this recent has arrived, so it may redeliver its messages. */
    private static final long RESPONSE_IN_DOUBT_MILLIS = 4_500;

    /** The maximum time from a leader's decision to its arrival at the client, including log stalls. */
    private static final long RESPONSE_DELAY_MILLIS_MAX = 4_500;

    /** The same in a healthy cluster. */
    static final long HEALTHY_RESPONSE_DELAY_MILLIS_MAX = 50;

    /** A leader may apply a message later than other replicas, and start to read the queue in between. */
    private static final long APPLY_LAG_MILLIS = 1_000;

    /** A client without a connection is gone after 12 s. */
    private static final long CLIENT_EXPIRY_MILLIS = 11_000;

    /** The time until all replicas know the filters of a new consumer. */
    private static final long FILTER_PROPAGATION_MILLIS = 3_000;

    /** A lease is unconfirmed for 90 s. The margin covers the interval at which a leader confirms leases. */
    private static final long LEASE_UNCONFIRMED_MILLIS = 105_000;

    /** The time after a replica's failure by which a leader serves all consumers again. */
    private static final long ELECTION_MILLIS = 20_000;

    /** A history does not wait for a lost response whose lease is longer than the default of 15 minutes. */
    private static final long LEASE_EXPIRY_WAIT_MILLIS_MAX = 15 * 60_000;

    /** One consumer from its start to its end. */
    static final class Reader {
        final String name;
        final String group;
        /** An empty set matches all tags. */
        final Map<String, Set<String>> tagsByTopic;

        final long startMillis;
        /** The time from which every leader knows the consumer. */
        long registeredMillis;

        /** Whether the broker must accept its acknowledgements after the lease has expired. */
        boolean mayAcknowledgeLate;

        boolean exited;
        long consideredGoneAtMillis = Long.MAX_VALUE;
        /** The first disconnect since the consumer's last response. */
        long disconnectedMillis = -1;

        long lastDisconnectedMillis = -1;
        /** The time of the last response. A request proves nothing, because it may wait at a paused replica. */
        long lastResponseMillis;

        long lastPollMillis;

        /** The additional latency of responses to this consumer. */
        long extraDelayMillis;

        /** Returns whether the broker may consider the consumer gone. */
        boolean mayBeExpired(long now) {
            return exited
                    || (disconnectedMillis >= 0
                            && lastResponseMillis <= disconnectedMillis
                            && now - disconnectedMillis > CLIENT_EXPIRY_MILLIS);
        }

        /** The consumer may have reached only a partitioned leader. */
        boolean mayHaveLeftUndetected() {
            return exited && lastResponseMillis == 0;
        }

        Reader(long startMillis, String name, String group, Map<String, Set<String>> tagsByTopic) {
            this.startMillis = startMillis;
            this.registeredMillis = startMillis + FILTER_PROPAGATION_MILLIS;
            this.name = name;
            this.group = group;
            this.tagsByTopic = tagsByTopic;
        }

        boolean subscribesTo(SentMessage sent) {
            Set<String> tags = tagsByTopic.get(sent.topic());
            return tags != null && (tags.isEmpty() || tags.contains(sent.tag()));
        }
    }

    private static final class HeldLease {
        final Reader reader;
        final String handle;
        final long startMillis;
        /** Later than {@link #startMillis} if the consumer was paused. It cannot confirm the delivery earlier. */
        final long receivedMillis;

        long expiryMillis;
        boolean finished;
        /** Whether it is decided if this delivery counts as a failure. */
        boolean failureCountingDecided;

        boolean possiblyUnknownToBroker;
        /** The consumer has reported an outcome, which may have reached the broker. */
        boolean outcomeReported;
        /** An operator reset the offsets at about the time of the delivery. */
        boolean racesWithSeek;
        /** The consumer has renewed the lease, so the fast path does not shorten it. */
        boolean renewed;

        HeldLease(Reader reader, String handle, long startMillis, long receivedMillis, long expiryMillis) {
            this.reader = reader;
            this.handle = handle;
            this.startMillis = startMillis;
            this.receivedMillis = receivedMillis;
            this.expiryMillis = expiryMillis;
        }

        boolean isActive(long now) {
            return !finished && now < expiryMillis;
        }

        /** Returns whether the broker must have known of this lease in all its recent decisions. */
        boolean isKnownToBroker(long now) {
            return isActive(now + RESPONSE_DELAY_MILLIS_MAX) && !possiblyUnknownToBroker && !reader.mayBeExpired(now);
        }
    }

    /**
     * A message that a consumer held when an operator moved its consumer group, or when another consumer acknowledged it
     * late. The message group waits until the consumer has finished.
     */
    private record HeldDuringSeek(SendRecord send, HeldLease lease) {}

    private enum Done {
        NO,
        MAYBE,
        YES
    }

    /** One message in one group. */
    private static final class DeliveryState {
        final List<HeldLease> leases = new ArrayList<>();
        Done done = Done.NO;
        boolean deadLettered;
        /** The message was dead-lettered because retention was about to delete it. */
        boolean expired;

        long deadLetterMillis;
        /** The message is below the offset of the last seek. */
        boolean skippedBySeek;

        long completedAtMillis;
        int failureCount;
        /** Responses that have arrived at a consumer that is still paused. */
        int unprocessedResponses;

        /** A consumer exited while it held this message, or two of its deliveries were lost. */
        boolean mayBeSuspect;

        /** The number of consumers that crashed while they held only this message. */
        int consumerCrashCount;

        /** The time of the negative acknowledgement that ended the last delivery; -1 if none did. */
        long nackedMillis = -1;

        /** The accepted acknowledgement may have been late, so a redelivery may be in flight. */
        boolean acknowledgedLate;

        /** The number of stored outputs of atomic sends that acknowledged this message. */
        int atomicOutputCount;

        int ackCount;
    }

    private static final class Group {
        final int attemptsMax;
        final boolean startsAtLatest;
        final Map<String, DeliveryState> deliveriesById = new HashMap<>();
        /** By topic: the time of the first poll, and of the first response. */
        final Map<String, Long> firstPollMillisByTopic = new LinkedHashMap<>();

        final Map<String, Long> firstResponseMillisByTopic = new HashMap<>();
        final Set<String> seekedTopics = new HashSet<>();

        /** Topics with a seek in flight or of unknown outcome: every delivery is allowed, and none is required. */
        final Set<String> seekingTopics = new HashSet<>();

        /** By topic: when the last seek began. */
        final Map<String, Long> seekStartMillis = new HashMap<>();

        /** Only for FIFO topics. */
        final List<HeldDuringSeek> heldDuringSeek = new ArrayList<>();

        final LostResponses lost = new LostResponses();

        /** By message ID, the number of responses that a leader has sent with the message. */
        final Map<String, Integer> responseCounts = new HashMap<>();

        boolean redriveRequested;

        boolean paused;
        long pausedMillis;
        long lastSeekMillis;

        Group(int attemptsMax, boolean startsAtLatest) {
            this.attemptsMax = attemptsMax;
            this.startsAtLatest = startsAtLatest;
        }

        DeliveryState deliveryState(String id) {
            return deliveriesById.computeIfAbsent(id, absent -> new DeliveryState());
        }

        Stream<HeldLease> heldLeases() {
            return Stream.concat(
                    deliveriesById.values().stream().flatMap(delivery -> delivery.leases.stream()),
                    heldDuringSeek.stream().map(HeldDuringSeek::lease));
        }

        void onOutcomeReported(String reader, String id) {
            Stream.concat(
                            deliveryState(id).leases.stream(),
                            heldDuringSeek.stream()
                                    .filter(seek -> seek.send.sent.id().equals(id))
                                    .map(HeldDuringSeek::lease))
                    .filter(hold -> hold.reader.name.equals(reader))
                    .forEach(hold -> hold.outcomeReported = true);
        }
    }

    private final SendChecker sends;
    private final ExpiryChecker expiry;
    private final Set<String> fifoTopics = new HashSet<>();
    private final Map<String, Group> groups = new LinkedHashMap<>();
    private final Map<String, Reader> readers = new LinkedHashMap<>();
    /** By queue: the first offset that is not deleted. */
    private final Map<String, Long> minOffsets = new HashMap<>();

    /** The time of the last failure of a replica, which may have been the leader. */
    private long replicaLostMillis = Long.MIN_VALUE / 2;

    /** The last interval in which the leader's log accepted no entries, with a margin at both ends. */
    private long logFullSinceMillis;

    private long logFullUntilMillis;

    /** The time from which no known fault or pause keeps the leader from serving consumers. */
    private long leaderServingSinceMillis;

    /** The end of the last download of an offloaded file; 0 in a history without one. */
    private long downloadEndMillis;

    private final Map<String, List<SendRecord>> sendsByMessageGroup = new HashMap<>();
    /** By topic and message group. */
    private final Map<String, String> queueByMessageGroup = new HashMap<>();

    private final Set<String> pulledTopics = new HashSet<>();
    private final OrderViolations orderViolations = new OrderViolations();
    private final BackoffChecker backoffChecker = new BackoffChecker();

    DeliveryChecker(SendChecker sends, ExpiryChecker expiry) {
        this.expiry = expiry;
        this.sends = sends;
    }

    void addFifoTopic(String topic) {
        fifoTopics.add(topic);
    }

    void group(String name, int attempts, boolean latest) {
        groups.put(name, new Group(attempts, latest));
    }

    void enableBackoff(String group) {
        backoffChecker.enableBackoff(group);
    }

    private String topicOf(String id) {
        return sends.recordOf(id).sent.topic();
    }

    private Group group(String name) {
        return Objects.requireNonNull(groups.get(name), name);
    }

    private Reader reader(String name) {
        return Objects.requireNonNull(readers.get(name), name);
    }

    void onConsumerStarted(long now, String reader, String group, Map<String, Set<String>> tagsByTopic) {
        readers.put(reader, new Reader(now, reader, group, tagsByTopic));
    }

    void mayAcknowledgeLate(String name) {
        reader(name).mayAcknowledgeLate = true;
    }

    void onEnqueued(SendRecord send, Position position) {
        if (fifoTopics.contains(position.topic()) && !send.sent.messageGroup().isEmpty()) {
            String queue = queueByMessageGroup.computeIfAbsent(
                    position.topic() + "/" + send.sent.messageGroup(), first -> position.queueName());
            if (!queue.equals(position.queueName())) {
                throw new RuleViolation(
                        Rule.FIFO_ORDER,
                        send.sent.id(),
                        send.sent.id() + " is stored in " + position.queueName() + ", but its message group in "
                                + queue);
            }
            sendsByMessageGroup
                    .computeIfAbsent(position.queueName() + "/" + send.sent.messageGroup(), name -> new ArrayList<>())
                    .add(send);
        }
    }

    void onRedriveRequested(String groupName) {
        group(groupName).redriveRequested = true;
    }

    /** Returns whether the message is redriven from a dead-letter queue. If so, resets its delivery state. */
    boolean onRedriven(String id) {
        boolean redriven = groups.values().stream()
                .anyMatch(group -> group.redriveRequested && group.deliveryState(id).deadLettered);
        if (redriven) {
            groups.values().forEach(group -> group.deliveriesById.remove(id));
            sendsByMessageGroup
                    .values()
                    .forEach(members -> members.removeIf(send -> send.sent.id().equals(id)));
        }
        return redriven;
    }

    void onPollStarted(long now, String reader, String topic) {
        reader(reader).lastPollMillis = now;
        group(reader(reader).group).firstPollMillisByTopic.putIfAbsent(topic, now);
    }

    private void markAlive(long now, Reader reader) {
        if (reader.mayBeExpired(now)) {
            // Its messages may have been redelivered to other consumers.
            leasesOf(reader).forEach(hold -> hold.possiblyUnknownToBroker = true);
        }
        reader.lastResponseMillis = now;
    }

    void onFirstPollResponse(long now, String reader, String topic) {
        markAlive(now, reader(reader));
        group(reader(reader).group).firstResponseMillisByTopic.putIfAbsent(topic, now);
    }

    void onDelivered(long now, long arrivedMillis, String name, Map<String, String> handles, long untilMillis) {
        orderViolations.throwIfReorderingConfirmed(now);
        Reader reader = reader(name);
        Group group = group(reader.group);
        Set<String> ahead = new HashSet<>();
        handles.forEach((id, handle) -> {
            SendRecord send = sends.recordOf(id);
            Position position = send.position.orElseThrow(
                    () -> new RuleViolation(Rule.AT_LEAST_ONCE, id, name + " gets " + id + ", which is in no queue"));
            DeliveryState delivery = group.deliveryState(id);
            group.lost.onReceived(id, handle);
            delivery.nackedMillis = -1;
            // A consumer that was paused may process a response whose leases have ended.
            if (now - arrivedMillis >= RESPONSE_DELAY_MILLIS_MAX) {
                delivery.failureCount++;
            } else if (!group.seekingTopics.contains(position.topic())) {
                checkDelivery(now, arrivedMillis, reader, group, send, position, delivery, ahead);
            }
            HeldLease hold = new HeldLease(reader, handle, arrivedMillis, now, untilMillis);
            delivery.leases.forEach(earlier -> {
                if (!earlier.failureCountingDecided) {
                    earlier.failureCountingDecided = true;
                    earlier.finished = true;
                    delivery.failureCount++;
                }
            });
            // The response may have been sent before the seek.
            hold.racesWithSeek =
                    group.lastSeekMillis > 0 && arrivedMillis < group.lastSeekMillis + RESPONSE_DELAY_MILLIS_MAX;
            hold.finished = hold.racesWithSeek;
            hold.possiblyUnknownToBroker = arrivedMillis <= reader.lastDisconnectedMillis
                    || arrivedMillis <= replicaLostMillis + RESPONSE_DELAY_MILLIS_MAX;
            delivery.leases.add(hold);
            delivery.unprocessedResponses--;
            ahead.add(id);
        });
    }

    /** A leader has sent messages, whose leases last for the given time. The response may never arrive. */
    void onResponseSent(long now, String name, Map<String, String> handles, long leaseMillis) {
        Group group = group(reader(name).group);
        handles.forEach((id, handle) -> {
            group.responseCounts.merge(id, 1, Integer::sum);
            group.lost.onSent(id, new LostResponses.Response(name, handle, now, now + leaseMillis));
            group.deliveryState(id).mayBeSuspect |= group.lost.wasLostTwice(id);
        });
    }

    void allowDeliveryDelayUntil(long untilMillis) {
        leaderServingSinceMillis = Math.max(leaderServingSinceMillis, untilMillis);
    }

    void allowDownloadDelayUntil(long untilMillis) {
        downloadEndMillis = Math.max(downloadEndMillis, untilMillis);
    }

    /** Checks that a poll did not wait while the broker had to deliver a message to its consumer. */
    void onPolled(String name, String topic, long polledMillis, long arrivedMillis) {
        Reader reader = reader(name);
        Group group = group(reader.group);
        long waitingMillis = arrivedMillis - reader.extraDelayMillis - RESPONSE_DELAY_MILLIS_MAX;
        if (waitingMillis <= Math.max(polledMillis, Math.max(leaderServingSinceMillis, downloadEndMillis))) {
            return;
        }
        for (SendRecord send : sends.allRecords()) {
            String id = send.sent.id();
            Optional<LostResponses.Response> lost = group.lost.responseOf(id);
            if (lost.isPresent()
                    && waitingMillis
                            > Math.max(
                                    lost.get().leaseExpiryMillis(),
                                    leaderServingSinceMillis + LostResponses.SHORTENED_LEASE_MILLIS)
                    && isDeliverableTo(reader, topic, send)) {
                throw new RuleViolation(
                        Rule.LOST_RESPONSE,
                        id,
                        name + " of " + reader.group + " polls and does not get " + id + ", whose response to "
                                + lost.get().consumerName() + " was lost at "
                                + lost.get().sentMillis() + " ms");
            }
            if (lost.isEmpty()
                    && backoffChecker.cannotHaveBackedOff(reader.group, topic, waitingMillis, arrivedMillis)
                    && isDeliverableTo(reader, topic, send)
                    && isVisibleSince(group.deliveryState(id), send, waitingMillis)) {
                throw new RuleViolation(
                        Rule.FULL_SPEED,
                        id,
                        name + " of " + reader.group + " waits for " + id + ", although a message has succeeded");
            }
        }
    }

    private static boolean isVisibleSince(DeliveryState delivery, SendRecord send, long millis) {
        return delivery.leases.isEmpty()
                ? send.position.orElseThrow().enqueuedMillis() < millis
                : delivery.nackedMillis >= 0 && delivery.nackedMillis + RESPONSE_DELAY_MILLIS_MAX < millis;
    }

    /** Returns whether nothing but a lease of its own can keep the message from the consumer. */
    private boolean isDeliverableTo(Reader reader, String topic, SendRecord send) {
        Group group = group(reader.group);
        String id = send.sent.id();
        if (send.position.isEmpty()
                || !send.sent.topic().equals(topic)
                || !reader.subscribesTo(send.sent)
                || !mustBeConsumedBeforeSuccessors(group, send)
                || group.seekedTopics.contains(topic)
                || group.lost.mayWaitBehindPoisonSuspect(id, other -> group.deliveryState(other).done != Done.YES)
                || isInFlight(group, send)) {
            return false;
        }
        long offset = send.position.get().offset();
        return messagesInSameMessageGroup(send, send.position.get()).stream()
                .filter(other -> other != send)
                .noneMatch(other -> isInFlight(group, other)
                        || lostResponseLeaseExpiryMillis(group, other) > lostResponseLeaseExpiryMillis(group, send)
                        || (other.position.orElseThrow().offset() < offset
                                && group.deliveryState(other.sent.id()).done != Done.YES
                                && !group.deliveryState(other.sent.id()).deadLettered));
    }

    private static boolean isInFlight(Group group, SendRecord send) {
        return group.deliveryState(send.sent.id()).leases.stream().anyMatch(hold -> !hold.finished)
                || group.heldDuringSeek.stream().anyMatch(left -> left.send == send && !left.lease.outcomeReported);
    }

    private static long lostResponseLeaseExpiryMillis(Group group, SendRecord send) {
        return group.lost
                .responseOf(send.sent.id())
                .map(LostResponses.Response::leaseExpiryMillis)
                .orElse(0L);
    }

    /** Returns whether the message was lost with a lease that is too long for a history to wait for. */
    private boolean isLostWithLongLease(Group group, SendRecord send, long now) {
        return group.lost
                .responseOf(send.sent.id())
                .filter(lost -> lost.leaseExpiryMillis() - lost.sentMillis() > LEASE_EXPIRY_WAIT_MILLIS_MAX
                        && now < lost.leaseExpiryMillis()
                        && !reader(lost.consumerName()).exited)
                .isPresent();
    }

    /** Returns when the last lease of a lost response ends that a history waits for. */
    long lastAwaitedLeaseExpiryMillis() {
        return groups.values().stream()
                .flatMap(group ->
                        sends.allRecords().stream().flatMap(send -> group.lost.responseOf(send.sent.id()).stream()))
                .filter(lost -> lost.leaseExpiryMillis() - lost.sentMillis() <= LEASE_EXPIRY_WAIT_MILLIS_MAX)
                .mapToLong(LostResponses.Response::leaseExpiryMillis)
                .reduce(0, Math::max);
    }

    /** The output of an atomic send that acknowledges the message is stored. */
    void onAtomicSendOutputStored(String groupName, String id) {
        Group group = group(groupName);
        boolean replayed = group.seekStartMillis.containsKey(topicOf(id)) || group.redriveRequested;
        if (++group.deliveryState(id).atomicOutputCount > 1 && !replayed) {
            throw new RuleViolation(Rule.ATOMIC, id, groupName + " has stored two outputs of " + id);
        }
    }

    void onResponsesDelayed(String name, long millis) {
        Optional.ofNullable(readers.get(name))
                .ifPresent(reader -> reader.extraDelayMillis = Math.max(reader.extraDelayMillis, millis));
    }

    void onLateResponse(String name, String id, String handle) {
        leaseOf(name, id, handle).ifPresent(hold -> hold.possiblyUnknownToBroker = true);
    }

    /** @param came when the response reached the consumer, which may have been paused since */
    private void checkDelivery(
            long now,
            long came,
            Reader reader,
            Group group,
            SendRecord send,
            Position position,
            DeliveryState delivery,
            Set<String> ahead) {
        String id = send.sent.id();
        String gets = reader.name + " of " + reader.group + " gets " + id;
        if (!reader.subscribesTo(send.sent)) {
            throw new RuleViolation(
                    Rule.FILTERED, id, gets + " with the tag '" + send.sent.tag() + "', and did not ask for it");
        }
        if (group.paused && came - group.pausedMillis > RESPONSE_DELAY_MILLIS_MAX) {
            throw new RuleViolation(Rule.PAUSED, id, gets + " during a pause");
        }
        // A response of an earlier leader may arrive through a replica that was paused.
        boolean late = came - replicaLostMillis <= RESPONSE_DELAY_MILLIS_MAX;
        boolean maybeBeforeSeek = group.lastSeekMillis > 0 && came - group.lastSeekMillis <= RESPONSE_DELAY_MILLIS_MAX;
        if (delivery.deadLettered
                && came - delivery.deadLetterMillis > HEALTHY_RESPONSE_DELAY_MILLIS_MAX + reader.extraDelayMillis
                && !late
                && !maybeBeforeSeek) {
            throw new RuleViolation(Rule.DLQ_ONCE, id, gets + ", which is a dead letter");
        }
        if (delivery.skippedBySeek && came - group.lastSeekMillis > RESPONSE_DELAY_MILLIS_MAX) {
            throw new RuleViolation(Rule.OFFSET_RESET, id, gets + ", which is below the offset of the last seek");
        }
        boolean maybeBeforeAck =
                delivery.acknowledgedLate && came - delivery.completedAtMillis <= RESPONSE_DELAY_MILLIS_MAX;
        if (delivery.done == Done.YES && !delivery.skippedBySeek && !maybeBeforeSeek && !late && !maybeBeforeAck) {
            throw new RuleViolation(Rule.NO_REDELIVERY, id, gets + ", which the group has acknowledged");
        }
        Long asked = group.firstPollMillisByTopic.get(position.topic());
        if (group.startsAtLatest
                && !group.seekedTopics.contains(position.topic())
                && asked != null
                && position.enqueuedMillis() + APPLY_LAG_MILLIS < asked) {
            throw new RuleViolation(Rule.START_POSITION, id, gets + ", which is before its starting position");
        }
        for (HeldLease hold : delivery.leases) {
            if (hold.isKnownToBroker(now)) {
                throw new RuleViolation(
                        fifoTopics.contains(position.topic()) ? Rule.FIFO_ORDER : Rule.NO_REDELIVERY,
                        id,
                        gets + ", but " + hold.reader.name + " lives and has it since " + hold.startMillis + " ms");
            }
        }
        for (HeldDuringSeek left : group.heldDuringSeek) {
            if (blocksDelivery(left, send) && !left.lease.outcomeReported && left.lease.isKnownToBroker(now)) {
                throw new RuleViolation(
                        Rule.FIFO_ORDER,
                        id,
                        gets + ", but " + left.lease.reader.name + " has " + left.send.sent.id()
                                + " of the same message group since before a seek or a late acknowledgement");
            }
        }
        for (SendRecord before : messagesInSameMessageGroup(send, position)) {
            if (!maybeBeforeSeek
                    && before.position.orElseThrow().offset() < position.offset()
                    && !ahead.contains(before.sent.id())
                    && hasOnlineSubscriber(group, before)
                    && isOutstanding(group, before)
                    && (!expiry.mayHaveExpired(before.sent) || isSurelyInFlight(now, reader.group, before.sent.id()))) {
                orderViolations.addSuspectedReordering(
                        now,
                        () -> isDeleted(group, before),
                        new RuleViolation(
                                Rule.FIFO_ORDER,
                                id,
                                gets + " before " + before.sent.id() + " of the same message group is done"));
            }
        }
    }

    /** Returns the stored messages of the same message group, in offset order. */
    private List<SendRecord> messagesInSameMessageGroup(SendRecord send, Position position) {
        return sendsByMessageGroup.getOrDefault(position.queueName() + "/" + send.sent.messageGroup(), List.of());
    }

    private boolean blocksDelivery(HeldDuringSeek left, SendRecord send) {
        Position position = left.send.position.orElseThrow();
        return position.offset() >= onTrimmed(position.queueName())
                && messagesInSameMessageGroup(send, send.position.orElseThrow()).contains(left.send);
    }

    private boolean isDeleted(Group group, SendRecord send) {
        Position position = send.position.orElseThrow();
        return position.offset() < onTrimmed(position.queueName()) || group.deliveryState(send.sent.id()).expired;
    }

    /** Reports that a message was overtaken, unless it turns out that retention had just deleted it. */
    void reportUnlessDeleted(long now, String reader, SendRecord overtaken, RuleViolation violation) {
        orderViolations.addSuspectedReordering(now, () -> isDeleted(group(groupOf(reader)), overtaken), violation);
    }

    /** Returns whether a consumer works on the message, and the broker must know that. */
    boolean isSurelyInFlight(long now, String group, String id) {
        return group(group).deliveryState(id).leases.stream()
                        .anyMatch(hold -> hold.isKnownToBroker(now) && !hold.outcomeReported)
                && !group(group).seekingTopics.contains(topicOf(id));
    }

    private boolean mustBeConsumedBeforeSuccessors(Group group, SendRecord send) {
        return isOutstanding(group, send) && !expiry.mayHaveExpired(send.sent);
    }

    /** Returns whether the consumer group has yet to consume the message, or to let it expire. */
    private boolean isOutstanding(Group group, SendRecord send) {
        DeliveryState delivery = group.deliveryState(send.sent.id());
        return delivery.done == Done.NO
                && !delivery.deadLettered
                && isInConsumableOffsetRange(group, send)
                && hasSubscriber(group, send);
    }

    /** Returns whether the message is retained, and at or after the consumer group's starting position. */
    private boolean isInConsumableOffsetRange(Group group, SendRecord send) {
        Position position = send.position.orElseThrow();
        Long asked = group.firstPollMillisByTopic.get(position.topic());
        Long answered = group.firstResponseMillisByTopic.get(position.topic());
        return asked != null
                && position.offset() >= minOffsets.getOrDefault(position.queueName(), 0L)
                && !send.mayBeRemoved
                && !group.seekingTopics.contains(position.topic())
                && (!group.startsAtLatest
                        || group.seekedTopics.contains(position.topic())
                        || (answered != null && position.enqueuedMillis() > answered));
    }

    /** A message that only offline consumers subscribe to blocks no other message. */
    private boolean hasOnlineSubscriber(Group group, SendRecord send) {
        return readers.values().stream()
                .anyMatch(reader -> !reader.exited && group(reader.group) == group && reader.subscribesTo(send.sent));
    }

    /** Returns whether a consumer subscribed before the message could be skipped, even if it is offline now. */
    private boolean hasSubscriber(Group group, SendRecord send) {
        Position position = send.position.orElseThrow();
        long decidedMillis = Math.max(
                position.enqueuedMillis(), group.firstPollMillisByTopic.getOrDefault(position.topic(), Long.MAX_VALUE));
        List<Reader> all = readers.values().stream()
                .filter(reader -> group(reader.group) == group && reader.tagsByTopic.containsKey(position.topic()))
                .toList();
        // The broker does not know a new consumer yet. That matters only if another filter excludes the message.
        Predicate<Reader> subscribes = reader -> reader.subscribesTo(send.sent);
        Predicate<Reader> known =
                reader -> reader.registeredMillis <= Math.min(decidedMillis, reader.consideredGoneAtMillis)
                        && !reader.mayHaveLeftUndetected();
        return !all.isEmpty()
                && (all.stream().allMatch(subscribes) || all.stream().anyMatch(known.and(subscribes)));
    }

    private Stream<HeldLease> leasesOf(Reader reader) {
        return group(reader.group).heldLeases().filter(hold -> hold.reader == reader);
    }

    private Optional<HeldLease> leaseOf(String name, String id, String handle) {
        return group(reader(name).group).deliveryState(id).leases.stream()
                .filter(hold -> hold.reader.name.equals(name) && hold.handle.equals(handle))
                .findFirst();
    }

    void renewed(String name, String id, String handle, long untilMillis) {
        leaseOf(name, id, handle).ifPresent(hold -> {
            hold.expiryMillis = Math.max(hold.expiryMillis, untilMillis);
            hold.renewed = true;
        });
    }

    /** The broker has rejected a renewal, and the consumer gives the message up. */
    void onLeaseEnded(long now, String name, String id, String handle) {
        Group group = group(reader(name).group);
        DeliveryState delivery = group.deliveryState(id);
        leaseOf(name, id, handle).ifPresent(hold -> {
            if (hold.isKnownToBroker(now)
                    && !hold.outcomeReported
                    && delivery.done == Done.NO
                    && isInConsumableOffsetRange(group, sends.recordOf(id))) {
                throw new RuleViolation(
                        Rule.NO_REDELIVERY,
                        id,
                        name + " renews " + id + " in time, and is told that the lease has ended");
            }
            hold.expiryMillis = Math.min(hold.expiryMillis, now);
        });
    }

    void onNack(long now, String name, String id, String handle) {
        DeliveryState delivery = group(reader(name).group).deliveryState(id);
        leaseOf(name, id, handle).ifPresent(hold -> {
            delivery.nackedMillis = hold.isKnownToBroker(now) ? now : -1;
            hold.finished = true;
            hold.failureCountingDecided = true;
        });
        if (!backoffChecker.isBackingOff(now, reader(name).group, topicOf(id))
                || backoffMayEndSoon(reader(name).group)) {
            delivery.failureCount++;
        }
        group(reader(name).group).onOutcomeReported(name, id);
    }

    /** Another consumer may succeed, and end the backoff, before the nack reaches the leader. */
    private boolean backoffMayEndSoon(String groupName) {
        return group(groupName).heldLeases().anyMatch(hold -> !hold.finished);
    }

    void onDeadLetterRequested(String name, String id) {
        backoffChecker.onDeadLetterRequested(id);
        group(reader(name).group).onOutcomeReported(name, id);
    }

    void onMessageArrived(String name, String id) {
        group(reader(name).group).deliveryState(id).unprocessedResponses++;
    }

    void onConsumeFailed(String name, String id) {
        group(reader(name).group).deliveryState(id).failureCount++;
    }

    void onAckSent(long now, String name, String id, String handle) {
        backoffChecker.onAckSent(now, reader(name).group, topicOf(id), id);
        DeliveryState delivery = group(reader(name).group).deliveryState(id);
        delivery.ackCount++;
        if (delivery.done == Done.NO) {
            delivery.done = Done.MAYBE;
        }
        // The consumer may hold a second delivery of the message, and still work on that.
        group(reader(name).group)
                .heldLeases()
                .filter(hold -> hold.reader.name.equals(name) && hold.handle.equals(handle))
                .forEach(hold -> hold.outcomeReported = true);
    }

    void onAcked(long now, String name, String id, String handle, boolean counts) {
        backoffChecker.onAcked(reader(name).group, topicOf(id));
        Group group = group(reader(name).group);
        DeliveryState delivery = group.deliveryState(id);
        Optional<HeldLease> hold = leaseOf(name, id, handle);
        if (counts) {
            boolean inTime = hold.filter(mine -> mine.isKnownToBroker(now)).isPresent();
            if (inTime && delivery.done == Done.MAYBE) {
                backoffChecker.onConsumeSucceeded(now, reader(name).group, topicOf(id), id);
            }
            delivery.acknowledgedLate |= !inTime;
            // An atomic send with an expired lease may still commit while the message is being redelivered.
            if (fifoTopics.contains(topicOf(id)) && (inTime || delivery.atomicOutputCount == 0)) {
                delivery.leases.stream()
                        .filter(other -> other.isKnownToBroker(now) && !other.outcomeReported)
                        .forEach(other -> group.heldDuringSeek.add(new HeldDuringSeek(sends.recordOf(id), other)));
            }
            // If no acknowledgement was sent since the last seek, this response belongs to an earlier one.
            delivery.done = delivery.done == Done.NO ? Done.MAYBE : Done.YES;
            delivery.completedAtMillis = now;
            delivery.leases.stream()
                    .filter(lease -> group.heldDuringSeek.stream().noneMatch(left -> left.lease == lease)
                            || lease.outcomeReported)
                    .forEach(lease -> lease.finished = true);
        } else if (reader(name).mayAcknowledgeLate && !group.seekStartMillis.containsKey(topicOf(id))) {
            throw new RuleViolation(Rule.LATE_ACK, id, "the acknowledgement of " + id + " by " + name + " is rejected");
        } else {
            requireLeaseLost(now, name, id, handle);
        }
    }

    /** An atomic send also fails if the acknowledgement of an earlier delivery came first. */
    void onAtomicSendRejected(long now, String name, String id, String handle) {
        backoffChecker.onAcked(reader(name).group, topicOf(id));
        if (group(reader(name).group).deliveryState(id).ackCount == 1) {
            requireLeaseLost(now, name, id, handle);
        }
    }

    private void requireLeaseLost(long now, String name, String id, String handle) {
        Group group = group(reader(name).group);
        DeliveryState delivery = group.deliveryState(id);
        Optional<HeldLease> hold = leaseOf(name, id, handle);
        Position position = sends.recordOf(id).position.orElseThrow();
        // Dead-lettering and retention end a lease, including one whose response is still in flight.
        if (hold.filter(mine -> mine.isKnownToBroker(now)).isPresent()
                && !delivery.deadLettered
                && position.offset() >= onTrimmed(position.queueName())
                && delivery.leases.get(delivery.leases.size() - 1) == hold.get()
                && !group.seekingTopics.contains(sends.recordOf(id).sent.topic())) {
            throw new RuleViolation(Rule.ACKNOWLEDGED, id, name + " acknowledges " + id + " in time, but is rejected");
        }
    }

    void onConsumerEnded(long now, String name, boolean graceful) {
        Reader reader = reader(name);
        reader.exited = true;
        reader.consideredGoneAtMillis = now;
        Map<DeliveryState, HeldLease> had = new LinkedHashMap<>();
        for (DeliveryState delivery : group(reader.group).deliveriesById.values()) {
            for (HeldLease hold : delivery.leases) {
                if (hold.reader == reader && !hold.finished && delivery.done != Done.YES) {
                    hold.finished = true;
                    hold.failureCountingDecided = true;
                    had.put(delivery, hold);
                }
            }
        }
        had.forEach((delivery, hold) -> {
            // Messages whose leases expire earlier are no longer held when this lease expires.
            boolean alone = had.entrySet().stream()
                    .noneMatch(other -> other.getKey() != delivery
                            && other.getKey().done == Done.NO
                            && other.getValue().expiryMillis >= hold.expiryMillis);
            if (alone && !graceful) {
                delivery.consumerCrashCount++;
            }
            // The attempt may count for a message that was already a suspect, because suspects are isolated.
            if (alone || delivery.mayBeSuspect || graceful || hold.expiryMillis < now + RESPONSE_DELAY_MILLIS_MAX) {
                delivery.failureCount++;
            }
        });
        had.keySet().forEach(delivery -> delivery.mayBeSuspect = true);
        if (!graceful && had.keySet().stream().noneMatch(delivery -> delivery.done == Done.NO)) {
            countOnlyLostDelivery(now, reader);
        }
    }

    /** The broker cannot know whether a crashed consumer has received the only message that was leased to it. */
    private void countOnlyLostDelivery(long now, Reader crashed) {
        Group group = group(crashed.group);
        List<DeliveryState> lost = group.lost.leasedTo(crashed.name, now - RESPONSE_DELAY_MILLIS_MAX).stream()
                .map(group::deliveryState)
                .filter(delivery -> delivery.done == Done.NO && !delivery.deadLettered)
                .toList();
        if (lost.size() == 1) {
            lost.get(0).failureCount++;
        }
    }

    /** One more attempt may count: the next leader knows neither of lost responses nor of consumer crashes. */
    void onLeaderLost(long now) {
        backoffChecker.onLeaderLost(now);
        for (SendRecord send : sends.allRecords()) {
            if (send.position.isPresent()) {
                groups.values().forEach(group -> group.lost.countPossibleDelivery(send.sent.id()));
                groups.values().stream()
                        .map(group -> group.deliveryState(send.sent.id()))
                        .filter(delivery -> delivery.done != Done.YES)
                        .forEach(delivery -> delivery.failureCount++);
            }
        }
        replicaLostMillis = now;
        allowDeliveryDelayUntil(now + ELECTION_MILLIS);
        onResponsesPossiblyLost(now);
        shortenLeases(now, hold -> true);
    }

    /** Applies the fast path: recent leases that were never renewed may end in 30 s. */
    private void shortenLeases(long now, Predicate<HeldLease> affected) {
        groups.values().stream()
                .flatMap(Group::heldLeases)
                .filter(affected)
                .filter(hold -> !hold.renewed && now - hold.startMillis < LEASE_UNCONFIRMED_MILLIS)
                .forEach(hold ->
                        hold.expiryMillis = Math.min(hold.expiryMillis, now + LostResponses.SHORTENED_LEASE_MILLIS));
    }

    /** After an undelete, the messages of push consumers are redelivered even if they are being processed. */
    void revokeLeases() {
        groups.values().stream().flatMap(Group::heldLeases).forEach(hold -> hold.possiblyUnknownToBroker = true);
    }

    /** Responses of an earlier leader may arrive now. That leader does not know the newer consumers yet. */
    void onReplicaResumed(long now) {
        readers.values().stream()
                .filter(reader -> reader.registeredMillis > replicaLostMillis)
                .forEach(reader -> reader.registeredMillis = now + FILTER_PROPAGATION_MILLIS);
        // The replica reports now which connections ended while it was paused.
        shortenLeases(now, hold -> true);
        replicaLostMillis = now;
    }

    void onLogStalled(long now, long millis) {
        if (now > logFullUntilMillis) {
            logFullSinceMillis = now - APPLY_LAG_MILLIS;
        }
        logFullUntilMillis = Math.max(logFullUntilMillis, now + millis + APPLY_LAG_MILLIS);
        allowDeliveryDelayUntil(logFullUntilMillis);
    }

    /** The leader or a connection has failed, so the most recent responses may be lost. */
    void onResponsesPossiblyLost(long now) {
        long sinceMillis =
                Math.min(now - RESPONSE_IN_DOUBT_MILLIS, now <= logFullUntilMillis ? logFullSinceMillis : now);
        groups.values().stream()
                .flatMap(Group::heldLeases)
                .filter(hold -> hold.receivedMillis > sinceMillis)
                .forEach(hold -> hold.possiblyUnknownToBroker = true);
    }

    /** The broker cannot know which responses have arrived since the consumer's last request. */
    void onDisconnected(long now, String name) {
        Reader reader = reader(name);
        if (reader.disconnectedMillis < 0 || reader.lastResponseMillis > reader.disconnectedMillis) {
            reader.disconnectedMillis = now;
        }
        reader.lastDisconnectedMillis = now;
        shortenLeases(now, hold -> hold.reader == reader);
        group(reader.group).lost.onDisconnected(now, name);
        onResponsesPossiblyLost(now);
        // If a message has crashed consumers before, a lost response looks like another crash.
        group(reader.group).deliveriesById.values().stream()
                .filter(delivery -> delivery.consumerCrashCount >= 2 && delivery.done != Done.YES)
                .forEach(delivery -> delivery.failureCount++);
    }

    void onDeliveryAttempt(long now, String name, String id, int attempt) {
        String groupName = reader(name).group;
        backoffChecker.onDelivered(now, groupName, topicOf(id), id, attempt);
        int responses = group(groupName).responseCounts.getOrDefault(id, 0);
        if (downloadEndMillis > 0 && attempt > responses) {
            throw new RuleViolation(
                    Rule.MAX_ATTEMPTS,
                    id,
                    name + " gets " + id + " in attempt " + attempt + ", but only " + responses + " responses had it");
        }
        int attempts = group(groupName).attemptsMax;
        if (attempt > attempts) {
            throw new RuleViolation(
                    Rule.MAX_ATTEMPTS,
                    id,
                    name + " of " + groupName + " gets " + id + " in attempt " + attempt + " of " + attempts);
        }
    }

    void onDeadLettered(long now, String groupName, String id, boolean expired) {
        Group group = group(groupName);
        DeliveryState delivery = group.deliveryState(id);
        if (delivery.deadLettered && !group.seekingTopics.contains(topicOf(id))) {
            throw new RuleViolation(Rule.DLQ_ONCE, id, id + " is a dead letter of " + groupName + " twice");
        }
        if (!expired) {
            backoffChecker.onDeadLettered(groupName, topicOf(id), id);
        }
        long timedOut = delivery.leases.stream()
                .filter(hold -> !hold.finished || (hold.racesWithSeek && !hold.failureCountingDecided))
                .filter(hold -> now + RESPONSE_DELAY_MILLIS_MAX >= hold.expiryMillis || hold.reader.mayBeExpired(now))
                .count();
        if (!expired
                && delivery.failureCount + timedOut + delivery.unprocessedResponses < group.attemptsMax
                && !group.seekingTopics.contains(sends.recordOf(id).sent.topic())) {
            throw new RuleViolation(
                    Rule.MAX_ATTEMPTS,
                    id,
                    id + " is a dead letter of " + groupName + " after " + (delivery.failureCount + timedOut) + " of "
                            + group.attemptsMax + " attempts");
        }
        delivery.deadLettered = true;
        delivery.expired = expired;
        delivery.deadLetterMillis = now;
        group.heldDuringSeek.removeIf(left -> left.send.sent.id().equals(id));
        delivery.leases.forEach(hold -> hold.finished = true);
    }

    void onSeekStarted(long now, String groupName, String topic) {
        group(groupName).seekingTopics.add(topic);
        group(groupName).seekStartMillis.put(topic, now);
    }

    /**
     * Resets the delivery states, including those of dead-lettered messages. The response may be late, so events since
     * the request may have followed the seek.
     */
    void onSeekApplied(long now, String groupName, String topic, Map<Integer, Long> offsets) {
        Group group = group(groupName);
        group.seekingTopics.remove(topic);
        group.seekedTopics.add(topic);
        group.lastSeekMillis = now;
        for (SendRecord send : sends.allRecords()) {
            Position position =
                    send.position.filter(at -> at.topic().equals(topic)).orElse(null);
            if (position != null) {
                if (!messagesInSameMessageGroup(send, position).isEmpty()) {
                    group.deliveryState(send.sent.id()).leases.stream()
                            .filter(hold -> hold.isActive(now) && !hold.outcomeReported)
                            .forEach(hold -> group.heldDuringSeek.add(new HeldDuringSeek(send, hold)));
                }
                boolean again = position.offset() >= offsets.getOrDefault(position.queue(), 0L);
                long since = group.seekStartMillis.getOrDefault(topic, now);
                DeliveryState before = group.deliveryState(send.sent.id());
                DeliveryState delivery = new DeliveryState();
                delivery.done = !again ? Done.YES : before.completedAtMillis >= since ? Done.MAYBE : Done.NO;
                delivery.failureCount = (int) before.leases.stream()
                        .filter(hold -> hold.startMillis >= since)
                        .count();
                delivery.skippedBySeek = !again;
                group.deliveriesById.put(send.sent.id(), delivery);
            }
        }
    }

    void onGroupPauseChanged(long now, String groupName, boolean paused) {
        Group group = group(groupName);
        group.paused = paused;
        group.pausedMillis = now;
    }

    void onTrimmed(String queueName, long offset, long sinceMillis, Rule promise) {
        for (SendRecord send : sends.allRecords()) {
            if (send.positionMatches(at -> at.queueName().equals(queueName)
                    && at.offset() == offset - 1
                    && at.enqueuedMillis() >= sinceMillis)) {
                throw new RuleViolation(
                        promise, send.sent.id(), send.sent.id() + " is deleted although there is space");
            }
        }
        minOffsets.merge(queueName, offset, Math::max);
    }

    void onPullStarted(String topic) {
        pulledTopics.add(topic);
    }

    /** Returns whether no known fault has an effect any more. */
    boolean isFaultFree(long now) {
        return now > leaderServingSinceMillis + RESPONSE_DELAY_MILLIS_MAX;
    }

    @Override
    public boolean isSurelyUnread(RetentionChecker.MessageRecord message, long sinceMillis) {
        List<Group> reading = groupsOf(message.topic());
        boolean wasReset = wasReset(message.topic());
        if (reading.isEmpty()) {
            // The topic may be a dead-letter queue, which a redrive reads.
            return !wasReset && groups.values().stream().noneMatch(group -> group.redriveRequested);
        }
        SendRecord send = sends.recordOf(message.id());
        // The broker may not know a consumer group yet that has just begun.
        return isLatestStoredCopy(send, message)
                && ((!wasReset && reading.stream().allMatch(group -> isUnreadByGroup(group, send)))
                        || reading.stream()
                                .filter(group ->
                                        group.firstResponseMillisByTopic.getOrDefault(message.topic(), Long.MAX_VALUE)
                                                < sinceMillis)
                                .anyMatch(group -> isUnreadByGroup(group, send)));
    }

    /** An offset reset gives a consumer group progress in the topic, even if none of its consumers has read it. */
    private boolean wasReset(String topic) {
        return groups.values().stream().anyMatch(group -> group.seekStartMillis.containsKey(topic));
    }

    private boolean isUnreadByGroup(Group group, SendRecord send) {
        DeliveryState delivery = group.deliveryState(send.sent.id());
        String topic = send.sent.topic();
        return delivery.done == Done.NO
                && !delivery.deadLettered
                && !expiry.mayHaveExpired(send.sent)
                && !group.startsAtLatest
                && !group.seekStartMillis.containsKey(topic)
                && readers.values().stream()
                        .filter(reader -> group(reader.group) == group && reader.tagsByTopic.containsKey(topic))
                        .allMatch(reader -> reader.subscribesTo(send.sent));
    }

    @Override
    public boolean isSurelyRead(RetentionChecker.MessageRecord message, long sinceMillis) {
        List<Group> reading = groupsOf(message.topic());
        return !reading.isEmpty()
                && !pulledTopics.contains(message.topic())
                && !wasReset(message.topic())
                && isLatestStoredCopy(sends.recordOf(message.id()), message)
                && reading.stream()
                        .allMatch(group -> wasConsumedBefore(group, sends.recordOf(message.id()), sinceMillis));
    }

    /** Returns whether the consumer group has certainly finished the message before the given time. */
    boolean wasConsumedBefore(String group, SendRecord send, long sinceMillis) {
        return wasConsumedBefore(group(group), send, sinceMillis);
    }

    private static boolean wasConsumedBefore(Group group, SendRecord send, long sinceMillis) {
        DeliveryState delivery = group.deliveryState(send.sent.id());
        return !group.seekStartMillis.containsKey(send.sent.topic())
                && (delivery.deadLettered
                        ? delivery.deadLetterMillis < sinceMillis
                        : delivery.done == Done.YES && delivery.completedAtMillis < sinceMillis);
    }

    /** Returns whether the consumer group must still get the message, and was not reset since the given time. */
    boolean isUnconsumedSince(String group, SendRecord send, long sinceMillis) {
        return group(group).lastSeekMillis < sinceMillis && mustBeConsumedBeforeSuccessors(group(group), send);
    }

    String groupOf(String reader) {
        return reader(reader).group;
    }

    /** Returns the consumer groups that have had a consumer of the topic. */
    private List<Group> groupsOf(String topic) {
        return readers.values().stream()
                .filter(reader -> reader.tagsByTopic.containsKey(topic))
                .map(reader -> group(reader.group))
                .distinct()
                .toList();
    }

    /** Returns false if a redrive has stored the message again. */
    private static boolean isLatestStoredCopy(SendRecord send, RetentionChecker.MessageRecord message) {
        return send.positionMatches(at -> at.queue() == message.queue() && at.offset() == message.offset());
    }

    /** Returns the first retained offset. */
    long onTrimmed(String queueName) {
        return minOffsets.getOrDefault(queueName, 0L);
    }

    /** Names of the consumers that had the message, or would have wanted it in a group that the text names. */
    List<String> affectedConsumers(String id, String text) {
        if (!sends.contains(id)) {
            return readers.keySet().stream().filter(text::contains).toList();
        }
        SendRecord send = sends.recordOf(id);
        return readers.values().stream()
                .filter(reader ->
                        group(reader.group).deliveryState(id).leases.stream().anyMatch(hold -> hold.reader == reader)
                                || (text.contains(reader.group) && reader.subscribesTo(send.sent)))
                .map(reader -> reader.name)
                .toList();
    }

    /** Finds a message that must still be delivered, and that no live consumer holds or blocks. */
    Optional<RuleViolation> findUndelivered(long now) {
        orderViolations.throwIfReorderingConfirmed(now);
        for (Map.Entry<String, Group> named : groups.entrySet()) {
            Group group = named.getValue();
            for (SendRecord send : sends.allRecords()) {
                if (send.position.isPresent()
                        && isOutstanding(group, send)
                        && !(expiry.discardsExpired(named.getKey()) && expiry.mayHaveExpired(send.sent))
                        && !isLeased(group, send, now)
                        && !isLostWithLongLease(group, send, now)
                        && !isBlockedByFifoOrder(group, send, now)) {
                    boolean others = fifoTopics.contains(send.sent.topic())
                            && !send.sent.messageGroup().isEmpty();
                    return Optional.of(new RuleViolation(
                            others ? Rule.FIFO_PROGRESS : Rule.AT_LEAST_ONCE,
                            send.sent.id(),
                            "the group " + named.getKey() + " does not get " + send.sent.id()));
                }
            }
        }
        return Optional.empty();
    }

    private static boolean isLeased(Group group, SendRecord send, long now) {
        return group.deliveryState(send.sent.id()).leases.stream()
                .anyMatch(hold -> hold.isActive(now) && !hold.reader.exited);
    }

    private boolean isBlockedByFifoOrder(Group group, SendRecord send, long now) {
        Position position = send.position.orElseThrow();
        if (group.heldDuringSeek.stream()
                .anyMatch(left -> blocksDelivery(left, send)
                        && !left.lease.outcomeReported
                        && left.lease.isActive(now)
                        && !left.lease.reader.exited)) {
            return true;
        }
        if (messagesInSameMessageGroup(send, position).stream()
                .anyMatch(other -> isLostWithLongLease(group, other, now))) {
            return true;
        }
        for (SendRecord other : messagesInSameMessageGroup(send, position)) {
            if (other == send) {
                return false;
            }
            if (isOutstanding(group, other) && isLeased(group, other, now)) {
                return true;
            }
        }
        return false;
    }
}
