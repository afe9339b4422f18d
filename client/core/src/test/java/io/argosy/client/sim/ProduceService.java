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
    private static final double HOLD_MILLIS = 2_500;

    private final SimulatedGroup group;
    private final int id;
    private final SimulatedHost host;
    private final Outgoing<ProduceResponse> answers;
    private int underWay;
    private boolean finished;

    ProduceService(SimulatedGroup group, int id, SimulatedHost host, Outgoing<ProduceResponse> answers) {
        this.group = group;
        this.id = id;
        this.host = host;
        this.answers = answers;
    }

    @Override
    public void message(InboundProduceRequest request) {
        underWay++;
        group.largestRequestBytes = Math.max(group.largestRequestBytes, request.bytes().length);
        take(request, HOLD_MILLIS);
    }

    private void take(InboundProduceRequest request, double holdMillis) {
        if (group.leaderFor(id).isEmpty() && holdMillis > 0) {
            host.runAfter(50, () -> take(request, holdMillis - 50));
        } else {
            // Until a majority has it.
            host.runAfter(0.5 + group.network().latencyMillis(), () -> decide(request));
        }
    }

    private void decide(InboundProduceRequest request) {
        List<ProduceOutcome> outcomes = new ArrayList<>();
        for (int ordinal = 0; ordinal < request.batches().size(); ordinal++) {
            outcomes.add(decide(request, request.batches().get(ordinal))
                    .setCorrelation(request.correlation() + ordinal)
                    .build());
        }
        answers.send(ProduceResponse.newBuilder().addAllOutcomes(outcomes).build());
        underWay--;
        closeIfOver();
    }

    private ProduceOutcome.Builder decide(InboundProduceRequest request, InboundProduceRequest.BatchRange batch) {
        Optional<Code> chosen = group.nextCode();
        if (chosen.isPresent()) {
            return refusal(chosen.get());
        }
        SimulatedNetwork network = group.network();
        if (network.happens(network.faults().busy())) {
            return refusal(Code.TOO_MANY_REQUESTS);
        }
        if (!group.believesToLead(id)) {
            return refusal(Code.HA_NOT_AVAILABLE);
        }
        boolean unknown = !group.leads(id) || network.happens(network.faults().unknown());
        // One that was deposed on the way cannot know whether its last entries are kept.
        if (unknown && network.random.nextBoolean()) {
            return refusal(Code.PROXY_TIMEOUT);
        }
        CompactBatch open = CompactBatch.of(ByteBuffer.wrap(request.bytes(), batch.at(), batch.sizeBytes()));
        if (group.queuesMax > 0 && open.queueId() >= group.queuesMax) {
            return refusal(Code.TOPIC_NOT_FOUND);
        }
        if (open.hasGroups()) {
            Code code = group.sent.store(open);
            return refusal(unknown ? Code.PROXY_TIMEOUT : code);
        }
        long base = group.log.store(
                request.topic(),
                ByteBuffer.wrap(request.bytes(), batch.at(), batch.sizeBytes()).slice());
        return unknown
                ? refusal(Code.PROXY_TIMEOUT)
                : ProduceOutcome.newBuilder()
                        .setCode(Code.OK_VALUE)
                        .setBaseOffset(base)
                        .setQueueCount(group.queuesMax)
                        .setTopicId(StoredLog.TOPIC_ID);
    }

    private ProduceOutcome.Builder refusal(Code code) {
        return ProduceOutcome.newBuilder()
                .setCode(code.getNumber())
                .setMessage(code.name())
                .setLeader(group.leaderFor(id)
                        .map(leader -> leader.address.toString())
                        .orElse(""));
    }

    @Override
    public void finished() {
        finished = true;
        closeIfOver();
    }

    private void closeIfOver() {
        if (finished && underWay == 0) {
            answers.close(Status.OK);
        }
    }
}
