package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RemotingProperties.REPLY_TO;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRouteHandler;
import io.argosy.server.remoting.ReplyTopicRouting;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How a reply finds the broker group and the client of its request. */
class ReplyRoutingTest {

    private static final byte[] OLD_KEY = "old".getBytes(UTF_8);
    private static final byte[] NEW_KEY = "new".getBytes(UTF_8);
    private static final Map<String, String> REQUEST_PROPERTIES = Map.of(REPLY_TO, "host@7", "CORRELATION_ID", "c1");

    private static Map<String, String> sign(String user, Map<String, String> sent, byte[]... keys) {
        Map<String, String> properties = new HashMap<>(sent);
        new ReplyAddressSigner(() -> List.of(keys), () -> true).sign(user, properties);
        return properties;
    }

    private static RemotingClientIdentity verify(Map<String, String> reply, byte[]... keys) {
        return new ReplyAddressSigner(() -> List.of(keys), () -> true).verify(reply);
    }

    @Test
    void replyAddressIsValidOnEveryBrokerDuringKeyRotationAndAfterForwarding() {
        RemotingClientIdentity bank = new RemotingClientIdentity("bank", "host@7");

        assertThat(verify(sign("bank", REQUEST_PROPERTIES, OLD_KEY, NEW_KEY), OLD_KEY))
                .isEqualTo(bank);
        assertThat(verify(sign("bank", REQUEST_PROPERTIES, NEW_KEY), OLD_KEY, NEW_KEY))
                .isEqualTo(bank);
        assertThat(verify(sign("relay", sign("bank", REQUEST_PROPERTIES, OLD_KEY), OLD_KEY), OLD_KEY))
                .isEqualTo(bank);
        assertThat(verify(sign("", REQUEST_PROPERTIES, OLD_KEY), OLD_KEY))
                .isEqualTo(new RemotingClientIdentity("", "host@7"));
    }

    @Test
    void replyAddressCannotBeForgedOrReusedForAnotherRequest() {
        String address =
                Objects.requireNonNull(sign("bank", REQUEST_PROPERTIES, OLD_KEY).get(REPLY_TO));
        String own = Objects.requireNonNull(
                sign("thief", REQUEST_PROPERTIES, OLD_KEY).get(REPLY_TO));

        assertThat(List.of(
                        Map.of(REPLY_TO, "argosy-user=bank;host@7", "CORRELATION_ID", "c1"),
                        Map.of(REPLY_TO, own.replace("thief", "bank"), "CORRELATION_ID", "c1"),
                        Map.of(REPLY_TO, address.replace("host@7", "host@8"), "CORRELATION_ID", "c1"),
                        Map.of(REPLY_TO, address, "CORRELATION_ID", "c2")))
                .allSatisfy(reply -> assertThatThrownBy(() -> verify(reply, OLD_KEY))
                        .hasMessageContaining("reply address is not valid"));
    }

    private static RouteSource routeSourceOf(String own, String... others) {
        return new RouteSource() {
            @Override
            public List<BrokerGroup> allBrokerGroups() {
                return Stream.concat(localBrokerGroups().stream(), remoteBrokerGroups().stream())
                        .toList();
            }

            @Override
            public List<BrokerGroup> localBrokerGroups() {
                return List.of(group(own));
            }

            @Override
            public List<BrokerGroup> remoteBrokerGroups() {
                return Stream.of(others).map(ReplyRoutingTest::group).toList();
            }

            @Override
            public List<TopicQueues> queuesPerBrokerGroup(String topic) {
                return List.of();
            }
        };
    }

    private static BrokerGroup group(String name) {
        return new BrokerGroup(name, Optional.empty(), 1, Optional.of(1), List.of(), Optional.empty());
    }

    /** Returns the properties that a consumer sees. */
    private static Map<String, String> deliveredProperties(Map<String, String> sent, RouteSource receiver) {
        Message stored = RequestReplyForwarder.withBrokerGroup(Message.getDefaultInstance(), sent, receiver);
        Map<String, String> properties = new HashMap<>(sent);
        properties.putAll(RemotingMessageCodec.properties(
                stored, RemotingMessageProperties.of(stored), RemotingRouteHandler.CLUSTER_NAME));
        return properties;
    }

    @Test
    void replyIsRoutedToTheBrokerGroupThatFirstReceivedTheRequest() {
        Map<String, String> request = deliveredProperties(REQUEST_PROPERTIES, routeSourceOf("g2", "g1"));
        Map<String, String> forwarded = deliveredProperties(request, routeSourceOf("g1", "g2"));

        assertThat(Stream.of(request, forwarded)
                        .map(properties -> properties.get(RemotingProperties.CLUSTER) + "_REPLY_TOPIC"))
                .allSatisfy(topic -> {
                    assertThat(ReplyTopicRouting.groupsOf(topic, routeSourceOf("g1", "g2")))
                            .containsExactly(group("g2"));
                    assertThat(ReplyTopicRouting.groupsOf("shop%" + topic, routeSourceOf("g1", "g2")))
                            .containsExactly(group("g2"));
                });
    }

    @Test
    void replyRoutingLeavesOrdinaryMessagesAndTopicsUnchanged() {
        assertThat(deliveredProperties(REQUEST_PROPERTIES, routeSourceOf("g1")))
                .containsEntry(RemotingProperties.CLUSTER, "argosy");
        assertThat(deliveredProperties(Map.of(), routeSourceOf("g1", "g2")))
                .containsEntry(RemotingProperties.CLUSTER, "argosy");
        assertThat(ReplyTopicRouting.groupsOf(RemotingRouteHandler.REPLY_TOPIC, routeSourceOf("g1")))
                .containsExactly(group("g1"));
        assertThat(ReplyTopicRouting.groupsOf("argosy-own_REPLY_TOPIC", routeSourceOf("g1")))
                .isEmpty();
    }
}
