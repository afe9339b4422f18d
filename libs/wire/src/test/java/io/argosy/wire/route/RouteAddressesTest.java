package io.argosy.wire.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.AddressScheme;
import io.argosy.proto.v2.Broker;
import io.argosy.proto.v2.Endpoints;
import io.argosy.wire.protocol.KnownClient;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The targets that each RocketMQ gRPC client derives from a route, according to its source code. */
final class RouteAddressesTest {

    private static final List<String> IPV4_ADDRESSES = List.of("10.0.0.1", "10.0.0.2", "10.0.0.3");
    private static final List<String> IPV6_ADDRESSES = List.of("fd00::1", "fd00::2", "fd00::3");
    private static final List<String> HOST_NAMES = List.of("a.test", "b.test", "c.test");

    /** Replica 2 leads; those with the numbers are dead. */
    private static List<Broker> brokers(List<String> hosts, KnownClient caller, Integer... dead) {
        List<Replica> replicas = IntStream.range(0, hosts.size())
                .mapToObj(i -> new Replica(
                        i + 1, hosts.get(i), 80, "admin", !List.of(dead).contains(i + 1)))
                .toList();
        return RouteEncoder.encodeBrokers(
                new BrokerGroup("g1", Optional.empty(), 7, Optional.of(2), replicas, Optional.empty()), caller);
    }

    /** One target a broker, as a client makes it by writing scheme, hosts and ports one after the other. */
    private static List<String> grpcTargets(List<Broker> brokers) {
        return brokers.stream()
                .map(Broker::getEndpoints)
                .map(endpoints -> addressSchemePrefix(endpoints.getScheme()) + formatAddresses(endpoints))
                .toList();
    }

    private static String addressSchemePrefix(AddressScheme scheme) {
        return scheme == AddressScheme.IPv4 ? "ipv4:" : scheme == AddressScheme.IPv6 ? "ipv6:" : "dns:";
    }

    private static String formatAddresses(Endpoints endpoints) {
        return endpoints.getAddressesList().stream()
                .map(address -> address.getHost() + ":" + address.getPort())
                .collect(Collectors.joining(","));
    }

    private static List<List<String>> hosts(List<Broker> brokers) {
        return brokers.stream()
                .map(broker -> broker.getEndpoints().getAddressesList().stream()
                        .map(Address::getHost)
                        .toList())
                .toList();
    }

    /** The addresses of a list that it knows already are looked up no more. */
    @Test
    void javaClientGetsADifferentAddressListAfterAReplicaRestart() {
        List<List<String>> lists = new ArrayList<>();
        for (long process : List.of(0L, 0x123456789abcdef1L, 0xfedcba9876543211L)) {
            List<Replica> replicas = List.of(
                    new Replica(1, "a.test", 80, "admin", true, 0x5555444433332221L),
                    new Replica(2, "b.test", 80, "admin", true, process));
            BrokerGroup group = new BrokerGroup("g1", Optional.empty(), 7, Optional.of(2), replicas, Optional.empty());
            lists.addAll(hosts(RouteEncoder.encodeBrokers(group, KnownClient.JAVA)));
            assertThat(hosts(RouteEncoder.encodeBrokers(group, KnownClient.GO)))
                    .containsExactly(List.of("a.test", "b.test"));
        }
        assertThat(lists)
                .doesNotHaveDuplicates()
                .allSatisfy(list -> assertThat(list).startsWith("a.test", "b.test"));
    }

    /**
     * Over TLS, the gRPC of both asks all certificates for one name: that of the whole list, or of the first address.
     */
    @Test
    void pythonAndNodeJsTlsClientsSeeEachReplicaAsASeparateBroker() {
        for (KnownClient caller : List.of(KnownClient.PYTHON.forRoutes(true), KnownClient.NODE_JS.forRoutes(true))) {
            assertThat(grpcTargets(brokers(IPV4_ADDRESSES, caller, 1)))
                    .containsExactly("ipv4:10.0.0.2:80", "ipv4:10.0.0.3:80");
            assertThat(grpcTargets(brokers(IPV6_ADDRESSES, caller, 3)))
                    .containsExactly("ipv6:[fd00::2]:80", "ipv6:[fd00::1]:80");
            assertThat(grpcTargets(brokers(HOST_NAMES, caller)))
                    .containsExactly("dns:b.test:80", "dns:a.test:80", "dns:c.test:80");
        }
    }

    @Test
    void pythonAndCppGetAllIpAddressesButOnlyOneHostName() {
        for (KnownClient caller : List.of(KnownClient.PYTHON, KnownClient.CPP)) {
            assertThat(grpcTargets(brokers(IPV6_ADDRESSES, caller)).get(0))
                    .startsWith("ipv6:[fd00::")
                    .endsWith("]:80");
            assertThat(grpcTargets(brokers(HOST_NAMES, caller)))
                    .containsExactly("dns:b.test:80", "dns:a.test:80", "dns:c.test:80");
        }
        assertThat(grpcTargets(brokers(IPV4_ADDRESSES, KnownClient.PYTHON)))
                .containsExactly("ipv4:10.0.0.1:80,10.0.0.2:80,10.0.0.3:80");
        assertThat(grpcTargets(brokers(IPV4_ADDRESSES, KnownClient.CPP)))
                .as("tries the first address first")
                .containsExactly("ipv4:10.0.0.2:80,10.0.0.1:80,10.0.0.3:80");
    }

