package io.argosy.chaos.frames;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** ListTransactions, DescribeTransactions and DescribeProducers. */
final class TransactionAdminScenarios {

    private TransactionAdminScenarios() {}

    static void listing(Scenario s) {
        var producer = new TransactionalProducer(s, s.topic(), true).init();
        s.observeEachVersion(ApiKeys.LIST_TRANSACTIONS, version -> s.call(list(producer), version));
        producer.given(producer.send("a"));
        for (String state : List.of("Ongoing", "Empty", "PrepareCommit", "Dead", "ongoing")) {
            s.ask("state " + state, list(producer).setStateFilters(List.of(state)));
        }
        s.ask("older than a day", list(producer).setDurationFilter(86_400_000));
        for (String pattern : List.of("", ".*listing.*", "listing", "(", "(?=t).*")) {
            s.ask("pattern '" + pattern + "'", list(producer).setTransactionalIdPattern(pattern));
        }
    }

    static void description(Scenario s) {
        var producer = new TransactionalProducer(s, s.topic(), true).init();
        s.observe("unknown", describe(s, "unknown"));
        s.observe("empty ID", describe(s, ""));
        s.observeEachVersion(ApiKeys.DESCRIBE_TRANSACTIONS, version -> describe(s, producer.id));
        producer.given(producer.send("a"));
        s.observe("open", describe(s, producer.id));
        commit(s, producer);
        s.observe("committed", describe(s, producer.id));
    }

    static void producers(Scenario s) {
        Topic topic = s.topic();
        var producer = new TransactionalProducer(s, topic, true).init();
        producer.given(producer.send("a"));
        s.observeEachVersion(ApiKeys.DESCRIBE_PRODUCERS, version -> producersOf(s, topic, 0));
        s.observe("unused and unknown partitions", producersOf(s, topic, 1, 99));
        s.observe("unknown topic", producersOf(s, s.unknownTopic(), 0));
        commit(s, producer);
        s.observe("committed", producersOf(s, topic, 0));
    }

    private static void commit(Scenario s, TransactionalProducer producer) {
        producer.given(producer.end(true));
        s.awaitResponse(list(producer), "CompleteCommit");
    }

    private static ListTransactionsRequestData list(TransactionalProducer producer) {
        return new ListTransactionsRequestData().setProducerIdFilters(List.of(producer.producerId));
    }

    /** Replaces a start time by 1. */
    private static Object describe(Scenario s, String id) {
        var response = (DescribeTransactionsResponseData)
                s.call(new DescribeTransactionsRequestData().setTransactionalIds(List.of(id)));
        response.transactionStates()
                .forEach(state -> state.setTransactionStartTimeMs(Math.min(1, state.transactionStartTimeMs())));
        return response;
    }

    /** Replaces a timestamp by 1. */
    private static Object producersOf(Scenario s, Topic topic, Integer... partitions) {
        var request = new DescribeProducersRequestData();
        request.topics()
                .add(new DescribeProducersRequestData.TopicRequest()
                        .setName(topic.name())
                        .setPartitionIndexes(List.of(partitions)));
        var response = (DescribeProducersResponseData) s.call(request);
        response.topics().iterator().next().partitions().stream()
                .flatMap(partition -> partition.activeProducers().stream())
                .forEach(producer -> producer.setLastTimestamp(Math.min(1, producer.lastTimestamp())));
        return response;
    }
}
