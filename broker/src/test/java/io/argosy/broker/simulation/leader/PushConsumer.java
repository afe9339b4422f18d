package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.resource;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A push consumer, which polls again as soon as it has a response. The Argosy client renews its leases; the others have
 * the acknowledgement timeout. A Java client that starts on a FIFO topic processes a response in order and retries
 * failures itself. All others process a response concurrently and negatively acknowledge failures.
 */
class PushConsumer extends ReadingClient {

    /** The language value that identifies the Argosy Java client. */
    static final String ARGOSY_LANGUAGE = "ARGOSY";

    private static final int BATCH_SIZE = 32;
    static final long POLL_MILLIS = 10_000;
    private static final int FIFO_ASSIGNMENT_COUNT = 3;
    private static final long PROCESSING_MILLIS_MAX = 1_000;
    private static final int SLOW_MESSAGES_MAX = 3;
    /** Of Argosy clients: an older one, one whose responses are truncated, and ordinary ones. */
    private static final List<Integer> RANGE_BYTES_LIMITS = List.of(0, 200, 1 << 20, 1 << 20, 1 << 20);

    private final String language;
    private final long processingMillis;
    private final boolean renewsLeases;
    private final Map<String, LeaseRenewer> renewers = new HashMap<>();
    /** The size limit of a response with ranges; 0 for a client that does not request ranges. */
    private final int rangeBytesMax;

    private boolean consumesInOrder;
    private long receiveAttemptCount;
    private int processedCount;
    private int slowMessageCount;

    /** @param processingMillis on one message, about */
    PushConsumer(
            BrokerSimulation simulation,
            String name,
            String group,
            Map<String, String> expressions,
            String language,
            long processingMillis,
            SplittableRandom random) {
        super(simulation, name, group, expressions, random);
        this.renewsLeases = language.equals(ARGOSY_LANGUAGE);
        this.language = renewsLeases ? "JAVA" : language;
        this.processingMillis = processingMillis;
        this.rangeBytesMax = renewsLeases ? RANGE_BYTES_LIMITS.get(random.nextInt(RANGE_BYTES_LIMITS.size())) : 0;
    }

    @Override
    boolean usesRanges() {
        return rangeBytesMax > 0;
    }

    @Override
    String language() {
        return language;
    }

    @Override
    ClientKind type() {
        return ClientKind.PUSH_CONSUMER;
    }

    @Override
    String describeBehavior() {
        return "push, " + (renewsLeases ? ARGOSY_LANGUAGE : language)
                + (usesRanges() ? ", ranges of " + rangeBytesMax + " bytes" : "") + ", works for " + processingMillis
                + " ms at first";
    }

    @Override
    long leaseMillisMax(String topic) {
        return renewsLeases && simulation.script().hasAckTimeouts()
                ? LeaseRenewalTerms.LEASE_DURATION.toMillis()
                : simulation.script().ackTimeoutMillis(group, topic);
    }

    long leaseMillisMin(String topic) {
        return renewsLeases
                ? LeaseRenewalTerms.LEASE_DURATION.toMillis()
                : simulation.script().ackTimeoutMillis(group, topic);
    }

    private LeaseRenewer renewer(String topic) {
        return renewers.computeIfAbsent(topic, first -> new LeaseRenewer(this, topic));
    }

    @Override
    void start() {
        // It learns that once, from the settings of its first connection.
        consumesInOrder =
                language.equals("JAVA") && filtersByTopic.keySet().stream().anyMatch(simulation::isKnownFifoTopic);
        super.start();
        if (simulation.script().hasAckTimeouts()) {
            simulation.checker().allowLateAcks(name);
        }
        for (String topic : filtersByTopic.keySet()) {
            startPolling(topic, simulation.isKnownFifoTopic(topic) ? FIFO_ASSIGNMENT_COUNT : 1);
        }
    }

    void startPolling(String topic, int assignments) {
        for (int i = 0; i < assignments; i++) {
            int assignment = i;
            schedule(random.nextLong(VirtualTime.SECOND), () -> poll(topic, assignment, nextAttemptId()));
        }
    }

    String nextAttemptId() {
        return name + "-" + ++receiveAttemptCount;
    }

    /** Only Java clients retry a failed poll with its attempt id. The bound on redelivery must not depend on that. */
    private boolean reusesAttemptIdOnRetry() {
        return language.equals("JAVA") && !(renewsLeases && receiveAttemptCount % 2 == 0);
    }

