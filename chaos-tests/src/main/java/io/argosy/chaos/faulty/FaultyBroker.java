package io.argosy.chaos.faulty;

import io.argosy.broker.BrokerMain;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Starts a regular broker with a disk and a clock into which {@link FaultControlFile} can inject faults. */
public final class FaultyBroker {

    /** The system property that, if true, makes the disk lose unsynced writes when the process is killed. */
    public static final String LOSE_UNSYNCED_PROPERTY = "argosy.chaos.forgetful";

    private FaultyBroker() {}

    /** Returns the environment variables that make the start scripts run this class instead of the regular broker. */
    public static Map<String, String> environment() {
        try {
            Path classes = Path.of(FaultyBroker.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            String classPath = classes.toAbsolutePath().toString();
            return Map.of("CHAOS_BROKER_MAIN", FaultyBroker.class.getName(), "CHAOS_CLASSES", classPath);
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    public static void main(String[] args) {
        List<String> words = Arrays.asList(args);
        FaultControlFile faults = new FaultControlFile(Path.of(words.get(words.indexOf("--config") + 1)));
        Disk disk = new FileSystemDisk();
        if (Boolean.getBoolean(LOSE_UNSYNCED_PROPERTY)) {
            disk = new PowerLossDisk(disk, new Random());
        }
        BrokerMain.run(args, new FaultyDisk(disk, faults), new ShiftedClock(faults));
    }
}
