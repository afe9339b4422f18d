package io.argosy.client.sim;

import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A producer's stream, as a broker serves it. */
final class ProduceService implements Incoming<InboundProduceRequest> {

    /** For so long a replica keeps batches while it knows no leader. */
    private static final double LEADER_WAIT_MILLIS = 2_500;

    private final SimulatedGroup group;
    private final int id;
    private final SimulatedHost host;
    private final Outgoing<ProduceResponse> responses;
    private int inFlightRequests;
    private boolean finished;

    ProduceService(SimulatedGroup group, int id, SimulatedHost host, Outgoing<ProduceResponse> responses) {
        this.group = group;
        this.id = id;
        this.host = host;
        this.responses = responses;
    }

    @Override
    public void onMessage(InboundProduceRequest request) {
        inFlightRequests++;
        group.largestRequestBytes = Math.max(group.largestRequestBytes, request.bytes().length);
        awaitLeaderThenProcess(request, LEADER_WAIT_MILLIS);
    }

    private void awaitLeaderThenProcess(InboundProduceRequest request, double holdMillis) {
        if (group.leaderKnownTo(id).isEmpty() && holdMillis > 0) {
            host.runAfter(50, () -> awaitLeaderThenProcess(request, holdMillis - 50));
        } else {
            // Until a majority has it.
            host.runAfter(0.5 + group.network().latencyMillis(), () -> process(request));
        }
    }

    private void process(InboundProduceRequest request) {
        List<ProduceOutcome> outcomes = new ArrayList<>();
        for (int ordinal = 0; ordinal < request.batches().size(); ordinal++) {
            outcomes.add(process(request, request.batches().get(ordinal))
                    .setCorrelation(request.correlationId() + ordinal)
                    .build());
        }
        responses.send(ProduceResponse.newBuilder().addAllOutcomes(outcomes).build());
        inFlightRequests--;
        closeIfDone();
    }

    private ProduceOutcome.Builder process(InboundProduceRequest request, InboundProduceRequest.BatchRange batch) {
        Optional<Code> chosen = group.nextScriptedSendCode();
        if (chosen.isPresent()) {
            return rejection(chosen.get());
        }
        SimulatedNetwork network = group.network();
        if (network.withProbability(network.faults().busyResponseRate())) {
            return rejection(Code.TOO_MANY_REQUESTS);
        }
        if (!group.considersItselfLeader(id)) {
            return rejection(Code.HA_NOT_AVAILABLE);
        }
        boolean unknown =
                !group.isLeader(id) || network.withProbability(network.faults().unknownOutcomeRate());
        // One that was deposed on the way cannot know whether its last entries are kept.
        if (unknown && network.random.nextBoolean()) {
            return rejection(Code.PROXY_TIMEOUT);
        }
        CompactBatch open = CompactBatch.of(ByteBuffer.wrap(request.bytes(), batch.offset(), batch.sizeBytes()));
        if (group.queuesMax > 0 && open.queueId() >= group.queuesMax) {
            return rejection(Code.TOPIC_NOT_FOUND);
        }
        Code scripted = group.sendCodeByBody
                .map(script ->
                        script.apply(StoredLog.decode(open).get(0).getBody().toStringUtf8()))
                .orElse(Code.OK);
        if (scripted != Code.OK) {
            return rejection(scripted);
        }
        if (open.hasMessageGroups()) {
            Code code = group.sendLog.store(open);
            return rejection(unknown ? Code.PROXY_TIMEOUT : code);
        }
        long base = group.log.store(
                request.topic(),
                ByteBuffer.wrap(request.bytes(), batch.offset(), batch.sizeBytes())
                        .slice());
        return unknown
                ? rejection(Code.PROXY_TIMEOUT)
                : ProduceOutcome.newBuilder()
                        .setCode(Code.OK_VALUE)
                        .setBaseOffset(base)
                        .setQueueCount(group.queuesMax)
                        .setTopicId(StoredLog.TOPIC_ID);
    }

    private ProduceOutcome.Builder rejection(Code code) {
        return ProduceOutcome.newBuilder()
                .setCode(code.getNumber())
                .setMessage(code.name())
                .setLeader(group.leaderKnownTo(id)
                        .map(leader -> leader.address.toString())
                        .orElse(""));
    }

    @Override
    public void onHalfClose() {
        finished = true;
        closeIfDone();
    }

    private void closeIfDone() {
        if (finished && inFlightRequests == 0) {
            responses.close(Status.OK);
        }
    }
}
