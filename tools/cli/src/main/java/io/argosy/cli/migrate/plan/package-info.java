/** {@code argosy migrate rocketmq plan}: translates the configuration of a RocketMQ cluster into a file for {@code argosy apply}. */
@NullMarked
package io.argosy.cli.migrate.plan;

import org.jspecify.annotations.NullMarked;
