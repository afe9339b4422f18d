package io.argosy.broker.simulation.leader;

import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v1.RenewLeasesResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Renews the leases that a simulated Argosy push consumer holds in one topic. */
final class LeaseRenewer {

    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;
    private static final long RETRY_NANOS = VirtualTime.SECOND;

    private final ReadingClient consumer;
    private final String topic;

    private final Map<String, String> idsByHandle = new LinkedHashMap<>();

    private boolean renewalScheduled;

    LeaseRenewer(ReadingClient consumer, String topic) {
        this.consumer = consumer;
        this.topic = topic;
    }

    void add(Message message) {
        idsByHandle.put(ReadingClient.receiptHandleOf(message), ReadingClient.idOf(message));
        if (!renewalScheduled) {
            renewalScheduled = true;
            consumer.schedule(LeaseRenewalTerms.INTERVAL.toNanos(), this::renew);
        }
    }

    void remove(Message message) {
        idsByHandle.remove(ReadingClient.receiptHandleOf(message));
    }

    /** Returns false once the broker has reported that the lease has ended. */
    boolean holdsLease(Message message) {
        return idsByHandle.containsKey(ReadingClient.receiptHandleOf(message));
    }

    private void renew() {
        renewalScheduled = !idsByHandle.isEmpty();
        if (!renewalScheduled) {
            return;
        }
        List<String> handles = List.copyOf(idsByHandle.keySet());
        long sentMillis = consumer.simulation.time().millis();
        Runnable retry = () -> consumer.schedule(RETRY_NANOS, this::renew);
        consumer.call(
                "RenewLeases",
                RenewLeasesRequest.newBuilder()
                        .setGroup(ClientProcess.resource(consumer.group))
                        .setTopic(ClientProcess.resource(topic))
                        .addAllReceiptHandles(handles)
                        .build(),
                RenewLeasesResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Code code = responses.get(0).getStatus().getCode();
                    if (code == Code.OK) {
                        reportRenewalResults(handles, responses.get(0).getEndedList(), sentMillis);
                    }
                    if (code == Code.OK || code == Code.UNSUPPORTED) {
                        consumer.schedule(LeaseRenewalTerms.INTERVAL.toNanos(), this::renew);
                    } else {
                        retry.run();
                    }
                },
                retry);
    }

    private void reportRenewalResults(List<String> handles, List<Integer> ended, long sentMillis) {
        for (int i = 0; i < handles.size(); i++) {
            String handle = handles.get(i);
            String id = idsByHandle.get(handle);
            if (id == null) {
                continue;
            }
            if (ended.contains(i)) {
                idsByHandle.remove(handle);
                consumer.simulation.checker().onLeaseExpired(consumer.name, id, handle);
            } else {
                consumer.simulation
                        .checker()
                        .onLeaseRenewed(
                                consumer.name, id, handle, sentMillis + LeaseRenewalTerms.LEASE_DURATION.toMillis());
            }
        }
    }
}
