/**
 * The gRPC services for brokers. They decode and validate requests, call the route table and encode the response; all
 * rules are in the route table. The callbacks of one stream run sequentially on network threads.
 */
@NullMarked
package io.argosy.namesrv.registration;

import org.jspecify.annotations.NullMarked;
