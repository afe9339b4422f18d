package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.TimerInfo;
import io.argosy.server.remoting.ImportedContent;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.name.ShellQuoting;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A timer that its producer has recalled in RocketMQ after the seal, which does not reject recalls. Argosy may have imported it before. */
record LateRecall(Migration migration, String brokerGroup, String topic, long dueMillis, StoredRemotingMessage timer) {

    /** Returns a sentence with the remedy if Argosy is going to deliver the message. Warns if it has done so. */
    Optional<String> problem() {
        List<FoundMessage> copies = copies();
        if (isPending(copies)) {
            return Optional.of(subject() + ", but is pending in Argosy; before " + Instant.ofEpochMilli(dueMillis)
                    + ", repeat 'argosy migrate rocketmq cut-over " + ShellQuoting.quoteLastArgument(topic) + "'");
        }
        if (copies.stream().anyMatch(copy -> copy.hasOffset() && copy.getStoredMillis() >= dueMillis)) {
            migration.notes().accept("warning: " + subject() + ", but Argosy has delivered it");
        }
        return Optional.empty();
    }

    /** Recalls the message in Argosy too, if it is pending there. */
    void repeatInArgosy() {
        if (!isPending(copies())) {
            return;
        }
        String firstKey = ImportedContent.properties(timer)
                .getOrDefault(RemotingProperties.KEYS, "")
                .split(" ", -1)[0];
        List<TimerInfo> listed = migration.target().nextTimers(brokerGroup, topic, firstKey).stream()
                .filter(each -> each.getMessageId().equals(timer.id()) && each.getDueMillis() == dueMillis)
                .toList();
        if (listed.isEmpty() && isPending(copies())) {
            throw CommandFailure.failed(
                    subject() + ", but Argosy can recall it only when fewer delayed messages precede"
                            + " it; repeat the command shortly before " + Instant.ofEpochMilli(dueMillis));
        }
        for (TimerInfo each : listed) {
            if (migration.target().recall(brokerGroup, each)) {
                migration.notes().accept(subject() + ", and is now recalled in Argosy too");
            }
        }
    }

    private List<FoundMessage> copies() {
        return migration.target().messagesWithId(brokerGroup, topic, timer.id());
    }

    /** IDs can repeat, and a recall applies only to one delivery time. */
    private boolean isPending(List<FoundMessage> copies) {
        return copies.stream().anyMatch(copy -> copy.hasDueMillis() && copy.getDueMillis() == dueMillis);
    }

    private String subject() {
        return "message " + timer.id() + " of topic " + topic + " was recalled in RocketMQ after the seal";
    }
}
