package io.argosy.client;

import com.google.protobuf.Message;
import io.argosy.client.internal.AdminCalls;
import io.argosy.client.internal.Callbacks;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.proto.v2.Code;
import io.argosy.wire.route.Placement;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The broker groups that an {@link ArgosyAdmin} manages, and blocking requests to them.
 *
 * @param named the names of the broker groups; empty for all
 */
record AdminScope(AdminCalls calls, Set<String> named) {

    /** A snapshot of the broker groups. */
    record Cluster(List<GroupView> groups) {

        List<String> all() {
            return names(any -> true);
        }

        /** Returns the broker groups that are not connected to a name server, unless that is true for all of them. */
        List<String> down() {
            return groups.stream().anyMatch(Cluster::isHeard) ? names(group -> !isHeard(group)) : List.of();
        }

        List<String> up() {
            List<String> down = down();
            return names(group -> !down.contains(group.getName()));
        }

        private static boolean isHeard(GroupView group) {
            return group.getReplicasList().stream().anyMatch(ReplicaView::getConnected);
        }

        private List<String> names(Predicate<GroupView> wanted) {
            return groups.stream()
                    .filter(wanted)
                    .map(GroupView::getName)
                    .sorted()
                    .toList();
        }

        /** Chooses the broker group for a new topic, in the same way as the CLI and automatic topic creation. */
        String placeOf(String topic) {
            List<String> up = up();
            List<GroupView> takers = groups.stream()
                    .filter(group -> up.contains(group.getName()))
                    .toList();
            return Collections.min(
                            Placement.order(topic, takers, GroupView::getName),
                            Comparator.comparing(GroupView::getLeaving)
                                    .thenComparing(group -> group.getLeaderId() == 0))
                    .getName();
        }

        /** @param consequence why the operation cannot continue without the broker groups that are down */
        void requireAll(String consequence) {
            if (!down().isEmpty()) {
                throw new ArgosyException.NotReachable("broker group " + String.join(", ", down()) + " is down, and "
                        + consequence + "; try again when it is back, or name the others with inBrokerGroups");
            }
        }
    }

    Cluster cluster() {
        Callbacks.refuseToBlock();
        Cluster whole = new Cluster(ArgosyClient.await(calls.brokerGroups()));
        for (String name : named) {
            if (!whole.all().contains(name)) {
                throw notFound("there is no broker group " + name + "; there are: " + String.join(", ", whole.all()));
            }
        }
        return new Cluster(whole.groups.stream()
                .filter(group -> named.isEmpty() || named.contains(group.getName()))
                .toList());
    }

    /** Returns all broker groups. Fails immediately if one is down, because a request to it would only time out. */
    List<String> brokerGroups() {
        Cluster cluster = cluster();
        cluster.requireAll("this operation needs a response from every broker group");
        return cluster.all();
    }

    <Q, R extends Message> R ask(String brokerGroup, MethodDescriptor<Q, R> method, Q request, String what) {
        return ArgosyClient.await(calls.ask(brokerGroup, method, request, what));
    }

    /** @param what the operation for error messages, such as "listing topics" */
    BrokerGroupAdmin at(String brokerGroup, String what) {
        return new BrokerGroupAdmin() {
            @Override
            public <Q, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
                return ask(brokerGroup, method, request, what);
            }
        };
    }

    /**
     * Sends a request to the broker groups in parallel, and returns the successful responses in the same order. Omits
     * responses that say "not found" or "already exists".
     */
    <Q, R extends Message> Map<String, R> askEach(
            Collection<String> brokerGroups, MethodDescriptor<Q, R> method, Function<String, Q> request, String what) {
        Map<String, CompletableFuture<R>> asked = new LinkedHashMap<>();
        brokerGroups.forEach(name -> asked.put(name, calls.ask(name, method, request.apply(name), what)));
        Map<String, R> done = new LinkedHashMap<>();
        asked.forEach((name, future) -> {
            R answer = ArgosyClient.await(future);
            if (isDone(answer)) {
                done.put(name, answer);
            }
        });
        return done;
    }

    static boolean isDone(Message answer) {
        return AdminCalls.statusOf(answer).getCode() == AdminCode.ADMIN_CODE_OK;
    }

    static ArgosyException notFound(String text) {
        return new ArgosyException.Refused(text, Code.NOT_FOUND_VALUE);
    }

    static ArgosyException noTopic(String name) {
        return new ArgosyException.Refused("there is no topic " + name, Code.TOPIC_NOT_FOUND_VALUE);
    }

    static ArgosyException noGroup(String name) {
        return new ArgosyException.Refused("there is no consumer group " + name, Code.CONSUMER_GROUP_NOT_FOUND_VALUE);
    }
}
