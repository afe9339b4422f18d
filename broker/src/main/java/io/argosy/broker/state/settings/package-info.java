/**
 * This broker group's copy of the cluster-wide settings. One broker group, the <i>home</i>, accepts changes, and the
 * others copy them. The last effective REPLACE_SETTINGS command is stored verbatim in {@code META} under
 * {@code settings}.
 *
 * <p>Topic and consumer group settings have no home, and are stored with their topic or group.
 * {@link io.argosy.broker.state.settings.SettingsSynchronizer} synchronizes them.
 */
@NullMarked
package io.argosy.broker.state.settings;

import org.jspecify.annotations.NullMarked;
