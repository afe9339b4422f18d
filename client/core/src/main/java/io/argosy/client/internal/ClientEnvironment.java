package io.argosy.client.internal;

import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/**
 * The client's sources of time, connections and randomness, which tests replace with simulated ones.
 *
 * @param random a thread-safe generator, from which producer IDs are drawn
 */
public record ClientEnvironment(ClientScheduler scheduler, ChannelFactory channelFactory, RandomGenerator random) {

    /** Returns the environment that uses the system clock and the real network. */
    public static ClientEnvironment createDefault(ClientSettings settings) {
        return new ClientEnvironment(new TimerThread(), new NettyChannelFactory(settings), new SecureRandom());
    }
}
