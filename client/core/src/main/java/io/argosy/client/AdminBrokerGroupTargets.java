package io.argosy.client;

import com.google.protobuf.Message;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.AdminCalls;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v2.Code;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Selects the broker groups (Raft groups) on which an {@link ArgosyAdmin} operates, and sends blocking admin requests
 * to them.
 *
 * @param selectedGroups the names of the selected broker groups; empty selects all
 */
record AdminBrokerGroupTargets(AdminCalls calls, Set<String> selectedGroups) {

    /**
     * The broker groups and their availability, as reported by the cluster at one point in time.
     *
     * @param groups the selected broker groups
     * @param allGroups the selected and the other broker groups
     */
    record Cluster(List<Group> groups, List<Group> allGroups) {

        List<String> groupNames() {
            return BrokerGroupChooser.names(groups);
        }

        List<String> availableGroups() {
            return BrokerGroupChooser.names(BrokerGroupChooser.availableGroups(groups));
        }

        /**
         * Throws if any of the selected broker groups is down.
         *
         * @param consequence text for the error message, explaining why the operation needs every broker group
         */
        void requireAllAvailable(String consequence) {
            List<String> down = new ArrayList<>(groupNames());
            down.removeAll(availableGroups());
            if (!down.isEmpty()) {
                throw new ArgosyException.NotReachable("broker group " + String.join(", ", down) + " is down, and "
                        + consequence + "; try again when it is back, or name the others with inBrokerGroups");
            }
        }
    }

    Cluster describeCluster() {
        CallbackDeadlockGuard.checkMayBlock();
        var description = ClusterDescription.of(ArgosyClient.await(calls.brokerGroups()));
        List<Group> all = BrokerGroupChooser.members(description);
        List<String> allNames = BrokerGroupChooser.names(all);
        for (String name : selectedGroups) {
            if (!allNames.contains(name)) {
                throw notFound("there is no broker group " + name + "; there are: " + String.join(", ", allNames));
            }
        }
        return new Cluster(
                all.stream()
                        .filter(group -> selectedGroups.isEmpty() || selectedGroups.contains(group.name()))
                        .toList(),
                all);
    }

    /**
     * Returns the names of all selected broker groups. Throws immediately if any of them is down, because a request to
     * that group would only time out.
     */
    List<String> brokerGroups() {
        Cluster cluster = describeCluster();
        cluster.requireAllAvailable("this operation needs a response from every broker group");
        return cluster.groupNames();
    }

    <Q, R extends Message> R request(String brokerGroup, MethodDescriptor<Q, R> method, Q request, String what) {
        return ArgosyClient.await(calls.request(brokerGroup, method, request, what));
    }

    /**
     * Returns a blocking admin client for one broker group.
     *
     * @param what a description of the operation for error messages, such as "listing topics"
     */
    BrokerGroupAdmin adminForBrokerGroup(String brokerGroup, String what) {
        return new BrokerGroupAdmin() {
            @Override
            public <Q, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
                return request(brokerGroup, method, request, what);
            }
        };
    }

    /**
     * Sends a request to each of the given broker groups in parallel. Returns the successful responses by broker group
     * name, in the order of {@code brokerGroups}. A response of "not found" or "already exists" is left out of the
     * result.
     */
    <Q, R extends Message> Map<String, R> sendToEachBrokerGroup(
            Collection<String> brokerGroups, MethodDescriptor<Q, R> method, Function<String, Q> request, String what) {
        Map<String, CompletableFuture<R>> asked = new LinkedHashMap<>();
        brokerGroups.forEach(name -> asked.put(name, calls.request(name, method, request.apply(name), what)));
        Map<String, R> done = new LinkedHashMap<>();
        asked.forEach((name, future) -> {
            R response = ArgosyClient.await(future);
            if (isSuccess(response)) {
                done.put(name, response);
            }
        });
        return done;
    }

    void requireSupported(FeatureLevelCheck check, Collection<String> brokerGroups) {
        for (String name : brokerGroups) {
            check.problemIn(name, adminForBrokerGroup(name, "reading the feature level"))
                    .ifPresent(problem -> {
                        throw new ArgosyException.Refused(problem, Code.UNSUPPORTED_VALUE);
                    });
        }
    }

    static boolean isSuccess(Message response) {
        return AdminCalls.statusOf(response).getCode() == AdminCode.ADMIN_CODE_OK;
    }

    static ArgosyException notFound(String text) {
        return new ArgosyException.Refused(text, Code.NOT_FOUND_VALUE);
    }

    static ArgosyException topicNotFound(String name) {
        return new ArgosyException.Refused("there is no topic " + name, Code.TOPIC_NOT_FOUND_VALUE);
    }

    static ArgosyException groupNotFound(String name) {
        return new ArgosyException.Refused("there is no consumer group " + name, Code.CONSUMER_GROUP_NOT_FOUND_VALUE);
    }
}
