/**
 * Retention while a broker group is held below feature level 21, where it has no start offsets and no history files. A trim then
 * deletes the messages of all topics, so the unread messages of protected topics are first saved in the state store (docs/adr/0056).
 */
@NullMarked
package io.argosy.broker.leader.retention.legacy;

import org.jspecify.annotations.NullMarked;
