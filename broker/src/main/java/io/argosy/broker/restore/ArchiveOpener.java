package io.argosy.broker.restore;

import io.argosy.archive.Archive;
import java.io.IOException;

/** Opens the backup with the keys that are in the key file now, so that a standby survives a key rotation. */
@FunctionalInterface
public interface ArchiveOpener {

    Archive open() throws IOException;
}
