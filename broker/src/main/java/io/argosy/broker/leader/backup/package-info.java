/** The continuous backup of a broker group to an object store (docs/adr/0054). */
@NullMarked
package io.argosy.broker.leader.backup;

import org.jspecify.annotations.NullMarked;
