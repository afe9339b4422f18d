package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.proto.v1.ProducerQuestion;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.session.ClientKey;
import io.argosy.server.session.ClientSessionAuthorizer;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import io.argosy.server.session.TransactionCheckStreams;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TransactionCheckDispatcherTest {

    private final ManualTimers timers = new ManualTimers();
    private final Map<String, String> topicByClient = new TreeMap<>();
    private final Map<String, Integer> capacityByClient = new HashMap<>();
    private final List<String> receivedChecks = new ArrayList<>();
    private final List<List<Long>> sentChecksPerRound = new ArrayList<>();

    private final TransactionCheckDispatcher checkDispatcher = new TransactionCheckDispatcher(
            new TransactionCheckStreams() {
                @Override
                public Set<String> topics() {
                    return Set.copyOf(topicByClient.values());
                }

                @Override
                public List<String> producersOf(String topic) {
                    return topicByClient.entrySet().stream()
                            .filter(client -> client.getValue().equals(topic))
                            .map(Map.Entry::getKey)
                            .toList();
                }

                @Override
                public OfferResult trySendCommand(
                        String client,
                        String user,
                        TelemetryCommand command,
                        ClientSessionAuthorizer.AccessClaim needs) {
                    int left = capacityByClient.getOrDefault(client, -1);
                    if (left > 0) {
                        capacityByClient.put(client, left - 1);
                        receivedChecks.add(client);
                    }
                    return left > 0 ? OfferResult.SENT : left == 0 ? OfferResult.BUSY : OfferResult.GONE;
                }
            },
            timers);

    private void addProducer(String client, String topic, int takes) {
        topicByClient.put(client, topic);
        capacityByClient.put(client, takes);
    }

    private static ProducerQuestion statusCheck(long number, String topic) {
        return ProducerQuestion.newBuilder().setNumber(number).setTopic(topic).build();
    }

    @Test
    void slowProducerGetsAllChecksWithoutBlockingOthers() {
        addProducer("slow", "bills", 1);
        addProducer("quick", "orders", 100);

        checkDispatcher.deliver(
                List.of(
                        statusCheck(1, "bills"),
                        statusCheck(2, "bills"),
                        statusCheck(3, "orders"),
                        statusCheck(4, "nowhere")),
                sentChecksPerRound::add);
        assertThat(receivedChecks).containsExactly("slow", "quick");
        assertThat(sentChecksPerRound).isEmpty();

        capacityByClient.put("slow", 1);
        timers.advance(Duration.ofMillis(10));
        assertThat(sentChecksPerRound).containsExactly(List.of(1L, 3L, 2L));
        assertThat(checkDispatcher.topicsWithProducers()).containsExactlyInAnyOrder("bills", "orders");
    }

    @Test
    void checkThatNoProducerAcceptsDoesNotCountAsSent() {
        addProducer("stuck", "bills", 0);

        checkDispatcher.deliver(List.of(statusCheck(1, "bills")), sentChecksPerRound::add);
        timers.advance(Duration.ofSeconds(2));

        assertThat(sentChecksPerRound).containsExactly(List.of());
    }

    /** Others may only write to the topic. */
    @Test
    void checksGoOnlyToProducersOfTheSendingUser() {
        String ofShop = ClientKey.of("shop", "c1");
        addProducer("c1", "bills", 100);
        addProducer(ClientKey.of("neighbour", "c1"), "bills", 100);
        addProducer(ofShop, "bills", 100);

        checkDispatcher.deliver(
                List.of(
                        statusCheck(1, "bills").toBuilder().setUser("shop").build(),
                        statusCheck(2, "bills").toBuilder().setUser("shop").build(),
                        statusCheck(3, "bills").toBuilder().setUser("gone").build()),
                sentChecksPerRound::add);

        assertThat(receivedChecks).containsExactly(ofShop, ofShop);
        assertThat(sentChecksPerRound).containsExactly(List.of(1L, 2L));
    }

    @Test
    void checksAreSentToProducersRoundRobin() {
        addProducer("one", "bills", 100);
        addProducer("two", "bills", 100);

        checkDispatcher.deliver(
                List.of(statusCheck(1, "bills"), statusCheck(2, "bills"), statusCheck(3, "bills")),
                sentChecksPerRound::add);

        assertThat(receivedChecks).containsExactly("one", "two", "one");
    }
}
