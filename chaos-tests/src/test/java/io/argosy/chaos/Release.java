package io.argosy.chaos;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/** Earlier releases whose brokers can run beside current brokers. */
enum Release {
    /** With users, quotas and an audit, and the cluster secret as it was first used. */
    LEVEL_7(7),

    /** The last release whose push leases always last three hours. */
    LEVEL_10(10),

    /** With continuous backup, and topic reserves. */
    LEVEL_16(16),

    /** With Kafka clients, priorities and expiry. It includes its name server and its Java client. */
    LEVEL_20(20),

    /** With history files, compaction and Kafka transactions. It includes its name server and its Java client. */
    LEVEL_21(21),

    /** With partition maps, transaction branches and token logins. It includes its name server and its Java client. */
    LEVEL_22(22);

    final int featureLevel;

    Release(int featureLevel) {
        this.featureLevel = featureLevel;
    }

    /** Returns a jar with their classes, for {@code CHAOS_RELEASE}. */
    Path unpack() throws IOException {
        return unpackJar("broker");
    }

    /** Returns the client's jar, which needs the protocol classes of {@link #unpack}. */
    Path unpackClient() throws IOException {
        return unpackJar("client");
    }

    private Path unpackJar(String name) throws IOException {
        String directory = "release-" + featureLevel;
        String resource = "/" + directory + "/" + name + ".jar.gz";
        Path work = Files.createDirectories(TestCluster.workPath());
        Path jar = Files.createTempFile(work, directory, ".jar");
        try (InputStream packed =
                Objects.requireNonNull(Release.class.getResourceAsStream(resource), resource + " is missing")) {
            Files.write(jar, new GZIPInputStream(packed).readAllBytes());
        }
        return jar;
    }
}
