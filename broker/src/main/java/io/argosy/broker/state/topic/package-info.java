/**
 * The replicated topic metadata and the lifecycle stage of the broker group.
 * {@link io.argosy.broker.state.topic.TopicTable} applies topic commands on the applier thread, and any thread may read
 * immutable {@link io.argosy.broker.state.topic.TopicView} snapshots through
 * {@link io.argosy.broker.state.topic.TopicCatalog}. Topic ids are never reused.
 */
@NullMarked
package io.argosy.broker.state.topic;

import org.jspecify.annotations.NullMarked;
