package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.argosy.proto.v1.CallsOuterClass;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Status;
import io.argosy.wire.name.Namespaces;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Adds the client's namespace to the topic and consumer group names in a request, so that handlers do not deal with
 * namespaces. The messages in a request are not rewritten, because they are stored as sent.
 */
@SuppressWarnings("ReferenceEquality") // An unchanged message is recognized by identity.
public final class RequestNamespaceResolver {

    private static final int MESSAGES_FIELD = 1;
    private static final int TOPIC_FIELD = 1;

    /**
     * The names of the string fields that hold a topic or consumer group name in Argosy's extension requests. These
     * requests carry their namespace only in a gRPC header.
     */
    private static final Set<String> NAME_FIELDS = Set.of("topic", "group");

    /** Caches the fields of each message type that hold a topic or consumer group name, directly or nested. */
    private static final Map<Descriptor, List<FieldDescriptor>> RESOURCE_NAME_FIELDS_BY_TYPE =
            new ConcurrentHashMap<>();

    private RequestNamespaceResolver() {}

    /**
     * A request whose topic and consumer group names have been prefixed with the client's namespace.
     *
     * @param isolatedNamespace the client's namespace if it has its own topics and consumer groups, and otherwise empty
     * @param mixedNamespaces whether the request refers to more than one namespace, which is invalid
     */
    public record Qualified<M>(M request, String isolatedNamespace, boolean mixedNamespaces) {

        /** The error status for a request that refers to more than one namespace. */
        public static final Status MIXED_NAMESPACES_ERROR = Statuses.of(
                Code.BAD_REQUEST, "the request names more than one namespace: send a request for each of them");
    }

    /**
     * Adds the client's namespace to the topic and consumer group names in a serialized request.
     *
     * @param header the namespace in the call's headers; a namespace in the request takes precedence
     */
    public static Qualified<ByteString> qualify(
            ClientRpcMethod method, ByteString request, String header, Namespaces namespaces) {
        if (namespaces.isEmpty()) {
            return new Qualified<>(request, "", false);
        }
        try {
            boolean sends = method == ClientRpcMethod.SEND_MESSAGE || method == ClientRpcMethod.SEND_TOGETHER;
            Qualified<String> ofMessages = sends
                    ? namespaceOfSendRequest(request, header, namespaces)
                    : new Qualified<>(header, header, false);
            if (method == ClientRpcMethod.SEND_MESSAGE) {
                return new Qualified<>(request, ofMessages.isolatedNamespace, ofMessages.mixedNamespaces);
            }
            Message sent = method.parseRequest(request);
            Qualified<Message> named = qualify(sent, ofMessages.request, namespaces);
            return new Qualified<>(
                    named.request == sent ? request : named.request.toByteString(),
                    named.isolatedNamespace,
                    named.mixedNamespaces || ofMessages.mixedNamespaces);
        } catch (IOException e) {
            return new Qualified<>(request, "", false); // The handler reports the malformed request.
        }
    }

    /** Adds the client's namespace to the topic and consumer group names in a parsed request. */
    @SuppressWarnings("unchecked") // A builder returns the type of the message that it was created from.
    public static <M extends Message> Qualified<M> qualify(M request, String header, Namespaces namespaces) {
        NameRewriter rewriter = new NameRewriter(header, namespaces);
        Message.Builder named = request.toBuilder();
        rewriter.visitFields(named);
        return new Qualified<>(
                rewriter.changed ? (M) named.build() : request,
                namespaces.namespaceIfIsolated(rewriter.namespace),
                rewriter.mixedNamespaces);
    }

    /**
     * Returns the namespace that the client specifies in the request or its header, or an empty string if it specifies
     * none. The result does not depend on which namespaces the server is configured to isolate.
     */
    public static String namespace(Message request, String header) {
        NameRewriter rewriter = new NameRewriter(header, Namespaces.NONE);
        rewriter.visitFields(request.toBuilder());
        return rewriter.namespace;
    }

    /**
     * Returns the namespace of the first message in a send request, and whether any other message belongs to a
     * different namespace. Reads only the topic of each message and skips the other fields, which can be large.
     */
    private static Qualified<String> namespaceOfSendRequest(ByteString request, String header, Namespaces namespaces)
            throws IOException {
        CodedInputStream in = request.newCodedInput();
        if (!seekField(in, MESSAGES_FIELD)) {
            return new Qualified<>(header, namespaces.namespaceIfIsolated(header), false);
        }
        String first = nextMessageNamespace(in, header);
        String apart = namespaces.namespaceIfIsolated(first);
        boolean ofSeveral = false;
        while (seekField(in, MESSAGES_FIELD)) {
            ofSeveral |= !namespaces
                    .namespaceIfIsolated(nextMessageNamespace(in, header))
                    .equals(apart);
        }
        return new Qualified<>(first, apart, ofSeveral);
    }

