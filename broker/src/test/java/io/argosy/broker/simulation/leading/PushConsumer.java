package io.argosy.broker.simulation.leading;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A push consumer, which polls again as soon as it has a response. The Argosy client renews its leases; the others have
 * the acknowledgement timeout. A Java client that starts on a FIFO topic processes a response in order and retries
 * failures itself. All others process a response concurrently and negatively acknowledge failures.
 */
final class PushConsumer extends ReadingClient {

    /** Stands in place of a language for the Argosy Java client. */
    static final String ARGOSY = "ARGOSY";

    private static final int BATCH = 32;
    private static final long POLL_MILLIS = 10_000;
    private static final int ASSIGNMENTS_IN_ORDER = 3;
    private static final long WORK_MILLIS_MAX = 1_000;
    private static final int SLOW_MESSAGES_MAX = 3;

    private final String language;
    private final long workMillis;
    private final boolean renews;
    private final Map<String, LeaseRenewer> renewers = new HashMap<>();
    private boolean inOrder;
    private long attempts;
    private int processed;
    private int slowMessages;

    /** @param workMillis on one message, about */
    PushConsumer(
            BrokerSimulation simulation,
            String name,
            String group,
            Map<String, String> expressions,
            String language,
            long workMillis,
            SplittableRandom random) {
        super(simulation, name, group, expressions, random);
        this.renews = language.equals(ARGOSY);
        this.language = renews ? "JAVA" : language;
        this.workMillis = workMillis;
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
        return "push, " + (renews ? ARGOSY : language) + ", works for " + workMillis + " ms at first";
    }

    @Override
    long leaseMillisMax(String topic) {
        return renews && simulation.plan().hasAckTimeouts()
                ? LeaseRenewalTerms.LEASE.toMillis()
                : simulation.plan().ackTimeoutMillis(group, topic);
    }

    private long leaseMillisMin(String topic) {
        return renews ? LeaseRenewalTerms.LEASE.toMillis() : simulation.plan().ackTimeoutMillis(group, topic);
    }

    private LeaseRenewer renewer(String topic) {
        return renewers.computeIfAbsent(topic, first -> new LeaseRenewer(this, topic));
    }

    @Override
    void start() {
        // It learns that once, from the settings of its first connection.
        inOrder = language.equals("JAVA") && expressions.keySet().stream().anyMatch(simulation::knownToBeInOrder);
        super.start();
        if (simulation.plan().hasAckTimeouts()) {
            simulation.checker().mayAcknowledgeLate(name);
        }
        for (String topic : expressions.keySet()) {
            int assignments = simulation.knownToBeInOrder(topic) ? ASSIGNMENTS_IN_ORDER : 1;
            for (int i = 0; i < assignments; i++) {
                int assignment = i;
                after(random.nextLong(VirtualTime.SECOND), () -> poll(topic, assignment, nextAttempt()));
            }
        }
    }

    private String nextAttempt() {
        return name + "-" + ++attempts;
    }

    /** Only Java clients retry a failed poll with its attempt id. The bound on redelivery must not depend on that. */
    private boolean repeatsAttemptId() {
        return language.equals("JAVA") && !(renews && attempts % 2 == 0);
    }

    private void poll(String topic, int assignment, String attempt) {
        ReceiveMessageRequest.Builder request = ReceiveMessageRequest.newBuilder()
                .setBatchSize(BATCH)
                .setAutoRenew(true)
                .setAttemptId(attempt);
        long polledMillis = simulation.time().millis();
        receive(
                renews ? LeaseRenewalTerms.announce(request) : request,
                topic,
                assignment,
                POLL_MILLIS,
                responses -> onResponse(topic, assignment, attempt, polledMillis, responses),
                () -> after(
                        VirtualTime.SECOND,
                        () -> poll(topic, assignment, repeatsAttemptId() ? attempt : nextAttempt())));
    }

    private void onResponse(
            String topic, int assignment, String attempt, long polledMillis, List<ReceiveMessageResponse> responses) {
        Code code = responses.get(0).getStatus().getCode();
        recordResponse(topic, responses);
        if (code == Code.OK) {
            List<Message> messages = messages(responses);
            // The lease began at some time after the poll was sent.
            recordDelivery(messages, polledMillis + leaseMillisMin(topic));
            if (renews) {
                messages.forEach(renewer(topic)::add);
            }
            poll(topic, assignment, nextAttempt());
            if (inOrder) {
                workInOrder(topic, messages, 0, 1);
            } else {
                messages.forEach(message -> workOn(topic, message));
            }
        } else if (code == Code.MESSAGE_NOT_FOUND) {
            poll(topic, assignment, attempt);
        } else {
            after(VirtualTime.SECOND, () -> poll(topic, assignment, nextAttempt()));
        }
    }

    /** Only the first message and a few slow ones may take long, so that a history ends. */
    private long workNanos(Message message) {
        boolean slow = processed++ == 0
                || (idOf(message).endsWith(BrokerSimulation.SLOW) && slowMessages++ < SLOW_MESSAGES_MAX);
        long millis = slow ? workMillis : Math.min(workMillis, WORK_MILLIS_MAX);
        return (millis / 2 + random.nextLong(millis + 1)) * VirtualTime.MILLI;
    }

    private void workOn(String topic, Message message) {
        if (simulation.crashesConsumer(idOf(message))) {
            simulation.killedBy(this, idOf(message));
            return;
        }
        Runnable finished = () -> renewer(topic).remove(message);
        after(workNanos(message), () -> {
            if (simulation.failsConsumer(idOf(message))) {
                simulation.checker().onNack(name, idOf(message), handleOf(message));
                changeInvisible(topic, message, 1_000, finished);
            } else {
                acknowledge(topic, message, finished);
            }
        });
    }

    private void workInOrder(String topic, List<Message> messages, int next, int attempt) {
        if (next == messages.size()) {
            return;
        }
        Message message = messages.get(next);
        if (renews && attempt == 1 && !renewer(topic).holds(message)) {
            workInOrder(topic, messages, next + 1, 1);
            return;
        }
        if (simulation.crashesConsumer(idOf(message))) {
            simulation.killedBy(this, idOf(message));
            return;
        }
        Runnable goOn = () -> {
            renewer(topic).remove(message);
            workInOrder(topic, messages, next + 1, 1);
        };
        after(workNanos(message), () -> {
            if (!simulation.failsConsumer(idOf(message))) {
                acknowledge(topic, message, goOn);
                return;
            }
            simulation.checker().onFailure(name, idOf(message));
            int delivered = message.getSystemProperties().getDeliveryAttempt();
            if (delivered - 1 + attempt >= simulation.attempts(group)) {
                simulation.checker().onDeadLetterRequested(name, idOf(message));
                forward(topic, message, goOn);
            } else {
                after(VirtualTime.SECOND, () -> workInOrder(topic, messages, next, attempt + 1));
            }
        });
    }

    private void forward(String topic, Message message, Runnable then) {
        Runnable again = () -> after(VirtualTime.SECOND, () -> forward(topic, message, then));
        call(
                "ForwardMessageToDeadLetterQueue",
                ForwardMessageToDeadLetterQueueRequest.newBuilder()
                        .setGroup(resource(group))
                        .setTopic(resource(topic))
                        .setReceiptHandle(handleOf(message))
                        .setMessageId(idOf(message))
                        .setDeliveryAttempt(message.getSystemProperties().getDeliveryAttempt())
                        .setMaxDeliveryAttempts(simulation.attempts(group))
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
