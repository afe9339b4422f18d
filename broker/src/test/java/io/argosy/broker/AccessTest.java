package io.argosy.broker;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.ClientRequests.TOPIC_AND_GROUP_REQUESTS;
import static io.argosy.broker.ClientRequests.TOPIC_REQUESTS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.protocol.rocketmq.LeaderMethodTable;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.wire.access.AccessPermission.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every client RPC checks its permissions. A new RPC must be listed here. */
class AccessTest {

    @TempDir
    Path directory;

    private final ComponentLifecycle lifecycle = new ComponentLifecycle();

    @AfterEach
    void stop() {
        lifecycle.close();
    }

    @Test
    void everyCallRequiresTopicPermission() throws IOException {
        LeaderWiring leader = leaderWithTopic(authorizerDenying(Resource.TOPIC));

        ClientRequests.REMOTING_TOPIC_REQUESTS.forEach(
                (method, request) -> expectRejection(leader, method, request, "topic:orders"));
        Set<String> byTopicId = Set.of("RecallMessage", "EndTransaction", "EndTransactions");
        TOPIC_REQUESTS.forEach((method, request) -> {
            if (byTopicId.contains(method)) {
                assertThat(rejectionMessage(leader, method, request))
                        .as(method)
                        .contains("permission to publish")
                        .doesNotContain("orders");
            } else {
                expectRejection(leader, method, request, "topic:orders");
            }
        });
        TOPIC_AND_GROUP_REQUESTS.forEach((method, request) -> expectRejection(leader, method, request, "topic:orders"));
    }

    @Test
    void everyCallRequiresConsumerGroupPermission() throws IOException {
        LeaderWiring leader = leaderWithTopic(authorizerDenying(Resource.GROUP));

        TOPIC_AND_GROUP_REQUESTS.forEach(
                (method, request) -> expectRejection(leader, method, request, "group:billing"));
        ClientRequests.GROUP_REQUESTS.forEach(
                (method, request) -> expectRejection(leader, method, request, "group:billing"));
    }

    @Test
    void fencedBrokerGroupRejectsEveryCall() throws IOException {
        LeaderWiring leader = leaderWithTopic(ALLOW_ALL);
        for (ConfigureBackup.Action action : List.of(ConfigureBackup.Action.ENABLE, ConfigureBackup.Action.HAND_OVER)) {
            leader.proposer().propose(new ConfigureBackup(1, action, Duration.ZERO), outcome -> {});
        }

        for (Map<String, MessageLite> calls : List.of(
                ClientRequests.REMOTING_TOPIC_REQUESTS,
                TOPIC_REQUESTS,
                TOPIC_AND_GROUP_REQUESTS,
                ClientRequests.GROUP_REQUESTS)) {
            calls.forEach((method, request) -> assertThat(rejectionMessage(leader, method, request))
                    .as(method)
                    .contains("is being handed over"));
        }
    }

    @Test
    void testCoversEveryLeaderRpc() throws IOException {
        Set<String> known = new HashSet<>(TOPIC_REQUESTS.keySet());
        known.addAll(TOPIC_AND_GROUP_REQUESTS.keySet());
        known.addAll(ClientRequests.REMOTING_TOPIC_REQUESTS.keySet());
        known.addAll(ClientRequests.GROUP_REQUESTS.keySet());

        assertThat(LeaderMethodTable.of(leaderWithTopic(ALLOW_ALL).api(), "g1", InstantSource.system())
                        .keySet())
                .isEqualTo(known);
    }

    private static ResourceAuthorizer authorizerDenying(Resource rejected) {
        return (caller, action, resource, name) -> resource != rejected;
    }

    private static void expectRejection(LeaderWiring leader, String method, MessageLite request, String what) {
        assertThat(rejectionMessage(leader, method, request)).as(method).contains("client c", what);
    }

    /** Returns the text of the FORBIDDEN error with which the call must end. */
    private static String rejectionMessage(LeaderWiring leader, String method, MessageLite request) {
        LeaderFixture.Response response = new LeaderFixture.Response();
        var methods = LeaderMethodTable.of(leader.api(), "g1", InstantSource.system());
        var context = anonymousContext("c", "JAVA", "5", "", "grpc-java", Long.MAX_VALUE);
        Objects.requireNonNull(methods.get(method)).handler().handle(context, request.toByteString(), response);
        Status status = response.response().orElseThrow().getStatus();
        assertThat(status.getCode()).as(method).isEqualTo(Code.FORBIDDEN);
        return status.getMessage();
    }

    /** With the topic. */
    private LeaderWiring leaderWithTopic(ResourceAuthorizer authorizer) throws IOException {
        SingleNodeLeader leader = lifecycle.add("leader", new SingleNodeLeader(authorizer, directory));
        leader.apply(new CreateTopic(1, ClientRequests.TOPIC.getName(), 4, CreateTopic.RETENTION_DEFAULT));
        return leader.leader();
    }
}
