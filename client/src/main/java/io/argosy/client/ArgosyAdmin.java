package io.argosy.client;

import io.argosy.client.internal.AdminCalls;
import io.argosy.proto.v1.SeekGroupRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Manages topics, consumer groups and dead letters. Immutable, and closed with its client.
 *
 * <p>The client needs a user, by {@link ArgosyClient.Builder#accessKey} or a certificate, also while access control is
 * off. Lists hold what the user may describe; all else needs the rights that the same command of {@code argosy} needs.
 * Names are full ones, such as {@code shop%orders}, whatever the client's namespace.
 *
 * <p>Each method waits, and asks all broker groups: if one does not answer in time, it fails and names it; at once if
 * name servers know that it is down. Creating and altering do without a group that is down, which takes the settings
 * when it is back; but not for queues, types, and new topics of type FIFO. Requests are repeated through a change of
 * leader. After an {@link ArgosyException}, calling the method again does no harm.
 */
public final class ArgosyAdmin {

    static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(30);

    private final AdminScope scope;

    ArgosyAdmin(AdminCalls calls) {
        this(new AdminScope(calls, Set.of()));
    }

    private ArgosyAdmin(AdminScope scope) {
        this.scope = scope;
    }

    /** One that tries each request to the cluster for this time, and not for 30 s. A method makes several. */
    public ArgosyAdmin withTimeout(Duration timeout) {
        return new ArgosyAdmin(
                new AdminScope(scope.calls().withTimeout(Checks.positive(timeout, "timeout")), scope.named()));
    }

    /** One that knows only these broker groups: to place a topic, or to go on while another group is down. */
    public ArgosyAdmin inBrokerGroups(String... names) {
        if (names.length == 0) {
            throw new IllegalArgumentException("name at least one broker group");
        }
        return new ArgosyAdmin(new AdminScope(scope.calls(), Set.copyOf(List.of(names))));
    }

    // --- topics

    /** As {@link #createTopic(String, TopicOptions)}, with the cluster's defaults. */
    public boolean createTopic(String name) {
        return createTopic(name, new TopicOptions());
    }

    /**
     * Creates a topic in one broker group, chosen evenly. Clients can use it at once.
     *
     * @return false if there is one, which stays as it is; also if an earlier attempt made it and its answer was lost
     */
    public boolean createTopic(String name, TopicOptions options) {
        return new AdminTopics(scope).create(options.toCreate(Checks.topic(name)));
    }

    /** @throws ArgosyException.Refused with the code 40402 if there is no such topic */
    public void alterTopic(String name, TopicOptions options) {
        new AdminTopics(scope).alter(options.toAlter(name));
    }

    /**
     * Deletes a topic and all its messages. For a day {@code argosy topic undelete} brings it back.
     *
     * @return false if there is none
     */
    public boolean deleteTopic(String name) {
        return new AdminTopics(scope).delete(name);
    }

    /** Empty if there is none. */
    public Optional<TopicDescription> describeTopic(String name) {
        return new AdminTopics(scope).describe(name);
    }

    /** By name, with those of dead letters. */
    public List<TopicDescription> topics() {
        return new AdminTopics(scope).list();
    }

    // --- consumer groups

    /**
     * Creates a consumer group with settings of its own. Any name that a consumer uses makes a group as well.
     *
     * @return false if there is one, which stays as it is
     */
    public boolean createGroup(String name, GroupOptions options) {
        return new AdminGroups(scope).create(options.toConfigure(Checks.group(name)));
    }

    /** @throws ArgosyException.Refused with the code 40403 if there is no such group */
    public void alterGroup(String name, GroupOptions options) {
        new AdminGroups(scope).alter(options.toConfigure(name));
    }

    /**
     * Forgets a consumer group and how far it has come. For a day {@code argosy group undelete} brings it back.
     *
     * @return false if there is none
     * @throws ArgosyException.Refused while consumers of it are connected
     */
    public boolean deleteGroup(String name) {
        return new AdminGroups(scope).delete(name);
    }

    /** Its settings, and how far it is in each queue; empty if there is none. */
    public Optional<GroupDescription> describeGroup(String name) {
        return new AdminGroups(scope).describe(name);
    }

    /** All consumer groups with their lag, by name. */
    public List<GroupLag> groups() {
        return new AdminGroups(scope).list();
    }

    // --- seek

    /**
     * What a seek has changed.
     *
     * @param again messages that the group gets once more
     * @param skipped unread ones that it does not get
     */
    public record Sought(long again, long skipped) {}

    /**
     * Lets a group go on at the first message that there is. Its consumers may run: what they hold comes again.
     *
     * @throws ArgosyException.Refused with the code 40402 if there is no such topic, 40403 if there is no such group
     */
    public Sought seekToBeginning(String group, String topic) {
        return new AdminGroups(scope).seek(seek(group, topic).setEarliest(true).build());
    }

    /** As {@link #seekToBeginning}, after the last message. */
    public Sought seekToEnd(String group, String topic) {
        return new AdminGroups(scope).seek(seek(group, topic).setEarliest(false).build());
    }

    /** As {@link #seekToBeginning}, at the first message that was stored at or after the time. */
    public Sought seekToTime(String group, String topic, Instant time) {
        long millis = time.isBefore(Instant.EPOCH) ? 0 : time.toEpochMilli();
        return new AdminGroups(scope)
                .seek(seek(group, topic).setTimeMillis(millis).build());
    }

    /** As {@link #seekToBeginning}, at an offset of one queue. */
    public Sought seek(String group, QueueRef queue, long offset) {
        return new AdminGroups(inBrokerGroups(queue.group()).scope)
                .seek(seek(group, queue.topic())
                        .setQueueId(queue.queueId())
                        .setOffset(Checks.within(offset, 0, Long.MAX_VALUE, "offset"))
                        .build());
    }

    private static SeekGroupRequest.Builder seek(String group, String topic) {
        return SeekGroupRequest.newBuilder().setGroup(group).setTopic(topic);
    }

    // --- dead letters

    /** As {@link #deadLetters(String, Filter, int)}, of all letters. */
    public List<ReceivedMessage> deadLetters(String group, int max) {
        return deadLetters(group, Filter.ALL, max);
    }

    /**
     * The oldest dead letters of a group that have not gone back; nothing is taken out. Properties such as
     * {@code DLQ_FAILURE} and {@code DLQ_ORIGIN_TOPIC} say why each is there.
     *
     * @param max 1 to 10,000
     * @throws ArgosyException.Refused with the code 40403 if there is no such group
     */
    public List<ReceivedMessage> deadLetters(String group, Filter filter, int max) {
        return new AdminLetters(scope, group, filter).oldest(Checks.within(max, 1, 10_000, "max"));
    }

    /** As {@link #redrive(String, Filter)}, of all letters. */
    public long redrive(String group) {
        return redrive(group, Filter.ALL);
    }

    /**
     * Sends dead letters back to the topics that they came from, each once, and message groups in their order. All
     * consumer groups of those topics get them; {@link #redriveToGroup(String, Filter)} avoids that.
     *
     * @return how many went back; fewer if an answer was lost on its way
     * @throws ArgosyException.Refused with the code 40403 if there is no such group
     */
    public long redrive(String group, Filter filter) {
        return new AdminLetters(scope, group, filter).redrive(false);
    }

    /** As {@link #redriveToGroup(String, Filter)}, for all dead-letter messages of the group. */
    public long redriveToGroup(String group) {
        return redriveToGroup(group, Filter.ALL);
    }

    /**
     * Redrives dead-letter messages to the consumer group that failed to process them. All other consumer groups of the
     * topic skip them. Each message is redriven once, and message groups keep their order.
     *
     * @return the number of redriven messages; too low if a response was lost
     * @throws ArgosyException.Refused with the code 40403 if there is no such group; also if a broker group is below
     *     feature level 12, in which case nothing is redriven there
     */
    public long redriveToGroup(String group, Filter filter) {
        return new AdminLetters(scope, group, filter).redrive(true);
    }
}
