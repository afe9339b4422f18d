package io.argosy.broker.protocol.kafka;

import io.argosy.broker.protocol.kafka.WireType.Array;
import io.argosy.broker.protocol.kafka.WireType.Field;
import io.argosy.broker.protocol.kafka.WireType.Scalar;
import io.argosy.broker.protocol.kafka.WireType.Struct;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the response of any API to a request that is rejected as a whole, by default for a limit. Clients would retry after
 * a disconnect. Many responses have errors only per topic, partition or consumer group, so they must repeat those names.
 */
record LimitResponses(int version, KafkaError error, String message) {

    private static final KafkaError ERROR = KafkaError.INVALID_REQUEST;

    /** The response fields that name the subject of an error. */
    private static final Set<String> KEYS = Set.of(
            "name",
            "topic",
            "topicName",
            "topicId",
            "index",
            "partitionIndex",
            "partitionId",
            "groupId",
            "key",
            "user",
            "entity",
            "resourceType",
            "resourceName",
            "transactionalId");

    LimitResponses(int version) {
        this(version, ERROR, "too large; split the request");
    }

    /** Rejects a request, of which only the start may be known. */
    static <R> void reject(Object request, KafkaCall<R> call, String reason) {
        call.rejected(ERROR, reason);
        if (request instanceof Produce.Request produce && produce.acks() == 0) {
            call.endWithoutResponse();
        } else {
            call.respond(new LimitResponses(call.version()).toRequest(call.api, request));
        }
    }

    /** Returns the replacement for a response that is too large. */
    static <R> R replace(R response, KafkaCall<R> call, String reason) {
        call.rejected(ERROR, reason);
        return call.api.responseClass.cast(
                new LimitResponses(call.version()).build((Struct) call.api.response, call.api.response, response));
    }

    <R> R toRequest(KafkaApi<?, R> api, Object request) {
        return api.responseClass.cast(build((Struct) api.response, api.request, request));
    }

    /** Sets the outermost errors. The source is the corresponding part of the request or of the replaced response. */
    private Object build(Struct target, WireType sourceType, Object source) {
        boolean hasError = fieldsOf(target).anyMatch(field -> field.type() == Scalar.ERROR);
        @Nullable Object[] values = new Object[target.fields().size()];
        for (int i = 0; i < values.length; i++) {
            Field field = target.fields().get(i);
            if (field.type() == Scalar.ERROR) {
                values[i] = error;
            } else if (field.type() == Scalar.RECORDS) {
                values[i] = OutgoingBytes.EMPTY;
            } else if (field.accessor().getReturnType() == CurrentLeader.class && field.tag() < 0) {
                values[i] = CurrentLeader.UNKNOWN;
            } else if (field.accessor().getName().equals("errorMessage")) {
                values[i] = message;
            } else if (!hasError
                    && field.isIn(version)
                    && field.type() instanceof Array array
                    && containsError(array)) {
                values[i] = buildElements((Struct) array.element(), sourceType, source);
            } else if (!hasError && target.constructor().getDeclaringClass().isInstance(source)) {
                values[i] = field.valueIn(source);
            } else {
                values[i] = keyOf(field, sourceType, source).orElse(WireType.absentValue(field.type(), 0));
            }
        }
        return target.create(values);
    }

    private List<Object> buildElements(Struct target, WireType sourceType, Object source) {
        List<Field> arrays = fieldsOf(sourceType)
                .filter(field -> field.type() instanceof Array)
                .toList();
        Field from = arrays.stream()
                .filter(field -> containsError(field.type()))
                .findFirst()
                .orElse(arrays.get(0));
        return from.valueIn(source) instanceof List<?> elements
                ? elements.stream()
                        .map(element -> build(target, ((Array) from.type()).element(), element))
                        .toList()
                : List.of();
    }

    /** In every API, a key is the source's first value of its type, apart from an error text. */
    private Optional<Object> keyOf(Field key, WireType sourceType, Object source) {
        if (!KEYS.contains(key.accessor().getName())) {
            return Optional.empty();
        }
        return sourceType.equals(key.type())
                ? Optional.of(source)
                : fieldsOf(sourceType)
                        .filter(field -> field.type().equals(key.type())
                                && !field.accessor().getName().equals("errorMessage"))
                        .findFirst()
                        .flatMap(field -> Optional.ofNullable(field.valueIn(source)));
    }

    private boolean containsError(WireType type) {
        return type instanceof Array array
                ? containsError(array.element())
                : type == Scalar.ERROR || fieldsOf(type).anyMatch(field -> containsError(field.type()));
    }

    private Stream<Field> fieldsOf(WireType type) {
        return type instanceof Struct struct
                ? struct.fields().stream().filter(field -> field.isIn(version))
                : Stream.empty();
    }
}
