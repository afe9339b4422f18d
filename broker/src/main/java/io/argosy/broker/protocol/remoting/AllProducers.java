package io.argosy.broker.protocol.remoting;

import io.argosy.broker.log.RemotingParts;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.remoting.Properties;
import io.argosy.server.session.ProducerStreams;
import io.argosy.server.session.SessionGate;
import io.argosy.server.session.TelemetryStreams.Offered;
import io.argosy.wire.name.Namespaces;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The gRPC and remoting producers on this replica that can receive transaction status checks. A check for a remoting
 * producer's message goes only to its producer group. Any other check can go to any gRPC producer of the topic.
 */
record AllProducers(ProducerStreams official, ConnectedClients classic, Supplier<Namespaces> namespaces)
        implements ProducerStreams {

    /**
     * The prefix of the producer ID that stands for a whole remoting producer group. No gRPC client ID has this prefix.
     */
    private static final String GROUP = "classic producers of ";

    /**
     * Returns the full name of the producer group of a half message; empty if no remoting client sent it.
     *
     * @param topic the full name of the topic
     */
    static String groupOf(Namespaces namespaces, String topic, Message half) {
        String group = RemotingParts.property(half, Properties.PRODUCER_GROUP).orElse("");
        return group.isEmpty() ? "" : Namespaces.join(namespaces.of(topic), group);
    }

    @Override
    public Set<String> topics() {
        Set<String> topics = new HashSet<>(official.topics());
        topics.addAll(classic.topicsOfProducers());
        return topics;
    }

    /** Leaves out topics with remoting producers, whose user is checked when a producer of the group is selected. */
    @Override
    public Map<String, Set<String>> usersByTopic() {
        Map<String, Set<String>> users = new HashMap<>(official.usersByTopic());
        users.keySet().removeAll(classic.topicsOfProducers());
        return users;
    }

    @Override
    public boolean isOf(String producer, String user) {
        return producer.startsWith(GROUP) || official.isOf(producer, user);
    }

    @Override
    public List<String> producersOf(String topic) {
        List<String> producers = new ArrayList<>(official.producersOf(topic));
        classic.producersOf(topic).forEach(group -> producers.add(GROUP + group));
        return producers;
    }

    @Override
    public Offered offer(String producer, String user, TelemetryCommand command, SessionGate.Claim needs) {
        String topic = needs.writes().get(0);
        String group = groupOf(
                namespaces.get(),
                topic,
                command.getRecoverOrphanedTransactionCommand().getMessage());
        if (!producer.startsWith(GROUP)) {
            return group.isEmpty() ? official.offer(producer, user, command, needs) : Offered.GONE;
        }
        return producer.equals(GROUP + group)
                ? classic.ask(group, topic, user, command.getRecoverOrphanedTransactionCommand())
                : Offered.GONE;
    }
}
