package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Completion;
import io.argosy.benchmarks.Driver.Sender;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Sends messages to a system from background threads until it is stopped or reaches its message limit. */
public final class LoadGenerator {

    private static final int BODY_COUNT = 64;
    private static final Duration FINISH_TIMEOUT = Duration.ofSeconds(60);
    /**
     * If messages are due at intervals shorter than this, the sending thread oversleeps by this time and then sends all
     * due messages at once. Sleeping before each message would cost more than sending the message.
     */
    private static final long SEND_BURST_INTERVAL_NANOS = 250_000;

    /**
     * The parameters of the load.
     *
     * @param ratePerSecond the send rate, or 0 for maximum speed
     * @param threads the number of sending threads, which share the rate equally
     * @param inFlightMessagesMax the maximum number of unacknowledged messages, or 0 for the client's own limit
     * @param timestamped whether each body starts with its scheduled send time
     * @param messageLimit the total number of messages, or 0 for no limit
     */
    public record LoadProfile(
            SendTargetSelector target,
            int bodyBytes,
            double ratePerSecond,
            int threads,
            int inFlightMessagesMax,
            boolean timestamped,
            long messageLimit) {

        static LoadProfile unthrottled(SendTargetSelector target, int bodyBytes, int threads, int inFlight) {
            return new LoadProfile(target, bodyBytes, 0, threads, inFlight, false, 0);
        }

        public static LoadProfile paced(SendTargetSelector target, int bodyBytes, double ratePerSecond) {
            return new LoadProfile(target, bodyBytes, ratePerSecond, 1, 0, false, 0);
        }

        LoadProfile withTimestamps() {
            return new LoadProfile(target, bodyBytes, ratePerSecond, threads, inFlightMessagesMax, true, messageLimit);
        }

        public LoadProfile withLimit(long messages) {
            return new LoadProfile(
                    target, bodyBytes, ratePerSecond, threads, inFlightMessagesMax, timestamped, messages);
        }
    }

    private final LoadProfile profile;
    private final List<Sender> senders;
    private final LoadStatistics counters;
    private final byte[][] bodies = new byte[BODY_COUNT][];
    private final Optional<Semaphore> inFlightPermits;
    private final AtomicLong nextSequence = new AtomicLong();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;
    private volatile boolean finishRequested;

    private LoadGenerator(LoadProfile profile, List<Sender> senders, LoadStatistics counters) {
        this.profile = profile;
        this.senders = List.copyOf(senders);
        this.counters = counters;
        this.inFlightPermits = profile.inFlightMessagesMax > 1
                ? Optional.of(new Semaphore(profile.inFlightMessagesMax))
                : Optional.empty();
        Random random = new Random(1);
        for (int i = 0; i < BODY_COUNT; i++) {
            bodies[i] = new byte[profile.bodyBytes];
            random.nextBytes(bodies[i]);
        }
    }

    /** Starts sending. The caller remains responsible for closing the senders. */
    public static LoadGenerator start(LoadProfile profile, List<Sender> senders, LoadStatistics counters) {
        LoadGenerator load = new LoadGenerator(profile, senders, counters);
        for (int i = 0; i < profile.threads; i++) {
            int number = i;
            Thread thread = new Thread(() -> load.send(number), "bench-sender-" + i);
            thread.setDaemon(true);
            load.threads.add(thread);
            thread.start();
        }
        return load;
    }

