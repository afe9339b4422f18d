/** TCP proxies that block, delay, throttle and reset the connections of a test cluster. */
@NullMarked
package io.argosy.chaos.link;

import org.jspecify.annotations.NullMarked;
