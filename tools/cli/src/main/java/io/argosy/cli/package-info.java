/**
 * The {@code argosy} command-line tool. Each subpackage holds the commands of one subject, and all build on
 * {@code connection}, {@code output} and {@code basics}. Results are printed as text tables or as versioned JSON or
 * YAML. Progress and errors go to standard error.
 *
 * <p>Exit codes: 0 success, 1 failure, 2 invalid usage, 3 cluster unreachable, 4 rejected by the cluster, 5 partial
 * success.
 *
 * <p>Commands reach a cluster through the client library and the admin protocol. They use server code only to start
 * servers, as in {@code argosy dev}, to share validation rules, and to work on a replica's files, as in {@code argosy
 * log dump}.
 */
@NullMarked
package io.argosy.cli;

import org.jspecify.annotations.NullMarked;
