package io.argosy.wire.name;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class NamespacesTest {

    private final Namespaces namespaces = Namespaces.of(List.of("shop"));

    @Test
    void nameGetsItsNamespacePrefixOnceInTheFormatOfRemotingClients() {
        assertThat(namespaces.fullName("shop", "orders")).isEqualTo("shop%orders");
        assertThat(namespaces.fullName("shop", "shop%orders")).isEqualTo("shop%orders");
        assertThat(namespaces.fullName("shop", "%DLQ%billing")).isEqualTo("%DLQ%shop%billing");
        assertThat(namespaces.fullName("shop", "%DLQ%shop%billing")).isEqualTo("%DLQ%shop%billing");
        assertThat(namespaces.fullName("shop", "")).isEmpty();
        assertThat(namespaces.fullName("shop", "shop")).isEqualTo("shop%shop");
    }

    @Test
    void namespaceIsExtractedFromAFullName() {
        assertThat(namespaces.isolatedNamespaceOf("shop%orders")).isEqualTo("shop");
        assertThat(namespaces.isolatedNamespaceOf("%RETRY%shop%billing")).isEqualTo("shop");
        for (String name : List.of("orders", "stock%orders", "shop", "%DLQ%billing")) {
            assertThat(namespaces.isolatedNamespaceOf(name)).isEmpty();
        }
    }

    @Test
    void namesAreNotPrefixedForClientsWithoutAnIsolatedNamespace() {
        assertThat(namespaces.fullName("", "orders")).isEqualTo("orders");
        assertThat(namespaces.fullName("stock", "orders")).isEqualTo("orders");
        assertThat(namespaces.fullName("stock", "shop%orders")).isEqualTo("shop%orders");
    }

    @Test
    void namespacePrefixIsStrippedForClients() {
        for (String name : List.of("orders", "%DLQ%billing", "shopping")) {
            assertThat(Namespaces.stripPrefix("shop", namespaces.fullName("shop", name)))
                    .isEqualTo(name);
            assertThat(Namespaces.stripPrefix("", name)).isEqualTo(name);
        }
        assertThat(Namespaces.stripPrefix("", "shop%orders")).isEqualTo("shop%orders");
    }

    @Test
    void namespaceNameCannotContainTheSeparator() {
        assertThat(Namespaces.nameProblem("MQ_INST-7")).isEmpty();
        assertThat(Namespaces.nameProblem("a%b")).isPresent();
        assertThat(Namespaces.nameProblem("")).isPresent();
        assertThat(ResourceNames.topicNameError(namespaces.fullName("shop", "t".repeat(123))))
                .hasValueSatisfying(
                        problem -> assertThat(problem).contains("128 characters with its namespace", "127"));
    }
}