    private static String nextMessageNamespace(CodedInputStream in, String header) throws IOException {
        int outside = in.pushLimit(in.readRawVarint32());
        String own =
                seekField(in, TOPIC_FIELD) ? readLastStringField(in, Resource.RESOURCE_NAMESPACE_FIELD_NUMBER) : "";
        in.skipRawBytes(in.getBytesUntilLimit());
        in.popLimit(outside);
        return own.isEmpty() ? header : own;
    }

    /** Returns the topic of the first message of a SendMessage request without parsing the request; empty if it has none. */
    public static String topicOfSend(ByteString request) throws IOException {
        CodedInputStream in = request.newCodedInput();
        if (!seekField(in, MESSAGES_FIELD)) {
            return "";
        }
        in.pushLimit(in.readRawVarint32());
        return seekField(in, TOPIC_FIELD) ? readLastStringField(in, Resource.NAME_FIELD_NUMBER) : "";
    }

    /**
     * Reads the nested protobuf message at the current position, and returns the last value of the given string field
     * in it, or an empty string if the field is absent.
     */
    private static String readLastStringField(CodedInputStream in, int field) throws IOException {
        int outside = in.pushLimit(in.readRawVarint32());
        String text = "";
        while (seekField(in, field)) {
            text = in.readStringRequireUtf8();
        }
        in.popLimit(outside);
        return text;
    }

    /** Advances to the next field with the given number, and returns false if there is none. */
    private static boolean seekField(CodedInputStream in, int field) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag >>> 3 == field) {
                return true;
            }
            in.skipField(tag);
        }
        return false;
    }

    private static List<FieldDescriptor> resourceNameFieldsOf(Descriptor type) {
        List<FieldDescriptor> known = RESOURCE_NAME_FIELDS_BY_TYPE.get(type);
        if (known == null) {
            known = new ArrayList<>();
            for (FieldDescriptor field : type.getFields()) {
                if (isNameField(field) || containsNameFields(field)) {
                    known.add(field);
                }
            }
            RESOURCE_NAME_FIELDS_BY_TYPE.put(type, List.copyOf(known));
        }
        return known;
    }

    private static boolean isNameField(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.STRING
                && field.getFile().equals(CallsOuterClass.getDescriptor())
                && NAME_FIELDS.contains(field.getName());
    }

    private static boolean containsNameFields(FieldDescriptor field) {
        if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
            return false;
        }
        Descriptor type = field.getMessageType();
        return type.equals(Resource.getDescriptor())
                || (!type.equals(io.argosy.proto.v2.Message.getDescriptor())
                        && !resourceNameFieldsOf(type).isEmpty());
    }

    /** Traverses one request and adds the client's namespace to its topic and consumer group names. */
    private static final class NameRewriter {

        private final Namespaces namespaces;
        private final String headerNamespace;
        private String namespace;
        private boolean changed;
        private boolean mixedNamespaces;

        NameRewriter(String headerNamespace, Namespaces namespaces) {
            this.headerNamespace = headerNamespace;
            this.namespace = headerNamespace;
            this.namespaces = namespaces;
        }

        void visitFields(Message.Builder builder) {
            for (FieldDescriptor field : resourceNameFieldsOf(builder.getDescriptorForType())) {
                if (field.isRepeated()) {
                    for (int i = 0; i < builder.getRepeatedFieldCount(field); i++) {
                        Object before = builder.getRepeatedField(field, i);
                        Object after = qualifyName(before);
                        if (after != before) {
                            builder.setRepeatedField(field, i, after);
                        }
                    }
                } else if (isNameField(field) || builder.hasField(field)) {
                    Object before = builder.getField(field);
                    Object after = qualifyName(before);
                    if (after != before) {
                        builder.setField(field, after);
                    }
                }
            }
        }

        private Object qualifyName(Object value) {
            if (value instanceof String name) {
                return changed(name, namespaces.fullName(headerNamespace, name));
            }
            if (value instanceof Resource resource) {
                return qualifyName(resource);
            }
            boolean before = changed;
            changed = false;
            Message.Builder inner = ((Message) value).toBuilder();
            visitFields(inner);
            Object after = changed ? inner.build() : value;
            changed |= before;
            return after;
        }

        private Resource qualifyName(Resource resource) {
            String own = resource.getResourceNamespace().isEmpty() ? headerNamespace : resource.getResourceNamespace();
            if (!own.isEmpty()) {
                // Ignore an empty namespace, because some clients set the namespace on only some of the topics and
                // consumer groups in a request.
                mixedNamespaces |= !namespace.isEmpty()
                        && !namespaces.namespaceIfIsolated(own).equals(namespaces.namespaceIfIsolated(namespace));
                namespace = own;
            }
            String full = changed(resource.getName(), namespaces.fullName(own, resource.getName()));
            return full.equals(resource.getName())
                    ? resource
                    : resource.toBuilder().setName(full).build();
        }

        private String changed(String before, String after) {
            changed |= !after.equals(before);
            return after;
        }
    }
}
