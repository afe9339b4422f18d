package io.argosy.archive;

/** Describes an uploaded chunk, which holds the entries after {@code previousPosition} up to and including {@code lastPosition}. */
public record ChunkRef(ObjectRef object, LogPosition previousPosition, LogPosition lastPosition) {

    void encode(FieldWriter out) {
        object.encode(out);
        previousPosition.encode(out);
        lastPosition.encode(out);
    }

    static ChunkRef decode(FieldReader in) {
        return new ChunkRef(ObjectRef.decode(in), LogPosition.decode(in), LogPosition.decode(in));
    }
}
