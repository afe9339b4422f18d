package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.Release;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Batches pending messages that are ready to be enqueued into as few {@link Release} commands as possible. Each command
 * targets one queue.
 */
public final class Releases {

    private static final int ENTRY_BYTES = 256 << 10;
    private static final int ENTRY_MESSAGES = 1000;

    private record Queue(int topicId, int queueId) {}

    private static final class Group {
        private final List<WaitingMessage> messages = new ArrayList<>();
        private int bytes;
    }

    private final long nowMillis;
    private final BiConsumer<Release, List<WaitingMessage>> made;
    private final Map<Queue, Group> groups = new LinkedHashMap<>();

    /** @param made receives each finished command together with its messages */
    public Releases(long nowMillis, BiConsumer<Release, List<WaitingMessage>> made) {
        this.nowMillis = nowMillis;
        this.made = made;
    }

    public void add(WaitingMessage message) {
        Queue queue = new Queue(message.topicId(), message.queueId());
        Group group = groups.computeIfAbsent(queue, first -> new Group());
        group.messages.add(message);
        group.bytes += message.bytes().remaining();
        if (group.messages.size() == ENTRY_MESSAGES || group.bytes >= ENTRY_BYTES) {
            groups.remove(queue);
            make(queue, group);
        }
    }

    /** Emits commands for all partially filled batches. */
    public void end() {
        groups.forEach(this::make);
        groups.clear();
    }

    private void make(Queue queue, Group group) {
        PublishBatch.Builder batch = new PublishBatch.Builder(
                queue.topicId, queue.queueId, nowMillis, ClientHash.NONE, group.messages.size(), group.bytes);
        for (WaitingMessage message : group.messages) {
            batch.add(
                    message.bytes(), message.bytes().position(), message.bytes().remaining(), message.tagHash());
        }
        List<Long> tickets = group.messages.stream().map(WaitingMessage::ticket).toList();
        made.accept(new Release(nowMillis, new Release.Due(tickets), batch.build()), group.messages);
    }
}
