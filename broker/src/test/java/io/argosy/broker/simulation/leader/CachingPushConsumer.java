package io.argosy.broker.simulation.leader;

import com.google.protobuf.MessageLite;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.wire.protocol.PushBatchSizePolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The push consumer of RocketMQ's Java client 5.2.0, which requests the free space of each assignment's cache. In some
 * consumers, the capacity changes, and two sets of assignments alternate as during a membership change.
 */
final class CachingPushConsumer extends PushConsumer {

    private static final long ASSIGNMENT_QUERY_NANOS = 5 * VirtualTime.SECOND;
    private static final int CAPACITY_MIN = 40;

    private final boolean unstable;
    private int capacity = CAPACITY_MIN;
    private int disconnectsLeft;

    CachingPushConsumer(
            BrokerSimulation simulation,
            String name,
            String group,
            Map<String, String> expressions,
            long processingMillis,
            SplittableRandom random) {
        super(simulation, name, group, expressions, "JAVA", processingMillis, random);
        this.unstable = random.nextInt(3) == 0;
        Script.Scenario scenario = Script.Scenario.of(simulation.script().seed());
        this.disconnectsLeft = scenario == Script.Scenario.NONE || scenario == Script.Scenario.LEASES ? 3 : 0;
    }

    @Override
    String version() {
        return "5.2.0";
    }

    @Override
    String describeBehavior() {
        return super.describeBehavior() + ", version 5.2.0" + (unstable ? ", changing assignments" : "");
    }

    /** Breaks the connection under a few responses, which the faults of the script rarely do. */
    @Override
    void onResponseSent(MessageLite request, List<?> responses, boolean connectionIsOpen, Connection.Arrival arrival) {
        super.onResponseSent(request, responses, connectionIsOpen, arrival);
        boolean faultsAllowed = simulation.time().nanos() < simulation.script().durationMillis() * VirtualTime.MILLI;
        if (faultsAllowed && disconnectsLeft > 0 && !messages(responses).isEmpty() && random.nextInt(6) == 0) {
            disconnectsLeft--;
            schedule(0, () -> {
                onDisconnected();
                disconnect();
            });
        }
    }

    @Override
    void startPolling(String topic, int assignments) {
        assign(topic, assignments, 0);
    }

    private void assign(String topic, int count, int set) {
        List<Assignment> assignments = new ArrayList<>();
        for (int id = 0; id <= count; id++) {
            assignments.add(
                    new Assignment(topic, "set-" + set, id < count ? id : PushBatchSizePolicy.CAPACITY_PROBE_QUEUE_ID));
        }
        assignments.forEach(assignment -> assignment.poll(nextAttemptId()));
        if (unstable) {
            scheduleChange(assignments, () -> assign(topic, count, 1 - set));
        }
    }

    /** The broker assumes that a leader sees each set of assignments (docs/adr/0079), so a set lasts until one has. */
    private void scheduleChange(List<Assignment> assignments, Runnable assignOtherSet) {
        schedule(ASSIGNMENT_QUERY_NANOS, () -> {
            capacity = CAPACITY_MIN + random.nextInt(3);
            if (random.nextInt(3) == 0 && assignments.stream().allMatch(assignment -> assignment.answered)) {
                simulation.checker().recordEvent(name + " replaces its assignments");
                assignments.forEach(assignment -> assignment.dropped = true);
                assignOtherSet.run();
            } else {
                scheduleChange(assignments, assignOtherSet);
            }
        });
    }

    private final class Assignment {
        private final String topic;
        private final String broker;
        private final int id;
        private int cached;
        private boolean answered;
        private boolean dropped;

        Assignment(String topic, String broker, int id) {
            this.topic = topic;
            this.broker = broker;
            this.id = id;
        }

        void poll(String attempt) {
            if (dropped) {
                return;
            }
            if (cached >= capacity) {
                pollLater(attempt);
                return;
            }
            ReceiveMessageRequest.Builder request = ReceiveMessageRequest.newBuilder()
                    .setBatchSize(capacity - cached)
                    .setAutoRenew(true)
                    .setAttemptId(attempt);
            request.getMessageQueueBuilder().getBrokerBuilder().setName(broker);
            long polledMillis = simulation.time().millis();
            receive(request, topic, id, POLL_MILLIS, responses -> onResponse(polledMillis, responses), () -> {
                boolean timedOut = simulation.time().millis() - polledMillis > POLL_MILLIS;
                pollLater(timedOut ? attempt : nextAttemptId());
            });
        }

        private void pollLater(String attempt) {
            schedule(VirtualTime.SECOND, () -> poll(attempt));
        }

        private void onResponse(long polledMillis, List<ReceiveMessageResponse> responses) {
            Code code = responses.get(0).getStatus().getCode();
            recordResponse(topic, responses);
            if (code != Code.OK && code != Code.MESSAGE_NOT_FOUND) {
                pollLater(nextAttemptId());
                return;
            }
            answered = true;
            List<Message> messages = messages(responses);
            if (code == Code.OK) {
                recordDelivery(messages, polledMillis + leaseMillisMin(topic));
            }
            cached += messages.size();
            poll(nextAttemptId());
            messages.forEach(message -> process(topic, message, () -> cached--));
        }
    }
}
