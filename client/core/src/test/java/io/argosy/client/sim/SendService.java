package io.argosy.client.sim;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.MessageGroupPartitioner;
import io.argosy.wire.protocol.Statuses;
import io.grpc.Status;
import java.util.Optional;

/** SendMessage, as a broker serves it: what goes to one queue is stored together or not at all. */
final class SendService implements Incoming<SendMessageRequest> {

    /** For so long a replica keeps a request while it knows no leader. */
    private static final double LEADER_WAIT_MILLIS = 2_500;

    private static final int QUEUES = 3;

    private final SimulatedGroup group;
    private final int id;
    private final SimulatedHost host;
    private final Outgoing<SendMessageResponse> responses;
    private boolean finished;

    SendService(SimulatedGroup group, int id, SimulatedHost host, Outgoing<SendMessageResponse> responses) {
        this.group = group;
        this.id = id;
        this.host = host;
        this.responses = responses;
    }

    @Override
    public void onMessage(SendMessageRequest request) {
        awaitLeaderThenProcess(request, LEADER_WAIT_MILLIS);
    }

    @Override
    public void onClosed() {
        finished = true;
    }

    private void awaitLeaderThenProcess(SendMessageRequest request, double holdMillis) {
        if (group.leaderKnownTo(id).isEmpty() && holdMillis > 0) {
            host.runAfter(50, () -> awaitLeaderThenProcess(request, holdMillis - 50));
        } else {
            // Until a majority has it.
            host.runAfter(0.5 + group.network().latencyMillis(), () -> process(request));
        }
    }

    private void process(SendMessageRequest request) {
        if (finished) {
            return;
        }
        Optional<Code> chosen = group.nextScriptedSendCode();
        if (chosen.isPresent()) {
            respond(SendMessageResponse.newBuilder().setStatus(Statuses.of(chosen.get())));
            return;
        }
        SimulatedNetwork network = group.network();
        if (!group.considersItselfLeader(id)) {
            respond(SendMessageResponse.newBuilder().setStatus(Statuses.of(Code.TOO_MANY_REQUESTS)));
            return;
        }
        boolean unknown =
                !group.isLeader(id) || network.withProbability(network.faults().unknownOutcomeRate());
        // One that was deposed on the way cannot know whether its last entries are kept.
        if (!unknown || network.random.nextBoolean()) {
            SendMessageResponse.Builder outcome = store(request);
            if (!unknown) {
                respond(outcome);
                return;
            }
        }
        respond(SendMessageResponse.newBuilder().setStatus(Statuses.of(Code.PROXY_TIMEOUT)));
    }

    private SendMessageResponse.Builder store(SendMessageRequest request) {
        SimulatedNetwork network = group.network();
        boolean[] busy = new boolean[QUEUES];
        int busyQueues = 0;
        for (int queue = 0; queue < QUEUES; queue++) {
            busy[queue] = network.withProbability(network.faults().busyResponseRate());
            busyQueues += busy[queue] ? 1 : 0;
        }
        SendMessageResponse.Builder response = SendMessageResponse.newBuilder()
                .setStatus(Statuses.of(
                        busyQueues == 0
                                ? Code.OK
                                : busyQueues == QUEUES ? Code.TOO_MANY_REQUESTS : Code.MULTIPLE_RESULTS));
        for (Message message : request.getMessagesList()) {
            int queue = Math.floorMod(
                    message.getSystemProperties().getMessageGroup().hashCode(), QUEUES);
            Code scripted = group.sendCodeByBody
                    .map(script -> script.apply(message.getBody().toStringUtf8()))
                    .orElse(Code.OK);
            if (scripted != Code.OK) {
                response.setStatus(Statuses.of(Code.MULTIPLE_RESULTS));
            }
            Code code = busy[queue] ? Code.TOO_MANY_REQUESTS : scripted;
            response.addEntries(
                    code == Code.OK
                            ? store(message)
                            : SendResultEntry.newBuilder().setStatus(Statuses.of(code)));
        }
        if (group.sendLog.fifoQueueCount() > 0) {
            UnknownFieldSet.Field told = UnknownFieldSet.Field.newBuilder()
                    .addVarint(group.sendLog.fifoQueueCount())
                    .build();
            response.setUnknownFields(UnknownFieldSet.newBuilder()
                    .addField(MessageGroupPartitioner.QUEUE_COUNT_FIELD_NUMBER, told)
                    .build());
        }
        return response;
    }

    private SendResultEntry.Builder store(Message message) {
        group.sendLog.store(message);
        SystemProperties system = message.getSystemProperties();
        String messageId = system.getMessageId();
        return SendResultEntry.newBuilder()
                .setStatus(Statuses.OK)
                .setMessageId(messageId)
                .setTransactionId(system.getMessageType() == MessageType.TRANSACTION ? "half-" + messageId : messageId)
                .setRecallHandle(system.hasDeliveryTimestamp() ? "handle-" + messageId : "");
    }

    private void respond(SendMessageResponse.Builder response) {
        responses.send(response.build());
        responses.close(Status.OK);
    }
}
