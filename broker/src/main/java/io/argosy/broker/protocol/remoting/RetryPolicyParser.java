package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RemotingResponseCode.invalidRequestError;

import io.argosy.proto.v1.ConfigureGroupRequest.Delays;
import io.argosy.server.remoting.RemotingJson;
import java.util.List;
import java.util.Optional;

/** Converts the {@code groupRetryPolicy} of {@code mqadmin updateSubGroup} to the retry delays of a consumer group. */
final class RetryPolicyParser {

    /** The maximum number of retry delays. The last delay applies to all further attempts. */
    private static final int DELAYS_MAX = 64;

    private RetryPolicyParser() {}

    /** Empty if the policy specifies no delays, which is what admin tools send by default. */
    static Optional<Delays> delays(RemotingJson policy) {
        Delays delays = policy.text("type").filter("EXPONENTIAL"::equals).isPresent()
                ? exponentialDelays(policy.getObject("exponentialRetryPolicy"))
                : customDelays(policy.getObject("customizedRetryPolicy"));
        return Optional.of(delays).filter(found -> found.getMillisCount() > 0);
    }

    private static Delays customDelays(RemotingJson policy) {
        Delays.Builder delays = Delays.newBuilder();
        if (policy.members().get("next") instanceof List<?> values) {
            for (Object value : values) {
                if (!(value instanceof Number millis)) {
                    throw invalidRequestError("each retry delay must be a number of milliseconds");
                }
                delays.addMillis(millis.longValue());
            }
        }
        return delays.build();
    }

    private static Delays exponentialDelays(RemotingJson policy) {
        long initialMillis = policy.getLong("initial");
        long maxMillis = policy.getLong("max");
        long multiplier = policy.getLong("multiplier");
        if (initialMillis < 1 || maxMillis < 1 || multiplier < 1) {
            throw invalidRequestError(
                    "an exponential retry policy needs positive values for initial, max and multiplier");
        }
        Delays.Builder delays = Delays.newBuilder();
        for (int retry = 0; retry < DELAYS_MAX; retry++) {
            long millis = (long) Math.min((double) maxMillis, initialMillis * Math.pow((double) multiplier, retry));
            delays.addMillis(millis);
            if (millis == maxMillis || multiplier == 1) {
                break;
            }
        }
        return delays.build();
    }
}
