package io.argosy.broker.leader.consume;

import static java.util.Objects.requireNonNull;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.topic.TopicView;
import org.jspecify.annotations.Nullable;

/** Resolves the queues of a request, and checks a topic only once for its adjacent queues. Not thread-safe. */
final class AuthorizedTopicLookup {

    private final TopicAccessChecker topicAccess;
    private final Caller caller;
    private final Use use;

    // The last name, and either its topic or its error.
    private @Nullable String name;
    private @Nullable TopicView topic;
    private @Nullable BrokerError error;

    AuthorizedTopicLookup(TopicAccessChecker topicAccess, Caller caller, Use use) {
        this.topicAccess = topicAccess;
        this.caller = caller;
        this.use = use;
    }

    /** Returns the queue's topic, or throws a {@link BrokerError} if the caller cannot use the queue. */
    TopicView topicOf(QueueName queue) {
        if (!queue.topic().equals(name)) {
            try {
                topic = topicAccess.requireAuthorizedTopic(caller, use, queue.topic());
            } catch (BrokerError e) {
                topic = null;
                error = e;
            }
            name = queue.topic();
        }
        if (topic == null) {
            throw requireNonNull(error);
        }
        if (!topic.hasQueue(queue.queueId())) {
            throw new BrokerError(ErrorCode.NOT_FOUND, "the topic has no such queue");
        }
        return topic;
    }
}
