package io.argosy.wire.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;

/** Skips the current test if this host lacks a capability, and names that capability. */
public final class Host {

    private Host() {}

    /** @param feature the part of Linux that the test uses, such as "setsid and /proc" */
    public static void assumeLinux(String feature) {
        assumeTrue(
                System.getProperty("os.name").equals("Linux") && Files.exists(Path.of("/proc/self/stat")),
                "needs Linux for " + feature);
    }
}
