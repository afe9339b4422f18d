/**
 * A real cluster for an application's tests: {@link io.argosy.test.ArgosyTest} for JUnit 5 and 6, and
 * {@link io.argosy.test.ArgosyCluster} for use with or without JUnit.
 *
 * <p>This artifact bundles the servers with relocated libraries. Its public API therefore refers only to types of the
 * JDK, JUnit and the client's public API, and no class is loaded by name.
 */
@NullMarked
package io.argosy.test;

import org.jspecify.annotations.NullMarked;
