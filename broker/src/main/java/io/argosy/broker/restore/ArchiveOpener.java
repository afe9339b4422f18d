package io.argosy.broker.restore;

import io.argosy.archive.Archive;
import java.io.IOException;

/**
 * Opens the backup. Each call reads the encryption key file again, so that a running standby picks up a rotated key.
 */
@FunctionalInterface
public interface ArchiveOpener {

    Archive open() throws IOException;
}
