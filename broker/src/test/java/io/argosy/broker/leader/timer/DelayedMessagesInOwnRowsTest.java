package io.argosy.broker.leader.timer;

import io.argosy.broker.state.feature.Feature;

/** The same in a group with an older replica, where each message waits in a row of its own. */
class DelayedMessagesInOwnRowsTest extends DelayedMessagesTest {

    @Override
    int featureLevel() {
        return Feature.PENDING_IN_LOG.level() - 1;
    }
}
