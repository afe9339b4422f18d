package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.resource;

import com.google.protobuf.MessageLite;
import io.argosy.broker.simulation.leader.Connection.Arrival;
import io.argosy.proto.v1.SendTogetherRequest;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v1.SettledMessage;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.protocol.PushBatchSizePolicy;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The base class of push and simple consumers. */
abstract class ReadingClient extends ClientProcess {

    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;
    private static final long RETRY_NANOS = VirtualTime.SECOND;
    /** Within that time before a client stops to wait, an answer may come too late. */
    private static final long LATE_RESPONSE_MILLIS = 1_000;

    private static final long NETWORK_DELAY_MILLIS = 20;

    /** The lease that remains after the brokers have seen a connection end. */
    private static final long SHORTENED_LEASE_MILLIS = 30_000;

    final String group;
    /** In the syntax of the RocketMQ gRPC clients. */
    final Map<String, String> filtersByTopic;

    /** The time of the last poll, for a consumer that polls sequentially. */
    long lastPollMillis;

    /** The current response arrived, or is processed, too late for the broker to know that it was received. */
    private boolean responseIsLate;

    /** Whether it acknowledges each message atomically with an output message. */
    private boolean sendsAtomically;

    private int atomicOutputCount;

    /** The receive attempts to which a leader has sent messages. */
    private final Set<String> servedAttemptIds = new HashSet<>();

    private final Map<String, AckSender> ackSenders = new TreeMap<>();

    ReadingClient(
            BrokerSimulation simulation,
            String name,
            String group,
            Map<String, String> filtersByTopic,
            SplittableRandom random) {
        super(simulation, name, random);
        this.group = group;
        this.filtersByTopic = new TreeMap<>(filtersByTopic);
    }

    abstract ClientKind type();

    abstract String describeBehavior();

    /** Returns the documented maximum time until the messages of a lost response are redelivered. */
    abstract long leaseMillisMax(String topic);

    /** Returns whether the consumer receives and acknowledges ranges of offsets. */
    boolean usesRanges() {
        return false;
    }

    ReadingClient withAtomicSends(boolean atomically) {
        sendsAtomically = atomically;
        return this;
    }

    @Override
    void start() {
        Map<String, Set<String>> wants = new TreeMap<>();
        filtersByTopic.forEach((topic, expression) -> wants.put(
                topic,
                expression.equals("*")
                        ? Set.of()
                        : Arrays.stream(expression.split("\\|\\|"))
                                .map(String::strip)
                                .collect(Collectors.toCollection(java.util.TreeSet::new))));
        simulation
                .checker()
                .onConsumerStarted(
                        name, group, wants, describeBehavior() + (sendsAtomically ? ", sends atomically" : ""));
        super.start();
    }

    @Override
    void register(BrokerProcess replica) {
        replica.leader().clients().onActivity(name, type(), group);
        replica.leader()
                .clients()
                .onSubscriptions(
                        name,
                        filtersByTopic.entrySet().stream()
                                .map(entry -> new TopicSubscription(entry.getKey(), false, entry.getValue()))
                                .toList());
    }

    @Override
    void crash() {
        if (isAlive()) {
            simulation.checker().onConsumerEnded(name, false);
        }
        super.crash();
    }

    @Override
    void shutDown() {
        if (isAlive()) {
            simulation.checker().onConsumerEnded(name, true);
        }
        super.shutDown();
    }

    void receive(
            ReceiveMessageRequest.Builder request,
            String topic,
            int queueId,
            long pollMillis,
            Consumer<List<ReceiveMessageResponse>> heard,
            Runnable failed) {
        simulation.checker().onPollStarted(name, topic);
        lastPollMillis = simulation.time().millis();
        long timeoutNanos = pollMillis * VirtualTime.MILLI + RPC_TIMEOUT_NANOS;
        long polledMillis = this.lastPollMillis;
        long stopsMillis = this.lastPollMillis + timeoutNanos / VirtualTime.MILLI;
        call(
                "ReceiveMessage",
                request.setGroup(resource(group))
                        .setMessageQueue(request.getMessageQueue().toBuilder()
                                .setTopic(resource(topic))
                                .setId(queueId))
                        .setFilterExpression(tagFilter(filtersByTopic.getOrDefault(topic, "*")))
                        .setLongPollingTimeout(duration(pollMillis))
                        .build(),
                ReceiveMessageResponse.parser(),
                timeoutNanos,
                responses -> {
                    responseIsLate = responseArrivalMillis >= stopsMillis - LATE_RESPONSE_MILLIS
                            || simulation.time().millis() >= stopsMillis - NETWORK_DELAY_MILLIS;
                    if (isSuccessfulPoll(responses) && queueId != PushBatchSizePolicy.CAPACITY_PROBE_QUEUE_ID) {
                        simulation.checker().onPolled(name, topic, polledMillis, responseArrivalMillis);
                    }
                    heard.accept(responses);
                },
                failed);
    }

    @Override
    void onDisconnected() {
        if (isAlive()) {
            simulation.checker().onDisconnected(name);
        }
    }

    @Override
    void onResponseArrived(Object response) {
        if (response instanceof ReceiveMessageResponse received && received.hasMessage()) {
            simulation.checker().onMessageArrived(name, idOf(received.getMessage()));
        }
    }

