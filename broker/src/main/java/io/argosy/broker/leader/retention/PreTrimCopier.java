package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.pending.PendingMessageReader;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the messages that must survive a trim from the log into the state store: delayed and uncommitted transactional
 * messages ({@link PendingCopySource}), and below feature level 21 also unread ones. It runs
 * on the leader, works in log order, and proposes one command at a time. It keeps no progress of its own, so the next
 * run, or the next leader, resumes from the replicated state.
 *
 * <p>Copying must not delay sends, but it must outpace them, or the log would fill up. Each command is therefore twice
 * as large as what other commands added to the log during the previous one. While that is little, commands are small,
 * and each is followed by a pause as long as the command took.
 */
public final class PreTrimCopier {

    private static final Logger log = LoggerFactory.getLogger(PreTrimCopier.class);

    static final long BYTES_PER_COPY_STEP_MIN = 256 << 10;
    public static final long BYTES_PER_COPY_STEP_MAX = 8 << 20;

    private final CommandProposer proposer;
    private final ReplicatedState state;
    private final CopySource pendingMessageSource;
    private final Executor workers;
    private final MonotonicScheduler timers;

    private volatile Optional<String> problem = Optional.empty();

    /**
     * Creates the copier.
     *
     * @param workers the threads that may read the state store and the log
     */
    public PreTrimCopier(
            CommandProposer proposer,
            ReplicatedState state,
            PendingMessageReader pendingReader,
            Executor workers,
            MonotonicScheduler timers,
            InstantSource clock) {
        this.proposer = proposer;
        this.state = state;
        this.pendingMessageSource = new PendingCopySource(state.pending(), pendingReader, clock);
        this.workers = workers;
        this.timers = timers;
    }

    /** Returns why the last run could not read a message that it had to copy. Callable from any thread. */
    Optional<String> problem() {
        return problem;
    }

    /** Returns the threads that may read the state store and the log. */
    public Executor workers() {
        return workers;
    }

    /**
     * Copies the messages that must survive a trim up to the given index. May block on disk I/O.
     *
     * @param others the sources besides that of the pending messages
     * @param bytesMax the number of log bytes after which copying stops; at least one message or batch is copied
     * @param onDone called once, on a thread that may read the state store, with the index up to which the log can now be
     *     trimmed; this is {@code upToIndex} unless copying stopped early
     */
    public void copy(long upToIndex, List<CopySource> others, long bytesMax, LongConsumer onDone) {
        long trimIndex = state.queues().trimIndex();
        List<SourceProgress> sources = Stream.concat(Stream.of(pendingMessageSource), others.stream())
                .map(source -> new SourceProgress(source, trimIndex))
                .toList();
        new CopyRun(sources, upToIndex, bytesMax, onDone).copyNext();
    }

    /** How far one source has come in a run. */
    private static final class SourceProgress {
        final CopySource source;
        long trimmableUpToIndex;
        boolean started;

        SourceProgress(CopySource source, long trimmableUpToIndex) {
            this.source = source;
            this.trimmableUpToIndex = trimmableUpToIndex;
        }
    }

    /** The copying before one trim. Its steps run one after another, on changing threads. */
    private final class CopyRun {

        private final List<SourceProgress> sources;
        private final LongConsumer onDone;
        private long upToIndex;
        private long bytesLeft;
        private long stepBytes = BYTES_PER_COPY_STEP_MIN;
        private Optional<String> detectedProblem = Optional.empty();

        CopyRun(List<SourceProgress> sources, long upToIndex, long bytesMax, LongConsumer onDone) {
            this.sources = sources;
            this.upToIndex = upToIndex;
            this.bytesLeft = bytesMax;
            this.onDone = onDone;
        }

        /** Advances the source that holds the trim back the most, until a command is needed or the run is over. */
        void copyNext() {
            SourceProgress last = slowestSource();
            while (last.trimmableUpToIndex < upToIndex && (bytesLeft > 0 || !last.started)) {
                long startNanos = timers.nanoTime();
                long startLogBytes = logBytes();
                CopySource.Step step = last.source.nextCopyStep(
                        last.trimmableUpToIndex + 1, upToIndex, Math.max(1, Math.min(stepBytes, bytesLeft)));
                last.started = true;
                last.trimmableUpToIndex = Math.max(last.trimmableUpToIndex, step.trimmableIndexBeforeCopy());
                if (step.problem().isPresent()) {
                    detectedProblem = step.problem();
                    upToIndex = Math.min(upToIndex, step.trimmableIndexAfterCopy());
                }
                if (step.command().isPresent()) {
                    propose(last, step, startNanos, startLogBytes);
                    return;
                }
                last.trimmableUpToIndex = step.trimmableIndexAfterCopy();
                last = slowestSource();
            }
            finish();
        }

        private void propose(SourceProgress source, CopySource.Step step, long startNanos, long startLogBytes) {
            proposer.propose(
                    step.command().orElseThrow(),
                    outcome -> workers.execute(() -> {
                        // SAVE has the result false if the saved messages changed after the command was built.
                        if (!(outcome instanceof Outcome.Done<Object> done) || Boolean.FALSE.equals(done.result())) {
                            log.warn(
                                    "messages were not copied before a trim, retrying at the next check result={}",
                                    outcome);
                            finish();
                            return;
                        }
                        source.trimmableUpToIndex = step.trimmableIndexAfterCopy();
                        bytesLeft -= step.bytes();
                        adjustStepSize(logBytes() - startLogBytes - step.bytes(), timers.nanoTime() - startNanos);
                    }));
        }

        private void adjustStepSize(long othersBytes, long tookNanos) {
            stepBytes = Math.max(BYTES_PER_COPY_STEP_MIN, Math.min(BYTES_PER_COPY_STEP_MAX, 2 * othersBytes));
            if (stepBytes == BYTES_PER_COPY_STEP_MIN
                    && bytesLeft > 0
                    && slowestSource().trimmableUpToIndex < upToIndex) {
                timers.schedule(tookNanos, () -> workers.execute(this::copyNext));
            } else {
                copyNext();
            }
        }

        private void finish() {
            if (!detectedProblem.equals(problem)) {
                detectedProblem.ifPresent(text -> log.error("{}", text));
                problem = detectedProblem;
            }
            onDone.accept(Math.min(upToIndex, slowestSource().trimmableUpToIndex));
        }

        private SourceProgress slowestSource() {
            return sources.stream()
                    .min(Comparator.comparingLong(progress -> progress.trimmableUpToIndex))
                    .orElseThrow();
        }

        private long logBytes() {
            return proposer.raft().status().logBytes();
        }
    }
}
