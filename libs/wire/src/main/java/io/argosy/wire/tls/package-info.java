/**
 * TLS for client and peer connections, and the detection of plaintext connections. {@link io.argosy.wire.tls.PeerTls}
 * secures the connections between servers with certificates derived from the cluster secret or issued by a CA. The
 * package also reads PEM files and generates certificates. It has no threads of its own, and its handlers run on
 * network threads.
 */
@NullMarked
package io.argosy.wire.tls;

import org.jspecify.annotations.NullMarked;
