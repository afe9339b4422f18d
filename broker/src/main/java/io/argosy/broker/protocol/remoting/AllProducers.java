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
 * Producers of both kinds that can be asked about transactions here. What a classic one sent, only its group knows; all
 * others are for any official producer of the topic.
 */
record AllProducers(ProducerStreams official, ConnectedClients classic, Supplier<Namespaces> namespaces)
        implements ProducerStreams {

    /** Before the name of a group, which stands for its producers; no id of an official client begins so. */
    private static final String GROUP = "classic producers of ";

    /**
     * The group whose producers may decide about a half message, as the cluster calls it; empty if no classic client
     * has sent it.
     *
     * @param topic by its full name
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

    /** The group of a classic producer knows what it sent; whose clients are in it is looked at when one is asked. */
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
