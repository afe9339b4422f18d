/**
 * The admin logic that {@code ArgosyAdmin}, the CLI and the console share: requests to one broker group, the choice of
 * broker groups, and the rules for settings that span broker groups. Each caller supplies the transport, by
 * implementing {@link io.argosy.client.internal.admin.BrokerGroupAdmin}, and writes its own error messages. Not a
 * public API.
 */
@NullMarked
package io.argosy.client.internal.admin;

import org.jspecify.annotations.NullMarked;
