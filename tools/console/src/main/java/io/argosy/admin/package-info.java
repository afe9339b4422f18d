/**
 * The admin library that the CLI and the console share. This package finds broker groups and their leaders,
 * authenticates, retries requests and sends them to several broker groups. The library does not use picocli.
 */
@NullMarked
package io.argosy.admin;

import org.jspecify.annotations.NullMarked;
