/** The OpenID Connect flows with which the CLI and the console get tokens for people. No error message has a token. */
@NullMarked
package io.argosy.admin.oidc;

import org.jspecify.annotations.NullMarked;