    @Override
    void onResponseSent(MessageLite request, List<?> responses, boolean connectionIsOpen, Arrival arrival) {
        if (arrival.leaderWasDeposed()) {
            messages(responses).forEach(message -> simulation.checker().onSentByDeposedLeader(name, idOf(message)));
        }
        if (request instanceof ReceiveMessageRequest receive) {
            List<String> leased =
                    messages(responses).stream().map(ReadingClient::idOf).toList();
            boolean resent = !leased.isEmpty()
                    && !receive.getAttemptId().isEmpty()
                    && !servedAttemptIds.add(receive.getAttemptId());
            simulation.checker().onReceiveAnswered(name, arrival.millis(), leased, resent);
            long leaseMillis =
                    leaseMillisMax(receive.getMessageQueue().getTopic().getName());
            simulation
                    .checker()
                    .onResponseSent(
                            name,
                            receiptHandlesOf(messages(responses)),
                            connectionIsOpen ? leaseMillis : Math.min(leaseMillis, SHORTENED_LEASE_MILLIS));
        }
    }

    @Override
    void onResponseDropped(List<?> responses) {
        simulation
                .checker()
                .onResponseDropped(name, receiptHandlesOf(messages(responses)).keySet());
    }

    private static Map<String, String> receiptHandlesOf(List<Message> messages) {
        Map<String, String> handles = new LinkedHashMap<>();
        messages.forEach(message -> handles.put(idOf(message), receiptHandleOf(message)));
        return handles;
    }

    static List<Message> messages(List<?> responses) {
        return responses.stream()
                .filter(ReceiveMessageResponse.class::isInstance)
                .map(ReceiveMessageResponse.class::cast)
                .filter(ReceiveMessageResponse::hasMessage)
                .map(ReceiveMessageResponse::getMessage)
                .toList();
    }

    void recordDelivery(List<Message> messages, long untilMillis) {
        Map<String, String> handles = receiptHandlesOf(messages);
        simulation.checker().onDelivered(name, responseArrivalMillis, handles, untilMillis);
        messages.forEach(message -> simulation
                .checker()
                .checkDeliveryAttempt(
                        name, idOf(message), message.getSystemProperties().getDeliveryAttempt()));
        if (responseIsLate) {
            handles.forEach((id, handle) -> simulation.checker().onLateResponse(name, id, handle));
        }
    }

    static String idOf(Message message) {
        return message.getSystemProperties().getMessageId();
    }

    static String receiptHandleOf(Message message) {
        return message.getSystemProperties().getReceiptHandle();
    }

    /** Again every second until there is an answer that counts, then the action. */
    void acknowledge(String topic, Message message, Runnable then) {
        if (sendsAtomically) {
            simulation.checker().onAckSent(name, idOf(message), receiptHandleOf(message));
            SendTogetherRequest request = SendTogetherRequest.newBuilder()
                    .addMessages(AtomicOutputs.outputMessage(name + "-out" + ++atomicOutputCount, group, idOf(message)))
                    .addSettled(SettledMessage.newBuilder()
                            .setGroup(group)
                            .setTopic(topic)
                            .setReceiptHandle(receiptHandleOf(message)))
                    .build();
            tryToSendAtomically(request, message, then);
        } else {
            ackSenders
                    .computeIfAbsent(topic, first -> new AckSender(this, topic))
                    .add(message, then);
        }
    }

    private void tryToSendAtomically(SendTogetherRequest request, Message input, Runnable then) {
        Runnable again = () -> schedule(RETRY_NANOS, () -> tryToSendAtomically(request, input, then));
        call(
                "SendTogether",
                request,
                SendTogetherResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Code code = responses.get(0).getStatus().getCode();
                    if (code == Code.OK) {
                        simulation.checker().onAcked(name, idOf(input), receiptHandleOf(input), true);
                        then.run();
                    } else if (code == Code.INVALID_RECEIPT_HANDLE) {
                        simulation.checker().onAtomicSendRejected(name, idOf(input), receiptHandleOf(input));
                        then.run();
                    } else {
                        again.run();
                    }
                },
                again);
    }

    /** Asks for a redelivery after the given time, and runs the action once the broker has decided. */
    void changeInvisibleDuration(String topic, Message message, long millis, Runnable then) {
        call(
                "ChangeInvisibleDuration",
                ChangeInvisibleDurationRequest.newBuilder()
                        .setGroup(resource(group))
                        .setTopic(resource(topic))
                        .setReceiptHandle(receiptHandleOf(message))
                        .setMessageId(idOf(message))
                        .setInvisibleDuration(duration(millis))
                        .build(),
                ChangeInvisibleDurationResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    Code code = responses.get(0).getStatus().getCode();
                    if (code == Code.OK || code == Code.INVALID_RECEIPT_HANDLE) {
                        then.run();
                    } else {
                        schedule(RETRY_NANOS, () -> changeInvisibleDuration(topic, message, millis, then));
                    }
                },
                () -> schedule(RETRY_NANOS, () -> changeInvisibleDuration(topic, message, millis, then)));
    }

    /** A response that the topic does not exist yet does not count as a read. */
    void recordResponse(String topic, List<ReceiveMessageResponse> responses) {
        if (isSuccessfulPoll(responses)) {
            simulation.checker().onFirstPollResponse(name, topic);
        }
    }

    private static boolean isSuccessfulPoll(List<ReceiveMessageResponse> responses) {
        Status status = responses.get(0).getStatus();
        return status.getCode() == Code.OK
                || (status.getCode() == Code.MESSAGE_NOT_FOUND
                        && !status.getMessage().contains("there is no topic"));
    }
}
