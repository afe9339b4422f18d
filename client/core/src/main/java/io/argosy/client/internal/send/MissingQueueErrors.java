package io.argosy.client.internal.send;

import static io.argosy.wire.name.ShellQuoting.quoteLastArgument;

import io.argosy.client.internal.CallFailure;
import io.argosy.proto.v2.Code;

/** Creates the exceptions for a topic that has no writable queue, or no queue with the requested index. */
public final class MissingQueueErrors {

    private MissingQueueErrors() {}

    public static CallFailure noWritableQueue(String topic) {
        return rejected(
                Code.FORBIDDEN,
                "topic " + topic + " has no writable queue; see 'argosy topic describe " + quoteLastArgument(topic)
                        + "'");
    }

    public static CallFailure noSuchQueue(int index, String topic, int queues) {
        return rejected(
                Code.BAD_REQUEST,
                "topic " + topic + " has " + queues + " queues as far as the name servers know, there is no queue "
                        + index + "; if it was created just now, try again");
    }

    private static CallFailure rejected(Code code, String message) {
        return new CallFailure(CallFailure.Kind.REFUSED, code.getNumber(), message);
    }
}
