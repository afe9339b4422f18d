package io.argosy.archive;

/** Describes an uploaded chunk, which holds the entries after {@code previous} up to and including {@code last}. */
public record ChunkRef(ObjectRef object, LogPosition previous, LogPosition last) {

    void encode(FieldWriter out) {
        object.encode(out);
        previous.encode(out);
        last.encode(out);
    }

    static ChunkRef decode(FieldReader in) {
        return new ChunkRef(ObjectRef.decode(in), LogPosition.decode(in), LogPosition.decode(in));
    }
}
