package io.argosy.wire.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.wire.name.Namespaces;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RequestNamespaceResolverTest {

    private static final Namespaces SHOP_NAMESPACE = Namespaces.of(List.of("shop"));

    private static Message prototype(ClientRpcMethod method) {
        return (Message) ((PrototypeMarshaller<?>) method.descriptor().getRequestMarshaller()).getMessagePrototype();
    }

    /** With a name wherever the request may have one. */
    private static void fillNameFields(Message.Builder request, String namespace) {
        for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
            Object value;
            if (field.getJavaType() == FieldDescriptor.JavaType.STRING
                    && List.of("topic", "group").contains(field.getName())) {
                value = "t";
            } else if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE || field.isMapField()) {
                continue;
            } else if (field.getMessageType().equals(Resource.getDescriptor())) {
                value = Resource.newBuilder()
                        .setName("t")
                        .setResourceNamespace(namespace)
                        .build();
            } else {
                Message.Builder inner = request.newBuilderForField(field);
                fillNameFields(inner, namespace);
                value = inner.build();
            }
            if (field.isRepeated()) {
                request.addRepeatedField(field, value);
            } else {
                request.setField(field, value);
            }
        }
    }

    /** Of all but messages. */
    private static void collectResourceNames(Message request, List<String> found) {
        request.getAllFields().forEach((field, value) -> {
            for (Object each : value instanceof List<?> list ? list : List.of(value)) {
                if (each instanceof String name && !field.getName().equals("resource_namespace")) {
                    found.add(name);
                } else if (each instanceof Message inner && !(each instanceof io.argosy.proto.v2.Message)) {
                    collectResourceNames(inner, found);
                }
            }
        });
    }

    @ParameterizedTest
    @MethodSource("io.argosy.wire.protocol.ClientRpcMethod#all")
    void everyResourceNameInEveryRequestTypeIsPrefixedWithItsNamespace(ClientRpcMethod method) throws Exception {
        for (boolean inHeader : List.of(true, false)) {
            Message.Builder request = prototype(method).newBuilderForType();
            fillNameFields(request, inHeader ? "" : "shop");
            boolean told = inHeader || !method.bareName().equals("ShareQueues");

            var named = RequestNamespaceResolver.qualify(
                    method, request.build().toByteString(), inHeader ? "shop" : "", SHOP_NAMESPACE);

            assertThat(named.isolatedNamespace()).isEqualTo(told ? "shop" : "");
            List<String> names = new ArrayList<>();
            collectResourceNames(prototype(method).getParserForType().parseFrom(named.request()), names);
            if (method != ClientRpcMethod.SEND_MESSAGE) { // It has nothing but messages.
                assertThat(names).containsOnly(told ? "shop%t" : "t");
            }
        }
    }

    @Test
    void namespaceOfASendRequestIsResolvedWithoutRewritingTheRequest() {
        ByteString request = SendMessageRequest.newBuilder()
                .addMessages(io.argosy.proto.v2.Message.newBuilder()
                        .setTopic(Resource.newBuilder().setName("t").setResourceNamespace("shop")))
                .build()
                .toByteString();

        var named = RequestNamespaceResolver.qualify(ClientRpcMethod.SEND_MESSAGE, request, "other", SHOP_NAMESPACE);

        assertThat(named.request()).isSameAs(request);
        assertThat(named.isolatedNamespace()).isEqualTo("shop");
    }

    /** The messages would all go where the first one belongs. */
    @Test
    void requestWithMixedNamespacesIsDetected() {
        for (ClientRpcMethod method : List.of(ClientRpcMethod.SEND_MESSAGE, ClientRpcMethod.SEND_TOGETHER)) {
            assertThat(hasMixedNamespaces(method, "", "", "shop")).isTrue();
            assertThat(hasMixedNamespaces(method, "", "shop", "")).isTrue();
            assertThat(hasMixedNamespaces(method, "shop", "", "shop", "")).isFalse();
            // These two are not kept apart.
            assertThat(hasMixedNamespaces(method, "", "", "other")).isFalse();
            assertThat(hasMixedNamespaces(method, "shop")).isFalse();
        }
        assertThat(hasMixedNamespaces("", "bank")).isTrue();
        assertThat(hasMixedNamespaces("bank", "")).isTrue();
        assertThat(hasMixedNamespaces("shop", "")).isFalse();
    }

    private static boolean hasMixedNamespaces(ClientRpcMethod method, String header, String... namespacesOfMessages) {
        SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
        for (String namespace : namespacesOfMessages) {
            request.addMessagesBuilder()
                    .setTopic(Resource.newBuilder().setName("t").setResourceNamespace(namespace))
                    .setBody(ByteString.copyFromUtf8("body"));
        }
        return RequestNamespaceResolver.qualify(method, request.build().toByteString(), header, SHOP_NAMESPACE)
                .mixedNamespaces();
    }

    /** A client in a shop that names the topic in its shop, and the consumer group as given. */
    private static boolean hasMixedNamespaces(String header, String namespaceOfGroup) {
        return RequestNamespaceResolver.qualify(
                        AckMessageRequest.newBuilder()
                                .setTopic(Resource.newBuilder().setName("t").setResourceNamespace("shop"))
                                .setGroup(Resource.newBuilder().setName("g").setResourceNamespace(namespaceOfGroup))
                                .build(),
                        header,
                        Namespaces.of(List.of("shop", "bank")))
                .mixedNamespaces();
    }

    @Test
    void requestIsUnchangedIfUnparsableOrOutsideIsolatedNamespaces() {
        ByteString broken = ByteString.copyFromUtf8("no protobuf");
        for (ClientRpcMethod method : ClientRpcMethod.all()) {
            assertThat(RequestNamespaceResolver.qualify(method, broken, "shop", SHOP_NAMESPACE)
                            .request())
                    .isSameAs(broken);
            assertThat(RequestNamespaceResolver.qualify(method, ByteString.EMPTY, "other", SHOP_NAMESPACE)
                            .isolatedNamespace())
                    .isEmpty();
        }
    }
}