    private void send(int thread) {
        Sender sender = senders.get(thread % senders.size());
        try {
            if (profile.ratePerSecond > 0) {
                sendAtFixedRate(sender, thread);
            } else if (profile.inFlightMessagesMax == 1) {
                sendSequentially(sender);
            } else {
                sendUnthrottled(sender);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void sendUnthrottled(Sender sender) throws InterruptedException {
        Completion completion = (messages, failure) -> {
            inFlightPermits.ifPresent(permits -> permits.release(messages));
            if (failure == null) {
                counters.countCompleted(messages);
            } else if (!stopped) {
                counters.recordFailure(messages, failure);
            }
        };
        for (long number = nextSequence.getAndIncrement();
                !isFinished(number);
                number = nextSequence.getAndIncrement()) {
            if (inFlightPermits.isPresent()) {
                inFlightPermits.get().acquire();
            }
            submit(sender, number, body(number, System.nanoTime()), completion);
        }
    }

    private void sendSequentially(Sender sender) throws InterruptedException {
        for (long number = nextSequence.getAndIncrement();
                !isFinished(number);
                number = nextSequence.getAndIncrement()) {
            long startNanos = System.nanoTime();
            try {
                sender.sendAndWait(profile.target.topic(number), body(number, startNanos));
                counters.recordCompletion(startNanos);
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                if (!stopped) {
                    counters.recordFailure(1, e);
                }
            }
        }
    }

    /** Sends on a fixed schedule (open loop). Latency starts at the scheduled time, to include queueing delay. */
    private void sendAtFixedRate(Sender sender, int thread) throws InterruptedException {
        double periodNanos = TimeUnit.SECONDS.toNanos(1) * profile.threads / profile.ratePerSecond;
        long startNanos = System.nanoTime() + (long) (periodNanos * thread / profile.threads);
        for (long i = 0; !stopped; i++) {
            long dueNanos = startNanos + (long) (i * periodNanos);
            for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
                LockSupport.parkNanos(
                        periodNanos < SEND_BURST_INTERVAL_NANOS ? left + SEND_BURST_INTERVAL_NANOS : left);
            }
            long number = nextSequence.getAndIncrement();
            if (isFinished(number)) {
                return;
            }
            submit(sender, number, body(number, dueNanos), (messages, failure) -> {
                if (failure == null) {
                    counters.recordCompletion(dueNanos);
                } else if (!stopped) {
                    counters.recordFailure(messages, failure);
                }
            });
        }
    }

    private void submit(Sender sender, long number, byte[] body, Completion completion) throws InterruptedException {
        try {
            sender.send(profile.target.topic(number), profile.target.queue(number), body, completion);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            // Stopping the load interrupts threads that are blocked in a send, which is not a failure.
            if (!stopped) {
                completion.done(1, e);
            }
        }
    }

    private boolean isFinished(long number) {
        return stopped || finishRequested || (profile.messageLimit > 0 && number >= profile.messageLimit);
    }

    private byte[] body(long number, long dueNanos) {
        byte[] body = bodies[(int) (number % BODY_COUNT)];
        if (!profile.timestamped) {
            return body;
        }
        byte[] stamped = body.clone();
        ByteBuffer.wrap(stamped).putLong(dueNanos);
        return stamped;
    }

    /** Waits until the configured number of messages has been acknowledged or has failed. */
    public void awaitMessageLimit() throws Exception {
        for (Thread thread : threads) {
            thread.join();
        }
        for (Sender sender : senders) {
            sender.flush();
        }
        requireAnyMessageAcknowledged();
    }

    /** Stops sending, and waits for the outcome of the messages in flight. Their failures are counted. */
    public void finish() throws Exception {
        finishRequested = true;
        awaitMessageLimit();
    }

    /** Throws if no message was acknowledged, because the results would be meaningless. */
    void requireAnyMessageAcknowledged() throws Exception {
        if (counters.completedCount() == 0) {
            // Asynchronous sends can take long to fail, so a synchronous send throws the underlying error.
            senders.get(0).sendAndWait(profile.target.topic(0), body(0, System.nanoTime()));
            throw new IllegalStateException("no message was acknowledged while it was measured, and one was after that:"
                    + " measure for longer");
        }
    }

    /** Stops sending, without waiting for in-flight messages. */
    public void stop() {
        stopped = true;
        threads.forEach(Thread::interrupt);
        long deadlineNanos = System.nanoTime() + FINISH_TIMEOUT.toNanos();
        for (Thread thread : threads) {
            try {
                thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime())));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
