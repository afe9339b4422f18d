package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.PublishSettings;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.StoredQueueList;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/** The inputs of the pure space rules. */
abstract class SpaceFixture {

    static final long LIMIT_BYTES = 10_000;
    static final long POOL_BYTES = LIMIT_BYTES / 10;
    static final List<String> NAMESPACE_PREFIXES = List.of("", "a%", "b%");

    final List<Topic> topics = new ArrayList<>();
    final Map<String, Long> reserveLimits = new HashMap<>();
    final Map<String, Long> storageLimits = new HashMap<>();
    Namespaces namespaces = Namespaces.of(List.of("a", "b"));
    boolean hasHistoryFiles = true;

    final class Topic {
        final int id = topics.size() + 1;
        final String name;
        long readBytes;
        long unreadBytes;
        long pendingBytes;
        long reserveBytes;
        boolean refuses;
        boolean forever;
        boolean deleted;
        CompactionPolicy compaction = CompactionPolicy.NONE;

        Topic(String name, long readBytes, long unreadBytes) {
            this.name = name;
            this.readBytes = readBytes;
            this.unreadBytes = unreadBytes;
            topics.add(this);
        }

        long bytes() {
            return readBytes + unreadBytes;
        }

        TopicView view() {
            return new TopicView(
                    name,
                    id,
                    1,
                    forever ? TopicLimits.RETENTION_FOREVER : Duration.ofDays(3),
                    refuses ? FullLogPolicy.REFUSE : FullLogPolicy.DELETE_OLDEST,
                    TopicType.NORMAL,
                    TopicPermission.READ_WRITE,
                    0,
                    0,
                    RetentionGracePeriod.NONE,
                    deleted ? 1 : 0,
                    reserveBytes,
                    PublishSettings.NONE,
                    /* pinned= */ false,
                    RetentionSizeLimit.NONE,
                    compaction,
                    StoredQueueList.NONE,
                    Optional.empty(),
                    /* importEndIndex= */ 0,
                    TopicSettings.NONE);
        }

        TopicBacklog backlog() {
            boolean any = unreadBytes > 0;
            return new TopicBacklog(
                    view(),
                    bytes(),
                    bytes(),
                    bytes(),
                    unreadBytes,
                    pendingBytes,
                    FinishedMessages.NONE,
                    List.of(),
                    false,
                    false,
                    any ? Map.of(0, 0L) : Map.of(),
                    Optional.of("slow").filter(group -> any),
                    new MostLaggingGroup(() -> Optional.of("slow").filter(group -> any)),
                    any ? 1 : TopicBacklog.NOTHING_UNREAD,
                    0,
                    Optional.empty(),
                    ResourceNames.isTraceTopic(name));
        }
    }

    StorageLimits limits() {
        return new StorageLimits(
                LIMIT_BYTES,
                POOL_BYTES,
                new NamespaceReserves(namespaces, reserveLimits, storageLimits),
                hasHistoryFiles);
    }

    List<TopicBacklog> backlogs() {
        return topics.stream().map(Topic::backlog).toList();
    }

    void forRandomTopics(Consumer<Random> check) {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            topics.clear();
            for (int left = 1 + random.nextInt(20); left > 0; left--) {
                Topic topic = new Topic(
                        NAMESPACE_PREFIXES.get(random.nextInt(3)) + "t" + left,
                        random.nextInt(1 << random.nextInt(14)),
                        random.nextInt(1 << random.nextInt(12)));
                topic.reserveBytes = random.nextInt(6) == 0 ? random.nextInt(600) : 0;
                topic.refuses = random.nextInt(4) == 0;
                topic.forever = random.nextInt(10) == 0;
                topic.deleted = random.nextInt(20) == 0;
            }
            try {
                check.accept(random);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }
}
