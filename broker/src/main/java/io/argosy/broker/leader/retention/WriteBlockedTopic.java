package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.text.StorageLimitSetting;
import java.util.Optional;

/**
 * A topic that currently rejects new messages, because it is configured to keep the ones it has.
 *
 * @param group the slowest consumer group of the topic, or of {@code failedMessageTopic} if that is present; empty if there is none
 * @param limitBytes the reserve or share that the unread messages fill; 0 if the cause is not a limit
 * @param failedMessageTopic the dead-letter or retry topic that holds most of the messages that fill the share
 * @param isMostlyPending whether most of the topic's own messages in the share are delayed or half messages
 * @param limitSetting the setting from which the share follows
 */
public record WriteBlockedTopic(
        TopicView topic,
        Optional<String> group,
        long limitBytes,
        Cause cause,
        Optional<String> failedMessageTopic,
        boolean isMostlyPending,
        StorageLimitSetting limitSetting) {

    /** Stands for a share of nothing, with which a topic accepts a send only while it has no undeletable message. */
    static final long SHARE_BYTES_MIN = 1;

    public WriteBlockedTopic(TopicView topic, Optional<String> group, long limitBytes, Cause cause) {
        this(topic, group, limitBytes, cause, Optional.empty(), false, StorageLimitSetting.DISKS);
    }

    /** The limit that the topic has reached. */
    public enum Cause {
        RESERVE,
        /** The share of a {@code refuse} topic. */
        SHARE,
        /** The share of a topic that keeps its messages forever, or is compacted. */
        FOREVER,
        /** The storage limit of the topic's namespace. */
        NAMESPACE,
        /** The topic must be cut, but has records of a Kafka transaction whose coordinator has not sent the outcome. */
        OPEN_BRANCH,
        /** Below feature level 16, the log cannot be trimmed past the topic's unread messages. */
        BLOCKS_TRIM
    }

    /** Returns whether deleting the topic's own stored messages is what frees its share. */
    public boolean isFilledByOwnMessages() {
        return failedMessageTopic.isEmpty() && !isMostlyPending;
    }

    /** Returns the error text for tombstones that exceed the {@linkplain TombstoneMargins margin}. */
    String tombstoneReason() {
        return "topic " + topic.name()
                + " is full, and so is its margin for tombstones; retry after the next compaction."
                + " If that frees too little, end open transactions, or lower the topic's --min-compaction-lag or --delete-retention";
    }

    /** Returns the error text for producers and the broker log. It names nothing of another namespace. */
    String reason() {
        String rejects = "topic " + topic.name() + " rejects new messages: ";
        if (cause == Cause.OPEN_BRANCH) {
            return rejects
                    + "the storage is full, and its oldest messages belong to a Kafka transaction whose coordinator in"
                    + " another broker group has not ended it; run 'argosy txn list' and 'argosy cluster status'";
        }
        String quoted = ShellQuoting.quoteLastArgument(topic.name());
        String more = cause == Cause.NAMESPACE ? "the --storage of its namespace" : limitSetting.text();
        if (limitBytes == SHARE_BYTES_MIN && cause != Cause.RESERVE) {
            return rejects
                    + "the undeletable messages of other topics leave it no share of the storage; ask an operator to run"
                    + " 'argosy cluster status', which names the full topics, or to raise " + more;
        }
        if (failedMessageTopic.isPresent()) {
            return rejects + "its dead letters and retries fill its share of " + ByteSizes.format(limitBytes) + "; "
                    + (namesOtherNamespace(failedMessageTopic.get())
                            ? "ask an operator to run 'argosy cluster status'"
                            : remedy())
                    + ", or ask an operator to raise " + more;
        }
        if (isMostlyPending) {
            return rejects + "its delayed and transactional messages fill its share of " + ByteSizes.format(limitBytes)
                    + "; " + remedy() + ", or ask an operator to raise " + more;
        }
        if (topic.isCompacted() && cause != Cause.RESERVE) {
            return rejects + "it is compacted, and its messages fill its share of " + ByteSizes.format(limitBytes)
                    + "; "
                    + (topic.compaction().minLag().isZero() ? "" : "lower its --min-compaction-lag, or ")
                    + "ask an operator to raise " + more + ". It still accepts sends of only tombstones";
        }
        if (topic.isImporting() && cause != Cause.RESERVE) {
            return rejects + "it keeps all messages until its import ends, and they fill its share of "
                    + ByteSizes.format(limitBytes) + "; ask an operator to raise " + more;
        }
        if (topic.retainsForever() && cause != Cause.RESERVE) {
            return rejects + "it keeps its messages forever, and they fill its share of " + ByteSizes.format(limitBytes)
                    + "; ask an operator to raise " + more;
        }
        Optional<String> shown =
                group.filter(name -> Namespaces.prefixOf(name).equals(Namespaces.prefixOf(topic.name())));
        String unread = shown.map(name -> "group " + name + " has not read")
                .orElse(
                        group.isPresent()
                                ? "a consumer group of another namespace has not read"
                                : "no consumer group has read");
        String consumers = shown.map(name -> "start more consumers of " + name + ", and run "
                        + ShellQuoting.inSentence("argosy group describe " + ShellQuoting.quoteLastArgument(name))
                        + " to see its lag")
                .orElse(group.isPresent() ? "ask an operator to run 'argosy cluster status'" : "start a consumer");
        boolean reserved = cause == Cause.RESERVE;
        return limitBytes > 0
                ? rejects + "messages that " + unread + " fill its " + (reserved ? "reserve" : "share") + " of "
                        + ByteSizes.format(limitBytes)
                        + "; " + consumers + ", or "
                        + (reserved
                                ? "raise the reserve with 'argosy topic alter --reserve SIZE " + quoted + "'"
                                : "ask an operator to raise " + more)
                        + shown.map(this::releaseAdvice).orElse("")
                : rejects + "the log needs free space, but the topic retains old messages that " + unread + "; "
                        + consumers;
    }

    /** A topic without consumer groups counts all its messages as unread, so the last consumer group must skip them instead. */
    private String releaseAdvice(String name) {
        String arguments = ShellQuoting.quoteLastArgument(name) + " " + ShellQuoting.quote(topic.name());
        return ". If " + name + " no longer needs these messages, release them with "
                + ShellQuoting.inSentence("argosy group seek --to-latest " + arguments) + ", or with "
                + ShellQuoting.inSentence("argosy group forget " + arguments)
                + " if other consumer groups read the topic";
    }

    /** Returns the consumer group that must read or redrive messages before the topic accepts new ones. */
    public Optional<String> blockingGroup() {
        return group.or(() -> failedMessageTopic.map(WriteBlockedTopic::regularReaderOf));
    }

    private static String regularReaderOf(String holder) {
        String owner = OriginProtection.groupOf(holder);
        return ResourceNames.isDlqTopic(holder) ? ResourceNames.REDRIVE_PREFIX + owner : owner;
    }

    /** Returns how to free a share that is not {@linkplain #isFilledByOwnMessages filled by own messages}. It can name another namespace. */
    public String remedy() {
        return failedMessageTopic
                .map(this::failedMessageRemedy)
                .orElse("wait until they are consumed ('argosy timer list' and 'argosy txn list' show them)");
    }

    private boolean namesOtherNamespace(String holder) {
        String namespace = Namespaces.prefixOf(topic.name());
        return !Namespaces.prefixOf(holder).equals(namespace)
                || !Namespaces.prefixOf(otherReaderOf(holder).orElse(holder)).equals(namespace);
    }

    private Optional<String> otherReaderOf(String holder) {
        return group.filter(name -> !name.equals(regularReaderOf(holder)));
    }

    private String failedMessageRemedy(String holder) {
        Optional<String> otherReader = otherReaderOf(holder);
        if (otherReader.isPresent()) {
            String reader = otherReader.get();
            return "group " + reader + " has not read them in " + holder
                    + ", so start its consumers (if it no longer needs them, release them with "
                    + ShellQuoting.inSentence("argosy group forget " + ShellQuoting.quoteLastArgument(reader) + " "
                            + ShellQuoting.quote(holder))
                    + ")";
        }
        String owner = OriginProtection.groupOf(holder);
        if (ResourceNames.isRetryTopic(holder)) {
            return "start more consumers of " + owner;
        }
        return topic.isCompacted()
                ? "a compacted topic accepts no redrive, so send the values again and wait until the dead letters expire"
                : "redrive them with "
                        + ShellQuoting.inSentence("argosy dlq redrive " + ShellQuoting.quoteLastArgument(owner));
    }
}
