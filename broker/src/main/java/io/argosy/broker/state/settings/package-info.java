/**
 * This broker group's copy of the cluster-wide settings. Only one broker group, called the <i>home</i>, accepts
 * changes, and the others copy them. The last REPLACE_SETTINGS command that took effect is stored verbatim in the
 * {@code META} column family under {@code settings}.
 *
 * <p>Topic and consumer group settings can be changed in any broker group, and are stored with their topic or consumer
 * group. {@link io.argosy.broker.state.settings.SettingsSynchronizer} synchronizes them between broker groups.
 */
@NullMarked
package io.argosy.broker.state.settings;

import org.jspecify.annotations.NullMarked;
