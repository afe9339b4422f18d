package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The encoding of a Java type in Kafka messages. */
sealed interface WireType {

    enum Scalar implements WireType {
        BOOLEAN(boolean.class),
        INT8(byte.class),
        INT16(short.class),
        INT32(int.class),
        INT64(long.class),
        FLOAT64(double.class),
        ID(UUID.class),
        STRING(String.class),
        BYTES(ByteString.class),
        ERROR(KafkaError.class),
        RECORDS(OutgoingBytes.class);

        private final Class<?> javaType;

        Scalar(Class<?> javaType) {
            this.javaType = javaType;
        }
    }

    record Array(WireType element) implements WireType {}

    record Struct(Constructor<?> constructor, List<Field> fields) implements WireType {
        Object create(@Nullable Object[] values) {
            try {
                return constructor.newInstance(values);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot call " + constructor, e);
            }
        }
    }

    /** A record component with the values of its {@link Wire} annotation. */
    record Field(
            Method accessor,
            WireType type,
            int since,
            int until,
            int nullSince,
            @Nullable Object absent,
            int tag,
            boolean view) {
        boolean isIn(int version) {
            return since <= version && version <= until;
        }

        @Nullable
        Object valueIn(Object struct) {
            try {
                return accessor.invoke(struct);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot call " + accessor, e);
            }
        }
    }

    static WireType of(Type type) {
        if (type instanceof ParameterizedType list) {
            return new Array(of(list.getActualTypeArguments()[0]));
        }
        Class<?> javaType = MethodType.methodType((Class<?>) type).unwrap().returnType();
        if (!javaType.isRecord()) {
            return Stream.of(Scalar.values())
                    .filter(scalar -> scalar.javaType == javaType)
                    .findFirst()
                    .orElseThrow();
        }
        RecordComponent[] components = javaType.getRecordComponents();
        try {
            return new Struct(
                    javaType.getDeclaredConstructor(
                            Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new)),
                    Stream.of(components).map(WireType::fieldOf).toList());
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("no canonical constructor in " + type, e);
        }
    }

    private static Field fieldOf(RecordComponent component) {
        WireType type = of(component.getGenericType());
        Wire wire = component.getAnnotation(Wire.class);
        if (wire == null) {
            int nullSince = component.getName().equals("errorMessage") ? 0 : Integer.MAX_VALUE;
            return new Field(component.getAccessor(), type, 0, Integer.MAX_VALUE, nullSince, null, -1, false);
        }
        boolean nullIfAbsent = wire.nullSince() != Integer.MAX_VALUE && wire.until() == Integer.MAX_VALUE;
        Object absent = nullIfAbsent ? null : absentValue(type, wire.absent());
        return new Field(
                component.getAccessor(),
                type,
                wire.since(),
                wire.until(),
                wire.nullSince(),
                absent,
                wire.tag(),
                wire.view());
    }

    static @Nullable Object absentValue(WireType type, int number) {
        if (!(type instanceof Scalar scalar)) {
            return type instanceof Array ? List.of() : null;
        }
        return switch (scalar) {
            case BOOLEAN -> number != 0;
            case INT8 -> (byte) number;
            case INT16 -> (short) number;
            case INT32 -> number;
            case INT64 -> (long) number;
            case FLOAT64 -> (double) number;
            case ID -> new UUID(0, 0);
            case STRING -> "";
            case BYTES -> ByteString.EMPTY;
            case ERROR, RECORDS -> null;
        };
    }
}
