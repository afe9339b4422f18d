package io.argosy.client;

import io.argosy.client.internal.AdminCalls;
import io.argosy.proto.v1.SeekGroupRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Manages topics, consumer groups and dead-letter messages. Instances are immutable, and are closed with their client.
 *
 * <p>The client must authenticate as a user, with {@link ArgosyClient.Builder#accessKey}, a token or a certificate, even while
 * access control is off. Lists contain only the resources that the user may describe. Every other method needs the
 * same permissions as the equivalent {@code argosy} command. Names must include their namespace, such as
 * {@code shop%orders}, regardless of the client's namespace.
 *
 * <p>Each method blocks and sends requests to all broker groups. If a broker group does not respond in time, the method
 * fails and names it. The method fails immediately if the name servers know that the broker group is down. Methods that
 * create or alter a resource succeed without such a broker group, which copies the settings when it returns. This does
 * not apply to changes of a topic's queues or type, or to the creation of a FIFO topic. A topic that only the
 * unavailable broker group hosts appears not to exist, so {@link #createTopic(String)} creates it a second time.
 *
 * <p>Missing credentials cause {@link ArgosyException.Refused} with code 40100, and a missing permission code 40300.
 *
 * <p>Requests are retried during a leader change. It is safe to call a method again after an {@link ArgosyException}.
 */
public final class ArgosyAdmin {

    static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(30);

    private final AdminBrokerGroupTargets targets;

    ArgosyAdmin(AdminCalls calls) {
        this(new AdminBrokerGroupTargets(calls, Set.of()));
    }

    private ArgosyAdmin(AdminBrokerGroupTargets targets) {
        this.targets = targets;
    }

    /**
     * Returns a copy of this admin client that retries each request for the given time instead of the default 30 s. One
     * method call can send several requests, so it can take longer than this timeout.
     */
    public ArgosyAdmin withTimeout(Duration timeout) {
        return new ArgosyAdmin(new AdminBrokerGroupTargets(
                targets.calls().withTimeout(ArgumentChecks.requirePositive(timeout, "timeout")),
                targets.selectedGroups()));
    }

    /**
     * Returns a copy of this admin client that operates only on the named broker groups. Use it to choose where a topic
     * is created, or to keep working while another broker group is down.
     */
    public ArgosyAdmin inBrokerGroups(String... names) {
        if (names.length == 0) {
            throw new IllegalArgumentException("name at least one broker group");
        }
        return new ArgosyAdmin(new AdminBrokerGroupTargets(targets.calls(), Set.copyOf(List.of(names))));
    }

    // --- topics

    /** Creates a topic with the cluster's default settings. See {@link #createTopic(String, TopicOptions)}. */
    public boolean createTopic(String name) {
        return createTopic(name, new TopicOptions());
    }

    /**
     * Creates a topic in one broker group, chosen so that topics are spread evenly over the broker groups. Clients can
     * use the topic immediately.
     *
     * @return false if the topic already exists, in which case it is not changed; also false if an earlier attempt
     *     created it and the response was lost
     * @throws ArgosyException.Refused if the {@linkplain #inBrokerGroups selected} broker groups are being drained, or if
     *     another one has the topic with other settings
     */
    public boolean createTopic(String name, TopicOptions options) {
        return new TopicAdmin(targets).create(options.toCreateRequest(ArgumentChecks.requireValidTopic(name)));
    }

    /**
     * Changes the settings of a topic.
     *
     * @throws ArgosyException.Refused with code 40402 if the topic does not exist
     */
    public void alterTopic(String name, TopicOptions options) {
        new TopicAdmin(targets).alter(options.toAlterRequest(name));
    }

    /**
     * Deletes a topic and all its messages. {@code argosy topic undelete} can restore it for 24 hours.
     *
     * @return false if the topic does not exist
     */
    public boolean deleteTopic(String name) {
        return new TopicAdmin(targets).delete(name);
    }

    /** Describes a topic; empty if it does not exist. */
    public Optional<TopicDescription> describeTopic(String name) {
        return new TopicAdmin(targets).describe(name);
    }

    /** Lists all topics by name, including dead-letter queues. */
    public List<TopicDescription> topics() {
        return new TopicAdmin(targets).list();
    }

    // --- consumer groups

    /**
     * Creates a consumer group with custom settings. A consumer also creates its group when it first connects.
     *
     * @return false if the consumer group already exists, in which case it is not changed
     */
    public boolean createGroup(String name, GroupOptions options) {
        return new ConsumerGroupAdmin(targets)
                .create(options.toConfigureRequest(ArgumentChecks.requireValidGroup(name)));
    }

    /**
     * Changes the settings of a consumer group.
     *
     * @throws ArgosyException.Refused with code 40403 if the consumer group does not exist
     */
    public void alterGroup(String name, GroupOptions options) {
        new ConsumerGroupAdmin(targets).alter(options.toConfigureRequest(name));
    }

    /**
     * Deletes a consumer group and its offsets. {@code argosy group undelete} can restore it for 24 hours.
     *
     * @return false if the consumer group does not exist
     * @throws ArgosyException.Refused if the consumer group has connected consumers
     */
    public boolean deleteGroup(String name) {
        return new ConsumerGroupAdmin(targets).delete(name);
    }

    /** Returns a consumer group's settings and its offsets in each queue; empty if it does not exist. */
    public Optional<GroupDescription> describeGroup(String name) {
        return new ConsumerGroupAdmin(targets).describe(name);
    }

    /** Lists all consumer groups with their lag, sorted by name. */
    public List<GroupLag> groups() {
        return new ConsumerGroupAdmin(targets).list();
    }

    // --- seek

    /**
     * The effect of an offset reset.
     *
     * @param redelivered the number of messages that the consumer group receives again
     * @param skipped the number of unread messages that the consumer group skips
     */
    public record Sought(long redelivered, long skipped) {

        /** @deprecated Use {@link #redelivered}. */
        @Deprecated
        public long again() {
            return redelivered;
        }
    }

    /**
     * Resets a consumer group's offsets to the oldest retained message. Push and simple consumers can stay connected;
     * their in-flight messages are redelivered. Pull consumers must be stopped first.
     *
     * @throws ArgosyException.Refused with code 40402 if the topic does not exist, or 40403 if the consumer group
     *     does not exist
     */
    public Sought seekToBeginning(String group, String topic) {
        return new ConsumerGroupAdmin(targets)
                .seek(newSeekRequest(group, topic).setEarliest(true).build());
    }

    /**
     * Resets a consumer group's offsets to the end of each queue of the topic, skipping all unread messages. Otherwise
     * behaves like {@link #seekToBeginning}.
     */
    public Sought seekToEnd(String group, String topic) {
        return new ConsumerGroupAdmin(targets)
                .seek(newSeekRequest(group, topic).setEarliest(false).build());
    }

    /**
     * Resets a consumer group's offsets to the first message that was stored at or after the given time. Otherwise
     * behaves like {@link #seekToBeginning}.
     */
    public Sought seekToTime(String group, String topic, Instant time) {
        long millis = time.isBefore(Instant.EPOCH) ? 0 : time.toEpochMilli();
        return new ConsumerGroupAdmin(targets)
                .seek(newSeekRequest(group, topic).setTimeMillis(millis).build());
    }

    /**
     * Resets a consumer group's offset in one queue to the given offset. Otherwise behaves like
     * {@link #seekToBeginning}.
     */
    public Sought seek(String group, QueueRef queue, long offset) {
        return new ConsumerGroupAdmin(inBrokerGroups(queue.group()).targets)
                .seek(newSeekRequest(group, queue.topic())
                        .setQueueId(queue.queueId())
                        .setOffset(ArgumentChecks.requireInRange(offset, 0, Long.MAX_VALUE, "offset"))
                        .build());
    }

    private static SeekGroupRequest.Builder newSeekRequest(String group, String topic) {
        return SeekGroupRequest.newBuilder().setGroup(group).setTopic(topic);
    }

    // --- dead letters

    /**
     * Returns up to {@code max} of a consumer group's oldest dead-letter messages, without filtering. See
     * {@link #deadLetters(String, Filter, int)}.
     */
    public List<ReceivedMessage> deadLetters(String group, int max) {
        return deadLetters(group, Filter.ALL, max);
    }

    /**
     * Returns a consumer group's oldest dead-letter messages that match the filter, without removing them. Messages
     * that were already redriven (sent back to their topic) are left out. Message properties such as
     * {@code DLQ_FAILURE} and {@code DLQ_ORIGIN_TOPIC} describe each failure.
     *
     * @param max the maximum number of messages to return, from 1 to 10,000
     * @throws ArgosyException.Refused with code 40403 if the consumer group does not exist
     */
    public List<ReceivedMessage> deadLetters(String group, Filter filter, int max) {
        return new DeadLetterAdmin(targets, group, filter)
                .readOldest(ArgumentChecks.requireInRange(max, 1, 10_000, "max"));
    }

    /**
     * Sends all dead-letter messages of a consumer group back to their original topics. See {@link #redrive(String,
     * Filter)}.
     */
    public long redrive(String group) {
        return redrive(group, Filter.ALL);
    }

    /**
     * Sends a consumer group's dead-letter messages that match the filter back to their original topics. Each message
     * is sent back once, and FIFO message groups keep their order. Every consumer group of those topics receives the
     * messages; to reach only this group, use {@link #redriveToGroup(String, Filter)}.
     *
     * @return the number of messages sent back, which is too low if a broker's response was lost
     * @throws ArgosyException.Refused with code 40403 if the consumer group does not exist
     */
    public long redrive(String group, Filter filter) {
        return new DeadLetterAdmin(targets, group, filter).redrive(false);
    }

    /**
     * Redelivers all dead-letter messages of a consumer group to that group only. See {@link #redriveToGroup(String,
     * Filter)}.
     */
    public long redriveToGroup(String group) {
        return redriveToGroup(group, Filter.ALL);
    }

    /**
     * Redrives dead-letter messages to the consumer group that failed to process them. All other consumer groups of the
     * topic skip them. Each message is redriven once, and message groups keep their order.
     *
     * @return the number of redriven messages; too low if a response was lost
     * @throws ArgosyException.Refused with the code 40403 if there is no such group, or if a broker group is below
     *     feature level 12, in which case nothing is redriven there
     */
    public long redriveToGroup(String group, Filter filter) {
        return new DeadLetterAdmin(targets, group, filter).redrive(true);
    }
}
