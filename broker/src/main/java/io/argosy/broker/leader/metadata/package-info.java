/**
 * Implements {@link io.argosy.broker.api.ClusterMetadataApi}, for clients that connect to the leader themselves.
 *
 * <p>Such a client asks any replica, and acts on the response: it backs off if the named leader is dead, and can fail its
 * messages if a topic is reported as unknown. Before it responds, a replica therefore asks the leader for the version of
 * the topics, and waits until it has applied that version.
 */
@NullMarked
package io.argosy.broker.leader.metadata;

import org.jspecify.annotations.NullMarked;
