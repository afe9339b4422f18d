package io.argosy.broker.leader.retention;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.consume.ConsumerProgressWorkload;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.proto.v2.Message;
import java.time.Duration;
import java.util.List;

/** A single replica whose retention runs on the calling thread. Topics are addressed by ID. */
abstract class HistoryFixture {

    static final int LIMIT_BYTES = 2_000_000;
    static final int MESSAGE_BYTES = LIMIT_BYTES / 500;
    static final Duration THREE_DAYS = Duration.ofDays(3);
    static final Duration FOREVER = TopicLimits.RETENTION_FOREVER;
    private static final int SETTLING_CHECKS_MAX = 300;

    LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private long limitBytes = LIMIT_BYTES;
    PreTrimHook beforeDeletion = (losses, full, then) -> then.run();
    LogRetention retention = newRetention();
    private int sequence;

    private LogRetention newRetention() {
        return leader.retention(
                limitBytes,
                (int) (limitBytes / 32),
                (losses, full, then) -> beforeDeletion.beforeTrim(losses, full, then));
    }

    void setLimit(long bytes) {
        limitBytes = bytes;
        retention = newRetention();
    }

    void restart() {
        leader = TrimFixture.restart(leader);
        retention = newRetention();
    }

    long now() {
        return leader.nowMillis.get();
    }

    int createTopic(String name, int queues, Duration period) {
        return createTopic(name, queues, period, FullLogPolicy.DELETE_OLDEST);
    }

    int createTopic(String name, int queues, Duration period, FullLogPolicy whenFull) {
        leader.commit(new CreateTopic(now(), name, queues, period, whenFull, TopicType.NORMAL));
        return leader.topics.topic(name).orElseThrow().topicId();
    }

    PublishBatch batch(int topicId, int queueId, int messages, int bodyBytes) {
        ByteString[] all = new ByteString[messages];
        for (int i = 0; i < messages; i++) {
            all[i] = Message.newBuilder()
                    .setSystemProperties(propertiesWithId("M" + (1_000_000 + ++sequence))
                            .addAllKeys(messages > 1 ? List.of("key" + i % 10) : List.of()))
                    .setBody(ByteString.copyFrom(new byte[bodyBytes]))
                    .build()
                    .toByteString();
        }
        var batch = new PublishBatch.Builder(
                topicId, queueId, now(), PublishBatch.ClientHash.NONE, messages, messages * all[0].size());
        for (ByteString message : all) {
            batch.add(message.asReadOnlyByteBuffer(), 0, message.size(), 0);
        }
        return batch.build();
    }

    /** Stores single messages in queue 0, without checking retention. */
    void store(int topicId, int messages) {
        for (int i = 0; i < messages; i++) {
            leader.commit(batch(topicId, 0, 1, MESSAGE_BYTES - 100));
        }
    }

    /** Sends a percentage of the default limit to queue 0, and checks retention as the broker does. No send may be rejected. */
    void send(int topicId, int percent) {
        for (int i = 0; i < 5 * percent; i++) {
            store(topicId, 1);
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }
    }

    void consumeUpTo(int topicId, long offset) {
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", topicId, 0, offset));
    }

    void truncate(int topicId, int queueId, long offset) {
        leader.commit(new DeleteBefore(now(), List.of(new DeleteBefore.StartOffset(topicId, queueId, offset))));
    }

    /** Lets the time pass, and checks retention until it proposes nothing more. */
    void settleAfter(Duration time) {
        leader.nowMillis.addAndGet(time.toMillis());
        for (int checks = 0, idle = 0; idle < 3; checks++) {
            assertThat(checks).as("checks until retention is idle").isLessThan(SETTLING_CHECKS_MAX);
            long before = leader.raft.status().lastIndex();
            leader.machine.flush();
            leader.nowMillis.addAndGet(5000);
            retention.check();
            idle = leader.raft.status().lastIndex() == before ? idle + 1 : 0;
        }
    }

    void settle() {
        settleAfter(Duration.ZERO);
    }

    List<StoredMessage> messages(int topicId) {
        return leader.messages(topicId, 0);
    }

    long startOffset(int topicId) {
        return leader.queues.minOffset(topicId, 0);
    }

    List<HistoryFile> files() {
        return List.copyOf(leader.state.history().manifest().files().values());
    }

    long usedBytes() {
        return leader.raft.status().logBytes() + leader.state.localHistory().sizeBytes();
    }

    /** Asserts that the disk holds the live files, and no other file or draft. */
    void assertNothingLeaked() {
        assertThat(files()).allMatch(file -> file.state() == HistoryFile.State.LIVE);
        assertThat(leader.disk.list(LeaderFixture.HISTORY_PATH))
                .containsExactlyInAnyOrderElementsOf(
                        files().stream().map(file -> file.name().toString()).toList());
    }
}
