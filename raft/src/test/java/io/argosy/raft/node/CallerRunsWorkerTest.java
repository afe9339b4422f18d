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

    private static final long LONG_WAIT_NANOS = Duration.ofSeconds(60).toNanos();

    private final WorkerThreadSignal signal = new WorkerThreadSignal();
    private final CallerRunsWorker runner =
            new CallerRunsWorker(signal, System::nanoTime, Duration.ofMillis(1).toNanos());
    private final CountingWorker worker = new CountingWorker();
    private final AtomicReference<Throwable> exitCause = new AtomicReference<>();
    private final Thread workerThread = new Thread(() -> {
        try {
            signal.runWorker(runner);
        } catch (RuntimeException e) {
            exitCause.set(e);
        }
    });

    /** Each turn takes all work there is. Only one at a time may be in it. */
    private static final class CountingWorker implements SteppedWorker {
        private volatile long idleNanos = LONG_WAIT_NANOS;
        final AtomicInteger stepCount = new AtomicInteger();
        final AtomicInteger pendingWork = new AtomicInteger();
        final List<Thread> stepThreads = new ArrayList<>();
        private boolean inStep;
        private int completedWork;
        private volatile boolean finished;
        private volatile boolean throwsInStep;
        private volatile boolean requestsAnotherStep;

        @Override
        public long step() {
            assertThat(inStep).isFalse();
            inStep = true;
            stepCount.incrementAndGet();
            if (throwsInStep) {
                throw new IllegalStateException("broken");
            }
            int taken = pendingWork.get();
            if (taken > 0) {
                stepThreads.add(Thread.currentThread());
            }
            completedWork += taken;
            pendingWork.addAndGet(-taken);
            inStep = false;
            return finished ? WORKER_STOPPED : requestsAnotherStep ? 0 : 1;
        }

        @Override
        public long idleNanos() {
            return idleNanos;
        }

        @Override
        public boolean hasWork() {
            return pendingWork.get() > 0 || finished;
        }
    }

    private void parkWorkerThread() {
        workerThread.start();
        await().until(() -> workerThread.getState() == Thread.State.TIMED_WAITING);
    }

    @AfterEach
    void stopWorkerThread() throws InterruptedException {
        worker.finished = true;
        runner.signal();
        workerThread.join(60_000);
        assertThat(workerThread.isAlive()).isFalse();
    }

    @Test
    void workRunsOnTheCallerThreadWhileTheWorkerThreadIsParked() {
        runner.setWorker(worker);
        parkWorkerThread();

        worker.pendingWork.incrementAndGet();
        runner.signal();

        assertThat(worker.stepThreads).containsExactly(Thread.currentThread());
    }

    @Test
    void workerThreadIsWokenIfACallerSchedulesEarlierWork() {
        runner.setWorker(worker);
        parkWorkerThread();
        int before = worker.stepCount.get();
        worker.idleNanos = 0;

        runner.signal();

        await().until(() -> worker.stepCount.get() > before + 10);
    }

    @Test
    void workerThatRequestsAnotherStepIsRescheduledImmediately() {
        runner.setWorker(worker);
        worker.requestsAnotherStep = true;

        assertThat(runner.step()).isZero();

        assertThat(worker.hasWork()).isFalse();
        assertThat(runner.hasWork()).isTrue();
    }

    @Test
    void concurrentCallersLoseNoWorkAndStepsNeverOverlap() throws InterruptedException {
        runner.setWorker(worker);
        parkWorkerThread();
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
                    worker.pendingWork.incrementAndGet();
                    runner.signal();
                }
            });
            bringing.add(thread);
            thread.start();
        }

        start.countDown();
        for (Thread thread : bringing) {
            thread.join();
        }

        await().until(() -> worker.pendingWork.get() == 0);
        worker.finished = true;
        runner.signal();
        workerThread.join(60_000);
        assertThat(exitCause.get()).isNull();
        assertThat(worker.completedWork).isEqualTo(200_000);
    }

    @Test
    void failureOnACallersThreadEndsTheWorkerThread() throws InterruptedException {
        runner.setWorker(worker);
        parkWorkerThread();
        worker.throwsInStep = true;

        runner.signal();
        workerThread.join(60_000);

        assertThat(exitCause.get()).hasMessage("broken");
        assertThatThrownBy(runner::step).hasMessage("broken");
    }
}
