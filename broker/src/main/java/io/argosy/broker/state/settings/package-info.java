/**
 * What the whole cluster shares, as this broker group has it. One group, the home, takes the changes; the others copy
 * them. In {@code META} under {@code settings}: the last REPLACE_SETTINGS command that changed something, as it lies in
 * the log.
 *
 * <p>Settings of topics and consumer groups have no home, and lie with their subjects: see {@link
 * io.argosy.broker.state.settings.ChangedSettings}.
 */
@NullMarked
package io.argosy.broker.state.settings;

import org.jspecify.annotations.NullMarked;
