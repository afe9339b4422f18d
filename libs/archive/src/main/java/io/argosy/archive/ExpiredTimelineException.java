package io.argosy.archive;

import java.util.UUID;

/**
 * Thrown for a backup timeline (log history) that was closed to writes and later deleted. The broker group that wrote
 * the timeline has been replaced by another broker group.
 */
public final class ExpiredTimelineException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    ExpiredTimelineException(UUID timeline) {
        super("The backup timeline " + timeline + " was sealed and has expired.");
    }
}