    /** The client ignores the scheme field of a route. */
    @Test
    void nodeJsClientGetsTheSchemeEmbeddedInItsHostList() {
        assertThat(formatAddresses(
                        brokers(IPV4_ADDRESSES, KnownClient.NODE_JS).get(0).getEndpoints()))
                .isEqualTo("ipv4:10.0.0.1:80,10.0.0.2:80,10.0.0.3:80");
        assertThat(formatAddresses(
                        brokers(IPV6_ADDRESSES, KnownClient.NODE_JS).get(0).getEndpoints()))
                .isEqualTo("ipv6:[fd00::1]:80,[fd00::2]:80,[fd00::3]:80");
        assertThat(hosts(brokers(HOST_NAMES, KnownClient.NODE_JS)))
                .containsExactly(List.of("b.test"), List.of("a.test"), List.of("c.test"));
    }

    @Test
    void rustClientGetsAddressesThatFormValidUrls() {
        assertThat(hosts(brokers(IPV6_ADDRESSES, KnownClient.RUST)))
                .containsExactly(List.of("[fd00::1]", "[fd00::2]", "[fd00::3]"));
        assertThat(hosts(brokers(HOST_NAMES, KnownClient.RUST))).containsExactly(HOST_NAMES);
    }

    /** Both put brackets around an IPv6 address themselves, or need none. */
    @Test
    void argosyAndGoClientsGetAllAddressesUnchanged() {
        for (KnownClient caller : List.of(KnownClient.ARGOSY, KnownClient.GO)) {
            for (List<String> hosts : List.of(IPV4_ADDRESSES, IPV6_ADDRESSES, HOST_NAMES)) {
                List<Broker> brokers = brokers(hosts, caller);
                assertThat(hosts(brokers)).containsExactly(hosts);
                assertThat(brokers.get(0).getEndpoints().getScheme())
                        .as("refuses several addresses")
                        .isNotEqualTo(AddressScheme.DOMAIN_NAME);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5, 7})
    void javaClientHasABrokerWithoutEachReplicaAndAnAlternativeAddressForEachBroker(int replicas) {
        List<String> all = IntStream.rangeClosed(1, replicas)
                .mapToObj(id -> "10.0.0." + id)
                .toList();
        List<Broker> brokers = brokers(all, KnownClient.JAVA);

        assertThat(brokers).extracting(Broker::getName).containsExactly("g1/1", "g1/2", "g1/3");
        assertThat(hosts(brokers)).as("a minority may fail").allMatch(hosts -> hosts.size() > (replicas - 1) / 2);
        for (int id = 1; id <= replicas; id++) {
            String failed = all.get(id - 1);
            assertThat(hosts(brokers)).anyMatch(hosts -> !hosts.contains(failed));
            assertThat(hosts(brokers(all, KnownClient.JAVA, id)))
                    .hasSize(3)
                    .allMatch(hosts -> hosts.size() > 1 && !hosts.contains(failed));
        }
    }

    /** The client starts only if it reaches every broker (rocketmq-clients#818). */
    @Test
    void javaClientGetsOneBrokerWithAllAddressesIfOnlyOneReplicaIsKnownToBeLive() {
        assertThat(hosts(brokers(IPV4_ADDRESSES, KnownClient.JAVA, 1, 3))).containsExactly(IPV4_ADDRESSES);
    }

    /** The client uses only the first address, and retries on a broker with another name. */
    @Test
    void dotnetClientSeesEachLiveReplicaAsASeparateBroker() {
        List<Broker> brokers = brokers(IPV4_ADDRESSES, KnownClient.DOTNET, 1);

        assertThat(hosts(brokers)).containsExactly(List.of("10.0.0.2"), List.of("10.0.0.3"));
        assertThat(brokers).extracting(Broker::getName).doesNotHaveDuplicates();
        assertThat(brokers).extracting(Broker::getId).containsOnly(0);
    }

    @Test
    void deadReplicaIsOmittedFromRoutesForGoAndRustClients() {
        for (KnownClient caller : List.of(KnownClient.GO, KnownClient.RUST)) {
            assertThat(hosts(brokers(IPV4_ADDRESSES, caller, 3))).containsExactly(List.of("10.0.0.1", "10.0.0.2"));
        }
        for (KnownClient caller : List.of(KnownClient.ARGOSY, KnownClient.NODE_JS, KnownClient.PYTHON)) {
            assertThat(brokers(IPV4_ADDRESSES, caller, 3))
                    .as("the same as before")
                    .isEqualTo(brokers(IPV4_ADDRESSES, caller));
        }
    }

    /** A name server that was cut off from all replicas still gives the last route. */
    @ParameterizedTest
    @EnumSource(KnownClient.class)
    void addressesAreReturnedEvenIfAllReplicasSeemDead(KnownClient caller) {
        assertThat(hosts(brokers(IPV4_ADDRESSES, caller, 1, 2, 3)).stream().flatMap(List::stream))
                .hasSize(3);
    }

    @ParameterizedTest
    @EnumSource(KnownClient.class)
    void everyClientTypeSeesASingleReplicaGroupAsOneBroker(KnownClient caller) {
        assertThat(grpcTargets(brokers(List.of("a.test"), caller))).containsExactly("dns:a.test:80");
    }

    @ParameterizedTest
    @EnumSource(KnownClient.class)
    void localhostStaysANameOnlyForClientsThatVerifyIt(KnownClient caller) {
        var endpoints = brokers(List.of("localhost"), caller).getFirst().getEndpoints();

        boolean verifies = caller == KnownClient.PYTHON_OR_NODE_JS_WITH_TLS;
        assertThat(endpoints.getScheme()).isEqualTo(verifies ? AddressScheme.DOMAIN_NAME : AddressScheme.IPv4);
        assertThat(endpoints.getAddresses(0).getHost()).endsWith(verifies ? "localhost" : "127.0.0.1");
    }
}
