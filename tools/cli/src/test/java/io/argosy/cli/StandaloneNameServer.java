package io.argosy.cli;

import io.argosy.embedded.DevPorts;
import io.argosy.namesrv.Namesrv;
import io.argosy.namesrv.NamesrvConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A name server in this process, for tests that start their brokers by themselves. */
public final class StandaloneNameServer {

    private StandaloneNameServer() {}

    /** @return the new file that all processes of the cluster share */
    public static Path secretFile(Path directory) throws IOException {
        return Files.writeString(directory.resolve("cluster.secret"), "5".repeat(64));
    }

    public static Namesrv start(DevPorts ports, Path secret) throws Exception {
        NamesrvConfig defaults = NamesrvConfig.forEmbeddedServer(secret);
        return Namesrv.startForNewCluster(new NamesrvConfig(
                ports.namesrvAt(0),
                ports.namesrvAt(1),
                ports.namesrvAt(2),
                secret,
                defaults.scanInterval(),
                defaults.routeExpiry(),
                defaults.tls(),
                true));
    }
}
