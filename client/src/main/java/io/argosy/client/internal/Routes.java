package io.argosy.client.internal;

import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.QueryRouteRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Where topics live: asked once, then refreshed every 30 s, and when a topic has new queues. Thread-safe. */
@SuppressWarnings("FutureReturnValueIgnored") // whenComplete at the end of a chain takes both outcomes.
final class Routes {

    private static final Logger log = LoggerFactory.getLogger(Routes.class);

    private static final Duration REFRESH = Duration.ofSeconds(30);

    /** Name servers hear of new queues a moment after producers do. */
    private static final long AGAIN_NANOS = Duration.ofMillis(200).toNanos();

    private final ClusterLink link;
    private final ClientIdentity identity;
    private final BiConsumer<String, List<HostPort>> onReplicas;
    private final Map<String, CompletableFuture<Route>> routes = new ConcurrentHashMap<>();
    private final Map<String, Learned> learned = new ConcurrentHashMap<>();
    private final Map<Told, Count> told = new ConcurrentHashMap<>();
    private final List<Consumer<Route>> listeners = new CopyOnWriteArrayList<>();

    /** A topic's route with the answer that it was read from. */
    private record Learned(RouteAnswer answer, Route route) {

        int queues(String group) {
            return (int) route.queues().stream()
                    .filter(queue -> queue.group().equals(group))
                    .count();
        }
    }

    /** What a broker group told of a topic. */
    private record Told(String topic, String group) {}

    private record Count(int queues, long askedNanos) {}

    /** @param onReplicas told which addresses a broker group has */
    Routes(ClusterLink link, ClientIdentity identity, BiConsumer<String, List<HostPort>> onReplicas) {
        this.link = link;
        this.identity = identity;
        this.onReplicas = onReplicas;
        link.every(REFRESH, this::refreshAll);
    }

    CompletableFuture<Route> route(String topic, Duration timeout) {
        long deadlineNanos = link.nanoTime() + timeout.toNanos();
        CompletableFuture<Route> asked = new CompletableFuture<>();
        CompletableFuture<Route> others = routes.putIfAbsent(topic, asked);
        if (others != null) {
            return others.isDone() ? others : others.exceptionallyCompose(why -> again(topic, deadlineNanos, why));
        }
        fetch(topic, timeout).whenComplete((route, failure) -> {
            if (failure == null) {
                asked.complete(route);
            } else {
                routes.remove(topic, asked);
                asked.completeExceptionally(failure);
            }
        });
        return asked;
    }

    /** Asks again while time is left: the question that failed may have been another caller's, with less time. */
    private CompletableFuture<Route> again(String topic, long deadlineNanos, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        long leftNanos = deadlineNanos - link.nanoTime();
        boolean passes = cause instanceof CallFailure known
                && known.kind() != CallFailure.Kind.REFUSED
                && known.kind() != CallFailure.Kind.CLOSED;
        return passes && leftNanos > 0
                ? route(topic, Duration.ofNanos(leftNanos))
                : CompletableFuture.failedFuture(cause);
    }

    void listen(Consumer<Route> listener) {
        listeners.add(listener);
    }

    void stopListening(Consumer<Route> listener) {
        listeners.remove(listener);
    }

    void refresh(String topic) {
        fetch(topic, link.settings().requestTimeout()).whenComplete((route, failure) -> {
            if (failure != null) {
                log.debug("route not refreshed topic={} reason={}", topic, failure.getMessage());
            }
        });
    }

    CompletableFuture<Route> lookUp(String topic, Duration timeout) {
        return fetch(topic, timeout).whenComplete((route, failure) -> {
            if (!routes.containsKey(topic)) {
                learned.remove(topic);
            }
        });
    }

    /**
     * A broker group has told how many queues it has of the topic: if that is news, the route is asked for. Costs
     * little.
     */
    void hasQueues(String topic, String group, int count) {
        Told key = new Told(topic, group);
        Count before = told.get(key);
        if (before != null && before.queues == count) {
            return;
        }
        Learned known = learned.get(topic);
        long now = link.nanoTime();
        if (known == null || known.queues(group) == count) {
            told.put(key, new Count(count, now));
        } else if (before == null || now - before.askedNanos >= AGAIN_NANOS) {
            // Until the route tells the same, it stays news.
            told.put(key, new Count(known.queues(group), now));
            refresh(topic);
        }
    }

    /** Those whose newest route has the broker group. */
    List<String> topicsIn(String group) {
        return learned.values().stream()
                .map(Learned::route)
                .filter(route -> route.groups().contains(group))
                .map(Route::topic)
                .toList();
    }

    private void refreshAll() {
        routes.forEach((topic, route) -> {
            if (route.isDone()) {
                refresh(topic);
            }
        });
    }

    private CompletableFuture<Route> fetch(String topic, Duration timeout) {
        QueryRouteRequest request = QueryRouteRequest.newBuilder()
                .setTopic(Queue.resource(link.settings().namespace(), topic))
                .setEndpoints(Sessions.accessPoint(link.settings()))
                .build();
        return link.ask(
                        Target.ANYONE,
                        RouteAnswer.METHOD,
                        request,
                        identity,
                        "looking up topic " + topic,
                        timeout,
                        RouteAnswer::status)
                .thenApply(answer -> learn(topic, answer));
    }

    private Route learn(String topic, RouteAnswer answer) {
        Learned known = learned.get(topic);
        Learned newest = known != null && known.answer.saysTheSameAs(answer)
                ? known
                : new Learned(answer, decode(topic, answer.queues()));
        learned.put(topic, newest);
        Route route = newest.route;
        if (routes.containsKey(topic)) {
            routes.put(topic, CompletableFuture.completedFuture(route));
        }
        listeners.forEach(listener -> listener.accept(route));
        return route;
    }

    private Route decode(String topic, List<MessageQueue> answer) {
        List<Queue> queues = new ArrayList<>();
        Map<String, List<HostPort>> replicas = new LinkedHashMap<>();
        for (MessageQueue queue : answer) {
            if (queue.getBroker().getId() != 0) {
                continue; // Only id 0 takes sends; others would be read-only copies in the original design.
            }
            String name = queue.getBroker().getName();
            Permission permission = queue.getPermission();
            queues.add(new Queue(
                    topic,
                    name,
                    queue.getId(),
                    permission == Permission.READ || permission == Permission.READ_WRITE,
                    permission == Permission.WRITE || permission == Permission.READ_WRITE));
            if (!replicas.containsKey(name)) {
                List<HostPort> addresses = new ArrayList<>();
                for (Address address : queue.getBroker().getEndpoints().getAddressesList()) {
                    addresses.add(new HostPort(address.getHost(), address.getPort()));
                }
                replicas.put(name, addresses);
            }
        }
        replicas.forEach(onReplicas);
        return new Route(topic, queues, List.copyOf(replicas.keySet()));
    }
}
