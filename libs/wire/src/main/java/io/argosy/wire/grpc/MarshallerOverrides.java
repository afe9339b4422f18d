package io.argosy.wire.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.List;
import java.util.Map;

/** Replaces the marshallers of generated gRPC methods and services. The wire format does not change. */
public final class MarshallerOverrides {

    private MarshallerOverrides() {}

    /**
     * Returns a copy of the gRPC method that parses requests and responses without copying their bytes fields
     * ({@link AliasingMarshaller}). Callers should cache the result.
     */
    public static <Q, A> MethodDescriptor<Q, A> withAliasingMarshaller(MethodDescriptor<Q, A> method) {
        return method.toBuilder(
                        withAliasingMarshaller(method.getRequestMarshaller(), method),
                        withAliasingMarshaller(method.getResponseMarshaller(), method))
                .build();
    }

    /** Returns a copy of the method whose requests and responses are unparsed bytes. Callers should cache it. */
    public static MethodDescriptor<ByteString, ByteString> withRawBytesMarshaller(MethodDescriptor<?, ?> method) {
        return method.toBuilder(RawBytesMarshaller.INSTANCE, RawBytesMarshaller.INSTANCE)
                .build();
    }

    /** Returns a copy of the service that parses without copying bytes fields ({@link AliasingMarshaller}). */
    public static ServerServiceDefinition withAliasingMarshaller(ServerServiceDefinition service) {
        return withRawMethods(service, Map.of());
    }

    /**
     * Returns a copy of the gRPC service in which the given methods are served by handlers that work on unparsed bytes.
     * All other methods use an {@link AliasingMarshaller}.
     *
     * @param rawHandlers the handlers for unparsed bytes, keyed by generated method descriptor
     * @throws IllegalArgumentException if a handler is given for a method that the service lacks
     */
    public static ServerServiceDefinition withRawMethods(
            ServerServiceDefinition service,
            Map<MethodDescriptor<?, ?>, ServerCallHandler<ByteString, ByteString>> rawHandlers) {
        var methods = service.getMethods().stream()
                .map(method -> rawHandlers.containsKey(method.getMethodDescriptor())
                        ? ServerMethodDefinition.create(
                                withRawBytesMarshaller(method.getMethodDescriptor()),
                                rawHandlers.get(method.getMethodDescriptor()))
                        : withAliasingMarshaller(method))
                .toList();
        for (MethodDescriptor<?, ?> method : rawHandlers.keySet()) {
            if (service.getMethod(method.getFullMethodName()) == null) {
                throw new IllegalArgumentException("no method " + method.getFullMethodName() + " in "
                        + service.getServiceDescriptor().getName());
            }
        }
        return withMethods(service, methods);
    }

    static ServerServiceDefinition withMethods(
            ServerServiceDefinition service, List<? extends ServerMethodDefinition<?, ?>> methods) {
        ServiceDescriptor original = service.getServiceDescriptor();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(original.getName()).setSchemaDescriptor(original.getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder rebound = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(rebound::addMethod);
        return rebound.build();
    }

    private static <Q, A> ServerMethodDefinition<Q, A> withAliasingMarshaller(ServerMethodDefinition<Q, A> method) {
        return ServerMethodDefinition.create(
                withAliasingMarshaller(method.getMethodDescriptor()), method.getServerCallHandler());
    }

    @SuppressWarnings("unchecked") // The prototype is an instance of the marshaller's message class.
    private static <T> Marshaller<T> withAliasingMarshaller(Marshaller<T> marshaller, MethodDescriptor<?, ?> method) {
        if (marshaller instanceof PrototypeMarshaller<T> known
                && known.getMessagePrototype() instanceof Message prototype) {
            return (Marshaller<T>) new AliasingMarshaller<>(prototype);
        }
        throw new IllegalArgumentException(method.getFullMethodName() + " is not a protobuf method");
    }
}
