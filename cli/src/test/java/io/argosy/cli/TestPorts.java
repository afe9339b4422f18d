package io.argosy.cli;

import io.argosy.embedded.DevPorts;
import java.util.stream.IntStream;

/**
 * Free ports for a cluster. Each process that tests has its own hundreds, so that none takes what another found. Maven
 * numbers the processes of all modules together, and up to eight of them run at once.
 */
public final class TestPorts {

    private TestPorts() {}

    public static DevPorts free() {
        int process = Integer.getInteger("argosy.fork", 0) % 8;
        return IntStream.range(0, 15)
                .mapToObj(eight -> DevPorts.from(20_000 + (8 * eight + process) * 100))
                .filter(ports -> ports.taken().isEmpty())
                .findFirst()
                .orElseThrow();
    }
}
