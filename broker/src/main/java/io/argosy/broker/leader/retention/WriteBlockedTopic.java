package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ShellQuoting;
import java.util.Optional;

/**
 * A topic that currently rejects new messages, because it is configured to keep its unread messages.
 *
 * @param group the slowest consumer group; empty if the topic has none
 * @param limitBytes the reserve or share that the unread messages fill; 0 if instead they block a trim of the log
 */
public record WriteBlockedTopic(TopicView topic, Optional<String> group, long limitBytes) {

    /** Returns the error text for producers and the broker log. It names nothing of another namespace. */
    String reason() {
        String rejects = "topic " + topic.name() + " rejects new messages: ";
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
        boolean reserved = topic.reserveBytes() > 0;
        return limitBytes > 0
                ? rejects + "messages that " + unread + " fill its " + (reserved ? "reserve" : "share") + " of "
                        + ByteSizes.format(limitBytes)
                        + "; " + consumers + ", or " + (reserved ? "raise the" : "set a")
                        + " reserve with 'argosy topic alter --reserve SIZE "
                        + ShellQuoting.quoteLastArgument(topic.name()) + "'"
                : rejects + "the log needs free space, but the topic retains old messages that " + unread + "; "
                        + consumers;
    }
}
