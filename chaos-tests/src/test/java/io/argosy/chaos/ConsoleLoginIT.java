package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.FakeIdentityProvider;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A real browser uses the console's company login. Screenshots stay in {@code chaos-tests/target/cluster-logs}. */
class ConsoleLoginIT {

    private static final String MARKUP = "<img src=x onerror=\"window.pwned=1\">";

    @AutoClose
    private static FakeIdentityProvider provider;

    @AutoClose
    private static TestCluster cluster;

    @AutoClose
    private static ConsoleWithLogin console;

    @BeforeAll
    static void start() throws Exception {
        ConsoleWithLogin.assumeChromium();
        provider = new FakeIdentityProvider();
        cluster = TestCluster.start("console-login", 1, Map.of());
        cluster.runCli("cluster", "oidc", "add", provider.url(), "--audience", FakeIdentityProvider.AUDIENCE);
        cluster.runCli("user", "create", "ops", "--superuser", "--login", "groups=mq-admins");
        cluster.runCli("user", "create", "viewer", "--login", "groups=readers", "--login", "team=" + MARKUP);
        cluster.runCli("user", "create", "shop");
        cluster.runCli("acl", "grant", "viewer", "describe", "topic:*");
        cluster.runCli("acl", "grant", "shop", "publish", "topic:orders");
        cluster.runCli("topic", "create", "orders");
        cluster.runCli("cluster", "access", "on", "--yes");
        provider.down = true;
        console = new ConsoleWithLogin(
                "console-login", cluster, "--oidc-issuer=" + provider.url(), "--oidc-client=argosy-console");
    }

    @Test
    void personLogsInChangesATopicAndIsNamedInTheAuditLog() throws Exception {
        Browser browser = console.browser;
        // At another address than the public one, the login could not be finished.
        browser.open(console.publicUrl.replace("tools/argosy/", "#/topics/orders"));
        browser.await("!!document.querySelector('.company a')");
        browser.click(".company a");
        assertLoginFails("cannot reach");

        provider.down = false;
        provider.groups = List.of("guests");
        assertLoginFails("rule");
        browser.saveScreenshot("login-en");

        // The login returns to the page that was open: https://github.com/argoproj/argo-cd/issues/10058
        provider.groups = List.of("mq-admins", "readers");
        logInAsOps("en");
        assertThat(browser.evaluate("location.href")).isEqualTo(console.publicUrl + "#/topics/orders");
        console.changeTopicAndAssertThatTheAuditLogNames("anna@example.com");
        assertUsersPage("en", "all (superuser)");

        browser.click(".choices button");
        browser.await("!!document.querySelector('#guest button')");
        browser.click("#guest button");
        browser.await("!!document.querySelector('.company button')");
        browser.saveScreenshot("login-zh");
        logInAsOps("zh");
        assertUsersPage("zh", "超级用户");

        browser.evaluate("location.hash = '#/topics'");
        browser.evaluate("(menu => { menu.value = 'viewer'; menu.dispatchEvent(new Event('change')); })"
                + "(document.querySelector('.person select'))");
        browser.await("document.querySelector('#guest')?.textContent.includes('viewer')");
        assertThat(browser.text("nav ul")).doesNotContain("用户");

        cluster.runCli("user", "alter", "viewer", "--remove-login", "groups=readers");
        browser.await("document.querySelector('.company .refused')?.textContent.includes('会话已结束')");
        assertThat(browser.errors()).isEmpty();
        assertThat(console.log()).doesNotContain(provider.issuedTokens);
    }

    private static void assertLoginFails(String cause) throws Exception {
        console.clickCompanyLogin();
        console.browser.await("document.querySelector('.company .refused')?.textContent.includes('" + cause + "')");
    }

    private static void logInAsOps(String language) throws Exception {
        console.clickCompanyLogin();
        console.browser.await("!!document.querySelector('[data-wants=choice]')");
        console.browser.saveScreenshot("choice-" + language);
        console.browser.click(".login .acts button");
        console.browser.await("!!document.querySelector('.person select')");
    }

    private static void assertUsersPage(String language, String superuser) throws Exception {
        Browser browser = console.browser;
        browser.click("nav li:last-child a");
        browser.await("!!document.querySelector('main code.line')");
        assertThat(browser.text("main")).contains(superuser, "team=" + MARKUP, "publish topic:orders", provider.url());
        for (int width : new int[] {390, 1280}) {
            browser.setWidth(width);
            assertThat(browser.evaluate("document.documentElement.scrollWidth <= " + width))
                    .isEqualTo("true");
            browser.saveScreenshot("users-" + language + "-" + width);
        }
    }
}
