/**
 * The gRPC services that a name server offers to brokers. They only decode and validate requests, call the route table
 * and encode the response; the route table decides which registrations to accept. The callbacks of one stream run
 * sequentially on network threads.
 */
@NullMarked
package io.argosy.namesrv.registration;

import org.jspecify.annotations.NullMarked;
