package io.argosy.archive;

import java.util.UUID;

/** Reports a timeline that was sealed and later deleted. Another broker group has replaced its owner. */
public final class ExpiredTimelineException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    ExpiredTimelineException(UUID timeline) {
        super("The backup timeline " + timeline + " was sealed and has expired.");
    }
}
