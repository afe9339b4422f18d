package io.argosy.server.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v2.ClientType;
import org.junit.jupiter.api.Test;

final class ClientKindTest {

    @Test
    void everyKindHasTheNumberOfItsRocketMqClientType() {
        for (ClientKind kind : ClientKind.values()) {
            ClientType type = kind == ClientKind.UNSPECIFIED
                    ? ClientType.CLIENT_TYPE_UNSPECIFIED
                    : ClientType.valueOf(kind.name());

            assertThat(kind.number()).isEqualTo(type.getNumber());
            assertThat(ClientKind.ofNumber(type.getNumber())).contains(kind);
        }
    }

    @Test
    void liteConsumerAndUnknownClientTypesMapToNoClientKind() {
        assertThat(ClientKind.ofNumber(ClientType.LITE_PUSH_CONSUMER_VALUE)).isEmpty();
        assertThat(ClientKind.ofNumber(ClientType.LITE_SIMPLE_CONSUMER_VALUE)).isEmpty();
        assertThat(ClientKind.ofNumber(-1)).isEmpty();
    }
}
