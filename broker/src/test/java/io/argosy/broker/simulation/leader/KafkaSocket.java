package io.argosy.broker.simulation.leader;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/** One connection of a simulated Kafka client. It carries real frames in order, and closes after a timeout. */
final class KafkaSocket {
    static final long TIMEOUT_NANOS = 2 * VirtualTime.SECOND;

    private final BrokerProcess process;
    private final EmbeddedChannel channel;
    private final long latencyNanos;
    private final long closeAtNanos;
    private final Deque<Consumer<ByteBufferAccessor>> responseReaders = new ArrayDeque<>();
    private final boolean hasOneRequest;
    private Runnable onArrival = () -> {};

    KafkaSocket(BrokerProcess process) {
        this(process, 0, false);
    }

    private KafkaSocket(BrokerProcess process, long delayNanos, boolean hasOneRequest) {
        this.hasOneRequest = hasOneRequest;
        this.process = process;
        this.channel = process.kafkaPort().connect();
        this.latencyNanos = process.simulation().group().networkDelayNanos() + delayNanos;
        this.closeAtNanos = process.nanoTime() + delayNanos + TIMEOUT_NANOS;
        process.runAfter(latencyNanos, () -> poll(VirtualTime.MILLI));
    }

    /**
     * Connects to a replica that acts as the leader, even if it is deposed. The connection carries one request, which arrives after
     * the delay, and the broker may close it instead of responding.
     */
    static Optional<KafkaSocket> toPresumedLeader(
            BrokerSimulation simulation, long delayNanos, SplittableRandom random) {
        List<BrokerProcess> leaders = simulation.group().machines().stream()
                .flatMap(machine -> machine.process().stream())
                .filter(process -> process.leadershipView().isLeader())
                .toList();
        return leaders.isEmpty()
                ? Optional.empty()
                : Optional.of(new KafkaSocket(leaders.get(random.nextInt(leaders.size())), delayNanos, true));
    }

    BrokerProcess process() {
        return process;
    }

    /** Runs the action just before the broker reads a request. */
    void onArrival(Runnable action) {
        onArrival = action;
    }

    /** Sends a request. If its response arrives, fills {@code response} with it and passes that to the listener. */
    <R extends ApiMessage> void call(ApiMessage request, int version, R response, Consumer<R> listener) {
        short headerVersion = ApiMessageType.fromApiKey(request.apiKey()).responseHeaderVersion((short) version);
        responseReaders.add(frame -> {
            new ResponseHeaderData().read(frame, headerVersion);
            response.read(frame, (short) version);
            listener.accept(response);
        });
        byte[] frame = KafkaTestClient.frame(request, version, 0, "simulated");
        process.runAfter(latencyNanos, () -> {
            if (channel.isOpen()) {
                onArrival.run();
                channel.writeInbound(Unpooled.wrappedBuffer(frame));
            }
        });
    }

    /** Runs the simulation until the leader has responded. No fault may be active. */
    static <R extends ApiMessage> R callLeader(
            BrokerSimulation simulation, ApiMessage request, int version, R response) {
        simulation.runUntilLeaderElected();
        boolean[] responded = {false};
        new KafkaSocket(simulation.leader().orElseThrow())
                .call(request, version, response, filled -> responded[0] = true);
        for (long waited = 0; !responded[0]; waited += VirtualTime.MILLI) {
            if (waited > TIMEOUT_NANOS) {
                throw new IllegalStateException("no response to " + request);
            }
            simulation.time().runUntil(simulation.time().nanos() + VirtualTime.MILLI);
        }
        return response;
    }

    private void poll(long intervalNanos) {
        channel.runPendingTasks();
        for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
            var bytes = ByteBuffer.wrap(ByteBufUtil.getBytes(frame.skipBytes(Integer.BYTES)));
            frame.release();
            responseReaders.remove().accept(new ByteBufferAccessor(bytes));
        }
        boolean isDone = hasOneRequest && (responseReaders.isEmpty() || !channel.isOpen());
        if (!isDone && !channel.isOpen()) {
            throw new IllegalStateException("the broker has closed a connection with valid requests");
        }
        if (!isDone && process.nanoTime() < closeAtNanos) {
            process.runAfter(intervalNanos, () -> poll(intervalNanos * 3 / 2));
        } else {
            channel.finishAndReleaseAll();
        }
    }
}
