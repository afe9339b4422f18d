package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CallerRunsWorkerTest {

    private static final long LONG_NANOS = Duration.ofSeconds(60).toNanos();

    private final WorkerThreadSignal signal = new WorkerThreadSignal();
    private final CallerRunsWorker shared =
            new CallerRunsWorker(signal, System::nanoTime, Duration.ofMillis(1).toNanos());
    private final Counting lane = new Counting();
    private final AtomicReference<Throwable> ended = new AtomicReference<>();
    private final Thread own = new Thread(() -> {
        try {
            signal.run(shared);
        } catch (RuntimeException e) {
            ended.set(e);
        }
    });

    /** Each turn takes all work there is. Only one at a time may be in it. */
    private static final class Counting implements SteppedWorker {
        private volatile long idleNanos = LONG_NANOS;
        final AtomicInteger steps = new AtomicInteger();
        final AtomicInteger work = new AtomicInteger();
        final List<Thread> turns = new ArrayList<>();
        private boolean inTurn;
        private int done;
        private volatile boolean over;
        private volatile boolean broken;
        private volatile boolean unfinished;

        @Override
        public long step() {
            assertThat(inTurn).isFalse();
            inTurn = true;
            steps.incrementAndGet();
            if (broken) {
                throw new IllegalStateException("broken");
            }
            int taken = work.get();
            if (taken > 0) {
                turns.add(Thread.currentThread());
            }
            done += taken;
            work.addAndGet(-taken);
            inTurn = false;
            return over ? ENDED : unfinished ? 0 : 1;
        }

        @Override
        public long idleNanos() {
            return idleNanos;
        }

        @Override
        public boolean hasWork() {
            return work.get() > 0 || over;
        }
    }

    private void sleepOwnThread() {
        own.start();
        await().until(() -> own.getState() == Thread.State.TIMED_WAITING);
    }

    @AfterEach
    void endOwnThread() throws InterruptedException {
        lane.over = true;
        shared.raise();
        own.join(60_000);
        assertThat(own.isAlive()).isFalse();
    }

    @Test
    void whoBringsWorkWhileTheOwnThreadSleepsTakesTheTurn() {
        shared.share(lane);
        sleepOwnThread();

        lane.work.incrementAndGet();
        shared.raise();

        assertThat(lane.turns).containsExactly(Thread.currentThread());
    }

    @Test
    void theOwnThreadIsWokenIfATurnOfOthersMakesSomethingDueBeforeItWouldWake() {
        shared.share(lane);
        sleepOwnThread();
        int before = lane.steps.get();
        lane.idleNanos = 0;

        shared.raise();

        await().until(() -> lane.steps.get() > before + 10);
    }

    @Test
    void aTurnThatLeftSomethingToDoIsFollowedByAnother() {
        shared.share(lane);
        lane.unfinished = true;

        assertThat(shared.step()).isZero();

        assertThat(lane.hasWork()).isFalse();
        assertThat(shared.hasWork()).isTrue();
    }

    @Test
    void noWorkIsLeftAndNoTwoTurnsOverlapWhoeverBringsIt() throws InterruptedException {
        shared.share(lane);
        sleepOwnThread();
        CountDownLatch start = new CountDownLatch(1);
        List<Thread> bringing = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Thread thread = new Thread(() -> {
                try {
                    start.await();
                } catch (InterruptedException e) {
                    return;
                }
                for (int j = 0; j < 50_000; j++) {
                    lane.work.incrementAndGet();
                    shared.raise();
                }
            });
            bringing.add(thread);
            thread.start();
        }

        start.countDown();
        for (Thread thread : bringing) {
            thread.join();
        }

        await().until(() -> lane.work.get() == 0);
        lane.over = true;
        shared.raise();
        own.join(60_000);
        assertThat(ended.get()).isNull();
        assertThat(lane.done).isEqualTo(200_000);
    }

    @Test
    void failureOnACallersThreadEndsTheWorkerThread() throws InterruptedException {
        shared.share(lane);
        sleepOwnThread();
        lane.broken = true;

        shared.raise();
        own.join(60_000);

        assertThat(ended.get()).hasMessage("broken");
        assertThatThrownBy(shared::step).hasMessage("broken");
    }
}