    private void poll(String topic, int assignment, String attempt) {
        ReceiveMessageRequest.Builder request = ReceiveMessageRequest.newBuilder()
                .setBatchSize(BATCH_SIZE)
                .setAutoRenew(true)
                .setAttemptId(attempt);
        if (usesRanges()) {
            RangeDelivery.request(request, rangeBytesMax);
        }
        long polledMillis = simulation.time().millis();
        receive(
                renewsLeases ? LeaseRenewalTerms.setRenewalFlag(request) : request,
                topic,
                assignment,
                POLL_MILLIS,
                responses -> onResponse(topic, assignment, attempt, polledMillis, responses),
                () -> schedule(
                        VirtualTime.SECOND,
                        () -> poll(topic, assignment, reusesAttemptIdOnRetry() ? attempt : nextAttemptId())));
    }

    private void onResponse(
            String topic, int assignment, String attempt, long polledMillis, List<ReceiveMessageResponse> responses) {
        Code code = responses.get(0).getStatus().getCode();
        recordResponse(topic, responses);
        if (code == Code.OK) {
            List<Message> messages = messages(responses);
            // The lease began at some time after the poll was sent.
            recordDelivery(messages, polledMillis + leaseMillisMin(topic));
            if (renewsLeases) {
                messages.forEach(renewer(topic)::add);
            }
            poll(topic, assignment, nextAttemptId());
            if (consumesInOrder) {
                processInOrder(topic, messages, 0, 1);
            } else {
                messages.forEach(
                        message -> process(topic, message, () -> renewer(topic).remove(message)));
            }
        } else if (code == Code.MESSAGE_NOT_FOUND) {
            poll(topic, assignment, attempt);
        } else {
            schedule(VirtualTime.SECOND, () -> poll(topic, assignment, nextAttemptId()));
        }
    }

    /** Only the first message and a few slow ones may take long, so that a history ends. */
    private long processingNanos(Message message) {
        boolean slow = processedCount++ == 0
                || (idOf(message).endsWith(BrokerSimulation.SLOW_MESSAGE_ID_SUFFIX)
                        && slowMessageCount++ < SLOW_MESSAGES_MAX);
        long millis = slow ? processingMillis : Math.min(processingMillis, PROCESSING_MILLIS_MAX);
        return (millis / 2 + random.nextLong(millis + 1)) * VirtualTime.MILLI;
    }

    void process(String topic, Message message, Runnable finished) {
        if (simulation.shouldConsumerCrashOn(idOf(message))) {
            simulation.crashOnMessage(this, idOf(message));
            return;
        }
        schedule(processingNanos(message), () -> {
            if (simulation.shouldConsumerFailOn(idOf(message))) {
                simulation.checker().onNack(name, idOf(message), receiptHandleOf(message));
                changeInvisibleDuration(topic, message, 1_000, finished);
            } else {
                acknowledge(topic, message, finished);
            }
        });
    }

    private void processInOrder(String topic, List<Message> messages, int next, int attempt) {
        if (next == messages.size()) {
            return;
        }
        Message message = messages.get(next);
        if (renewsLeases && attempt == 1 && !renewer(topic).holdsLease(message)) {
            processInOrder(topic, messages, next + 1, 1);
            return;
        }
        if (simulation.shouldConsumerCrashOn(idOf(message))) {
            simulation.crashOnMessage(this, idOf(message));
            return;
        }
        Runnable goOn = () -> {
            renewer(topic).remove(message);
            processInOrder(topic, messages, next + 1, 1);
        };
        schedule(processingNanos(message), () -> {
            if (!simulation.shouldConsumerFailOn(idOf(message))) {
                acknowledge(topic, message, goOn);
                return;
            }
            simulation.checker().onConsumeFailed(name, idOf(message));
            int delivered = message.getSystemProperties().getDeliveryAttempt();
            if (delivered - 1 + attempt >= simulation.attemptsMaxOf(group)) {
                simulation.checker().onDeadLetterRequested(name, idOf(message));
                forwardToDlq(topic, message, goOn);
            } else {
                schedule(VirtualTime.SECOND, () -> processInOrder(topic, messages, next, attempt + 1));
            }
        });
    }

    private void forwardToDlq(String topic, Message message, Runnable then) {
        Runnable again = () -> schedule(VirtualTime.SECOND, () -> forwardToDlq(topic, message, then));
        call(
                "ForwardMessageToDeadLetterQueue",
                ForwardMessageToDeadLetterQueueRequest.newBuilder()
                        .setGroup(resource(group))
                        .setTopic(resource(topic))
                        .setReceiptHandle(receiptHandleOf(message))
                        .setMessageId(idOf(message))
                        .setDeliveryAttempt(message.getSystemProperties().getDeliveryAttempt())
                        .setMaxDeliveryAttempts(simulation.attemptsMaxOf(group))
                        .build(),
                ForwardMessageToDeadLetterQueueResponse.parser(),
                3 * VirtualTime.SECOND,
                responses -> {
                    if (responses.get(0).getStatus().getCode() == Code.OK) {
                        then.run();
                    } else {
                        again.run();
                    }
                },
                again);
    }
}
