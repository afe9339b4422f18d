package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.wire.protocol.ConfigureGroupRequests;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** One consumer group in the broker groups that are available, as their leaders describe it. */
record GroupCopies(
        AdminExchange exchange,
        String name,
        List<BrokerGroup> available,
        Map<String, DescribeGroupResponse> byBrokerGroup) {

    static CompletableFuture<GroupCopies> describe(
            AdminExchange exchange, ClusterMetadataApi.Cluster cluster, String name) {
        Set<String> down = new HashSet<>();
        cluster.others().stream()
                .filter(other -> other.leader().isEmpty())
                .forEach(other -> down.add(other.brokerGroup()));
        List<BrokerGroup> available = cluster.routes().stream()
                .filter(group -> !down.contains(group.name()))
                .toList();
        Map<String, DescribeGroupResponse> found = new ConcurrentHashMap<>();
        var request = DescribeGroupRequest.newBuilder().setName(name).build();
        List<CompletableFuture<?>> queries = new ArrayList<>();
        for (BrokerGroup host : available) {
            queries.add(exchange.findOnLeader(host, AdminGrpc.getDescribeGroupMethod(), request)
                    .thenAccept(response -> {
                        if (response.getStatus().getCode() == AdminCode.ADMIN_CODE_OK) {
                            found.put(host.name(), response);
                        }
                    }));
        }
        return CompletableFuture.allOf(queries.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> new GroupCopies(exchange, name, available, found));
    }

    boolean isAvailable(String brokerGroup) {
        return available.stream().anyMatch(each -> each.name().equals(brokerGroup));
    }

    /** Returns the settings that all broker groups will adopt; empty if the consumer group does not exist. */
    Optional<GroupSettingsInfo> newestSettings() {
        return byBrokerGroup.values().stream()
                .map(DescribeGroupResponse::getSettings)
                .max(Comparator.comparingLong(settings -> settings.getOwn().getChangedMillis()));
    }

    /** Changes the settings in these broker groups, and creates the consumer group where it is missing. The others copy them later. */
    CompletableFuture<?> configure(List<BrokerGroup> hosts, ConfigureGroupRequest.Builder change) {
        Map<String, ConfigureGroupRequest> own = new HashMap<>();
        byBrokerGroup.forEach((host, group) -> own.put(host, group.getSettings().getOwn()));
        long nowMillis = exchange.services.clock().millis();
        CompletableFuture<?> done = completedFuture(null);
        for (BrokerGroup host : hosts) {
            ConfigureGroupRequest request = ConfigureGroupRequests.forBrokerGroup(
                    change.setName(name).build(), Optional.ofNullable(own.get(host.name())), own.values(), nowMillis);
            done = done.thenCompose(previous -> send(host, request));
        }
        return done;
    }

    /** A consumer can create the consumer group between the description and this request. */
    private CompletableFuture<ConfigureGroupResponse> send(BrokerGroup host, ConfigureGroupRequest request) {
        return exchange.send(
                        host,
                        AdminGrpc.getConfigureGroupMethod(),
                        request,
                        code -> code == AdminCode.ADMIN_CODE_ALREADY_EXISTS
                                ? KafkaError.NONE
                                : KafkaError.POLICY_VIOLATION)
                .thenCompose(response -> response.getStatus().getCode() == AdminCode.ADMIN_CODE_OK
                        ? completedFuture(response)
                        : send(host, request.toBuilder().setCreate(false).build()));
    }
}
