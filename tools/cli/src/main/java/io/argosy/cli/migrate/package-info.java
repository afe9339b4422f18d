/**
 * {@code argosy migrate rocketmq}: copies topics from a running RocketMQ cluster, and switches them over (docs/adr/0148). All progress is
 * stored in Argosy, so any machine can resume. {@code source} reads RocketMQ, and {@code plan} converts its settings.
 *
 * <pre>
 * phase of a cut-over  RocketMQ       Argosy           next phases
 * (none), CANCELED     open           importing        SEALING
 * SEALING              may be sealed  importing        UNSEALING, OPENING
 * UNSEALING            may be sealed  importing        CANCELED, SEALING
 * OPENING              sealed         may be open      DONE
 * DONE                 sealed         open
 * </pre>
 */
@NullMarked
package io.argosy.cli.migrate;

import org.jspecify.annotations.NullMarked;
