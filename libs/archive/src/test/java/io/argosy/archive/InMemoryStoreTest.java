package io.argosy.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class InMemoryStoreTest extends ObjectStoreContract {

    private final InMemoryStore store = new InMemoryStore();

    @Override
    protected ObjectStore store() {
        return store;
    }

    @Test
    void faultsDropDelayAndRepeatRequests() throws IOException {
        InMemoryStore faulty = store.withFaults((operation, key) -> InMemoryStore.Fault.valueOf(key));

        for (String key : List.of("DROP_REQUEST", "DROP_RESPONSE", "DELAY")) {
            assertThatThrownBy(() -> faulty.create(key, new byte[0])).isInstanceOf(IOException.class);
        }
        assertThat(faulty.create("REPEAT", new byte[0])).isFalse();

        assertThat(store.keys()).containsExactly("DROP_RESPONSE", "REPEAT");
        store.runDelayedRequests();
        assertThat(store.keys()).containsExactly("DELAY", "DROP_RESPONSE", "REPEAT");
    }
}
