package io.argosy.broker.protocol.remoting;

import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.session.ClientSessionAuthorizer.AccessClaim;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import io.argosy.server.session.TransactionCheckStreams;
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
record TransactionCheckTargets(
        TransactionCheckStreams grpcStreams, RemotingClientRegistry remoting, Supplier<Namespaces> namespaces)
        implements TransactionCheckStreams {

    /** Starts a producer ID that stands for a whole remoting producer group. No gRPC client ID has this prefix. */
    private static final String PRODUCER_GROUP_ID_PREFIX = "remoting producers of ";

    /**
     * Returns the full name of the producer group that sent a transactional message; empty if the sender was not a
     * remoting client.
     *
     * @param topic the full name of the topic
     */
    static String groupOf(Namespaces namespaces, String topic, Message half) {
        String group = RemotingMessageProperties.property(half, RemotingProperties.PRODUCER_GROUP)
                .orElse("");
        return group.isEmpty() ? "" : Namespaces.join(namespaces.isolatedNamespaceOf(topic), group);
    }

    @Override
    public Set<String> topics() {
        Set<String> topics = new HashSet<>(grpcStreams.topics());
        topics.addAll(remoting.topicsOfProducers());
        return topics;
    }

    /**
     * Returns, by topic, the users whose gRPC producers are connected. Topics that also have remoting (TCP protocol)
     * producers are left out. For those, the user is checked later, when a producer is selected to receive a
     * transaction status check.
     */
    @Override
    public Map<String, Set<String>> usersByTopic() {
        Map<String, Set<String>> users = new HashMap<>(grpcStreams.usersByTopic());
        users.keySet().removeAll(remoting.topicsOfProducers());
        return users;
    }

    @Override
    public boolean mayReceiveCheck(String producer, String user) {
        return producer.startsWith(PRODUCER_GROUP_ID_PREFIX) || grpcStreams.mayReceiveCheck(producer, user);
    }

    @Override
    public List<String> producersOf(String topic) {
        List<String> producers = new ArrayList<>(grpcStreams.producersOf(topic));
        remoting.producersOf(topic).forEach(group -> producers.add(PRODUCER_GROUP_ID_PREFIX + group));
        return producers;
    }

    @Override
    public OfferResult trySendCommand(String producer, String user, TelemetryCommand command, AccessClaim needs) {
        String topic = needs.writeTopics().get(0);
        String group = groupOf(
                namespaces.get(),
                topic,
                command.getRecoverOrphanedTransactionCommand().getMessage());
        if (!producer.startsWith(PRODUCER_GROUP_ID_PREFIX)) {
            return group.isEmpty() ? grpcStreams.trySendCommand(producer, user, command, needs) : OfferResult.GONE;
        }
        return producer.equals(PRODUCER_GROUP_ID_PREFIX + group)
                ? remoting.sendTransactionCheck(group, topic, user, command.getRecoverOrphanedTransactionCommand())
                : OfferResult.GONE;
    }
}
