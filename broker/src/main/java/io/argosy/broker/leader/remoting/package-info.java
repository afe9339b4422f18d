/**
 * What the leader knows of classic consumers: who is in which group, and who has which queue alone. In memory, as long
 * as it leads.
 */
@NullMarked
package io.argosy.broker.leader.remoting;

import org.jspecify.annotations.NullMarked;
