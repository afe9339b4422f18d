package io.argosy.broker.protocol.rocketmq;

import io.argosy.server.forwarding.Destination;
import io.argosy.server.forwarding.OnwardCalls;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.ClientMethod;
import io.argosy.wire.route.Placement;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Group;
import io.argosy.wire.route.RouteSource.Place;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Calls with a queue, a handle or a transaction of another broker group go there: a client of a topic in several groups
 * may bring them to any of these. So do the sends that still come to a group that is leaving.
 *
 * @param here takes all others
 */
record OtherGroupsCalls(RouteSource routes, OnwardCalls onward, PassedProducers passed, Consumer<IncomingCall> here)
        implements Consumer<IncomingCall> {

    @Override
    public void accept(IncomingCall call) {
        // Sends name no group, and are long.
        if (call.method() == ClientMethod.SEND_MESSAGE) {
            send(call);
            return;
        }
        // What was passed on once has come to where its address led.
        List<Group> others = call.headers().passedOn() ? List.of() : routes.otherGroups();
        Optional<Group> group =
                others.isEmpty() ? Optional.empty() : Destination.of(call).named(others);
        if (group.isPresent()) {
            onward.pass(call, group.get());
        } else {
            here.accept(call);
        }
    }

    private void send(IncomingCall call) {
        Optional<Group> group = routes.isLeaving() && mayGoElsewhere(call.headers())
                ? standIn(routes, Destination.of(call).topic(), call.headers().clientId())
                : Optional.empty();
        if (group.isPresent()) {
            if (call.headers().idProblem().isEmpty()) {
                passed.passed(call.headers().clientId());
            }
            onward.passPatiently(call, group.get(), () -> here.accept(call));
        } else {
            here.accept(call);
        }
    }

    /**
     * Our client and classic ones follow the next route, and end a transaction in the group to which they sent its
     * message. Those of Go and Rust send to read-only queues for ever.
     */
    private static boolean mayGoElsewhere(ClientHeaders headers) {
        return !headers.passedOn() && !headers.argosy() && !headers.classic();
    }

    /** Always the same one for a client, which then knows its repetitions. Empty if the message is stored here. */
    static Optional<Group> standIn(RouteSource routes, String topic, String clientId) {
        List<Place> places = routes.places(topic);
        if (places.stream().anyMatch(place -> place.group().leaving() && !place.isReplaceable())) {
            return Optional.empty();
        }
        List<Group> groups =
                places.stream().filter(Place::standsIn).map(Place::group).toList();
        return Placement.order(clientId, groups, Group::name).stream().findFirst();
    }
}
