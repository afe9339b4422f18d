package io.argosy.archive;

import java.util.UUID;

/** The parent of a timeline, and the index of the last entry that the two have in common. */
public record ForkPoint(UUID timeline, long index) {}
