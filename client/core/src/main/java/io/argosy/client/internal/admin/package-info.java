/**
 * The admin logic that {@code ArgosyAdmin}, the CLI and the console share: requests to one broker group, the choice of
 * broker groups, and the rules for settings that span broker groups. The caller supplies the transport, as a
 * {@link io.argosy.client.internal.admin.BrokerGroupAdmin}, and words the errors. Not a public API.
 */
@NullMarked
package io.argosy.client.internal.admin;

import org.jspecify.annotations.NullMarked;
