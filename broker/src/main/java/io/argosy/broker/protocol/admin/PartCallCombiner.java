package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.cluster.BurstDelay;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.proto.v1.ChangePartRequest;
import io.argosy.proto.v1.ChangePartResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Makes one call at a time to each address. The requests for parts that arrive meanwhile share the next call, and thus an
 * fsync. Thread-safe.
 */
final class PartCallCombiner {
    static final int REQUESTS_PER_CALL_MAX = 128;

    /** Leaves room for the fields around the requests. */
    private static final int BYTES_PER_CALL_MAX = AdminListener.REQUEST_BYTES_MAX / 2;

    private record Waiter(ChangePartRequest request, CompletableFuture<ChangePartResponse> response) {}

    private final BiFunction<String, ChangePartRequest, CompletableFuture<ChangePartResponse>> network;
    private final BurstDelay burstDelay;

    /** The unanswered requests, oldest first. An address is present while a call to it is due or in flight. Guarded by this. */
    private final Map<String, Deque<Waiter>> waitersByAddress = new HashMap<>();

    PartCallCombiner(
            BiFunction<String, ChangePartRequest, CompletableFuture<ChangePartResponse>> network,
            MonotonicScheduler timers) {
        this.burstDelay = new BurstDelay(timers);
        this.network = network;
    }

    CompletableFuture<ChangePartResponse> send(String address, ChangePartRequest request) {
        var waiter = new Waiter(request, new CompletableFuture<>());
        boolean isIdle;
        synchronized (this) {
            isIdle = !waitersByAddress.containsKey(address);
            waitersByAddress
                    .computeIfAbsent(address, absent -> new ArrayDeque<>())
                    .add(waiter);
        }
        if (isIdle) {
            callAfterBurst(address);
        }
        return waiter.response;
    }

    private void callAfterBurst(String address) {
        burstDelay.start(() -> waitingCount(address), () -> call(address));
    }

    private synchronized int waitingCount(String address) {
        return Objects.requireNonNull(waitersByAddress.get(address)).size();
    }

    private void call(String address) {
        ChangePartRequest request = combineOldest(address);
        var _ = network.apply(address, request).whenComplete((response, failure) -> {
            if (failure == null) {
                accept(address, request, response);
            } else {
                // The waiting requests fail too, so that none waits for a second timeout.
                removeAll(address).forEach(waiter -> waiter.response.completeExceptionally(failure));
            }
        });
    }

    private synchronized ChangePartRequest combineOldest(String address) {
        List<ChangePartRequest> requests = new ArrayList<>();
        long bytes = 0;
        for (Waiter waiter : Objects.requireNonNull(waitersByAddress.get(address))) {
            bytes += waiter.request.getSerializedSize();
            if (requests.size() == REQUESTS_PER_CALL_MAX || (!requests.isEmpty() && bytes > BYTES_PER_CALL_MAX)) {
                break;
            }
            requests.add(waiter.request);
        }
        return requests.get(0).toBuilder()
                .addAllFurther(requests.subList(1, requests.size()))
                .build();
    }

    /** An older broker executes only the first request, so the others stay for the next call. */
    private void accept(String address, ChangePartRequest request, ChangePartResponse response) {
        List<Waiter> answered = new ArrayList<>();
        boolean hasMore;
        synchronized (this) {
            Deque<Waiter> waiters = Objects.requireNonNull(waitersByAddress.get(address));
            while (answered.size() <= response.getFurtherCount()) {
                answered.add(waiters.remove());
            }
            hasMore = !waiters.isEmpty();
            if (!hasMore) {
                waitersByAddress.remove(address);
            }
        }
        if (response.getFurtherCount() < request.getFurtherCount()) {
            call(address);
        } else if (hasMore) {
            callAfterBurst(address);
        }
        for (int i = 0; i < answered.size(); i++) {
            answered.get(i).response.complete(i == 0 ? response : response.getFurther(i - 1));
        }
    }

    private synchronized Deque<Waiter> removeAll(String address) {
        return Objects.requireNonNull(waitersByAddress.remove(address));
    }
}
