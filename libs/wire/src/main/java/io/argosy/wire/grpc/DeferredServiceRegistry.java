package io.argosy.wire.grpc;

import io.grpc.HandlerRegistry;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A registry for gRPC services that are added after the listener has started, because their dependencies need the
 * listener. Until a service is added, its methods return UNIMPLEMENTED.
 */
public final class DeferredServiceRegistry extends HandlerRegistry {

    private final Map<String, ServerMethodDefinition<?, ?>> methodsByName = new ConcurrentHashMap<>();

    public void add(ServerServiceDefinition service) {
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            methodsByName.put(method.getMethodDescriptor().getFullMethodName(), method);
        }
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
        return methodsByName.get(methodName);
    }
}
