/**
 * The chaos test for retention (scenario S17). One topic fills the log five times over while leaders are killed
 * and a new replica joins from a snapshot. Two quiet topics have stopped consumer groups, which must afterwards read
 * every message.
 */
@NullMarked
package io.argosy.chaos.flood;

import org.jspecify.annotations.NullMarked;
