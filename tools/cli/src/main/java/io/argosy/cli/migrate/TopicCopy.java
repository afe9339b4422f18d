package io.argosy.cli.migrate;

import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.cli.migrate.CopyProgress.Position;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.wire.name.ShellQuoting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** A topic whose import has begun in all its broker groups. The parts are in the order of the layout. */
record TopicCopy(String name, CopyLayout layout, List<TargetTopic> parts) {

    List<QueueCopy> queues() {
        List<QueueCopy> queues = new ArrayList<>();
        for (int i = 0; i < parts.size(); i++) {
            TargetTopic part = parts.get(i);
            Map<Integer, Position> progress = CopyProgress.of(part).queues();
            int queueId = 0;
            for (Segment segment : layout.parts().get(i).segments()) {
                for (int sourceId = 0; sourceId < segment.queueCount(); sourceId++) {
                    queues.add(new QueueCopy(
                            new Origin(segment.broker(), new SourceQueue(name, sourceId)),
                            part,
                            queueId,
                            progress.getOrDefault(queueId, Position.START),
                            layout.beginMillis()));
                    queueId++;
                }
            }
        }
        return queues;
    }

    /** Returns whether some part is still closed to clients. */
    boolean isClosed() {
        return parts.stream().anyMatch(part -> part.info().getImporting());
    }

    /** Returns the remedy for a copy that cannot be cut over. */
    String restartAdvice() {
        return restartAdvice(name);
    }

    static String restartAdvice(String name) {
        return "run 'argosy migrate rocketmq abandon " + ShellQuoting.quoteLastArgument(name) + "', and copy it again";
    }

    static List<QueueCopy> queuesOf(Collection<TopicCopy> topics) {
        return topics.stream().flatMap(topic -> topic.queues().stream()).toList();
    }
}
