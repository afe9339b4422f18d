/**
 * The client processes of a chaos run. They send and consume messages and record every event in a history file until
 * they are stopped or killed.
 */
@NullMarked
package io.argosy.chaos.load;

import org.jspecify.annotations.NullMarked;
