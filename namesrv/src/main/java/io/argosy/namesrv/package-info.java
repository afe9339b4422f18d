/**
 * The name server process: {@link io.argosy.namesrv.Namesrv} assembles the route table, the registration service and
 * the client listener. A name server persists nothing and does not communicate with other name servers.
 */
@NullMarked
package io.argosy.namesrv;

import org.jspecify.annotations.NullMarked;
