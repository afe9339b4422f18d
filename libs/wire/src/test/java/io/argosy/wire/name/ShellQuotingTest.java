package io.argosy.wire.name;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ShellQuotingTest {

    @Test
    void quotedNameSurvivesTheShell() {
        assertThat(ShellQuoting.quoteLastArgument("shop%orders-1")).isEqualTo("shop%orders-1");
        assertThat(ShellQuoting.quoteLastArgument("orders|eu")).isEqualTo("\"orders|eu\"");
        assertThat(ShellQuoting.quoteLastArgument("-reads")).isEqualTo("-- -reads");
        assertThat(ShellQuoting.quoteLastArgument("-a|b")).isEqualTo("-- \"-a|b\"");
        assertThat(ShellQuoting.quote("it's $HOME")).isEqualTo("'it'\\''s $HOME'");
        assertThat(ShellQuoting.quote("")).isEqualTo("\"\"");
    }

    @Test
    void commandInASentenceHasNoNestedQuotes() {
        assertThat(ShellQuoting.inSentence("argosy group describe shop")).isEqualTo("'argosy group describe shop'");
        assertThat(ShellQuoting.inSentence("argosy group describe " + ShellQuoting.quote("Shop$Orders")))
                .isEqualTo("argosy group describe 'Shop$Orders'");
    }
}
