package io.argosy.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.TestClusters;
import io.argosy.embedded.DevCluster;
import io.argosy.server.remoting.RemotingSocket;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Deletes and restores a consumer group that has retries in two broker groups. */
final class RetryTopicDeletionTest extends ClusterPerClass {

    private static final int SEND_MESSAGE = 10;

    @Override
    protected DevCluster newCluster() {
        return TestClusters.start(
                directory.resolve("data"), ports -> ports.alone().withGroups(2));
    }

    @Test
    void retryTopicFollowsItsConsumerGroupInEveryBrokerGroup() throws IOException {
        sendRetry(1, "billing");
        sendRetry(2, "billing");
        runOk("group create billing --broker-group g1");
        runOk("topic alter %RETRY%billing --retention 5d");
        assertThat(retryTopics()).containsExactly("%RETRY%billing", "%RETRY%billing");

        runOk("group delete billing --yes");
        assertThat(retryTopics()).isEmpty();

        runOk("group undelete billing --as audit");
        assertThat(retryTopics()).containsExactly("%RETRY%audit", "%RETRY%audit");
        runOk("consume %RETRY%audit --until-end").assertOutContains("retry of g1", "retry of g2");

        runOk("group forget audit %RETRY%audit --yes").assertOutContains("deleted retry topic", "topic undelete");
        assertThat(retryTopics()).isEmpty();
    }

    @Test
    void seekSkipsRetriesInBrokerGroupsThatHaveNoOffsetsOfTheConsumerGroup() throws IOException {
        sendRetry(1, "stalled");
        sendRetry(2, "stalled");

        runOk("group seek --to-latest stalled %RETRY%stalled").assertOutContains("2 unread");

        runOk("group delete stalled --yes");
    }

    private void sendRetry(int brokerGroup, String group) throws IOException {
        int port = cluster.ports()
                .ofGroup(brokerGroup)
                .addresses()
                .values()
                .iterator()
                .next()
                .client()
                .port();
        try (var socket = new RemotingSocket(port, "app", "unchecked")) {
            var fields = Map.of("producerGroup", "p", "topic", "%RETRY%" + group, "queueId", "0");
            var reply = socket.call(SEND_MESSAGE, fields, "retry of g" + brokerGroup);
            assertThat(reply.code()).as(reply.remark()).isZero();
        }
    }

    private List<String> retryTopics() {
        return runOk("topic list").lines().stream()
                .filter(line -> line.startsWith("%RETRY%"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .toList();
    }
}
