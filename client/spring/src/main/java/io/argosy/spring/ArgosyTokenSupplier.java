package io.argosy.spring;

import java.util.function.Supplier;

/**
 * A bean that supplies the application's access tokens, for example from Spring Security's {@code
 * OAuth2AuthorizedClientManager}. {@link io.argosy.client.ArgosyClient.Builder#token} describes when it is called.
 */
@FunctionalInterface
public interface ArgosyTokenSupplier extends Supplier<String> {}
