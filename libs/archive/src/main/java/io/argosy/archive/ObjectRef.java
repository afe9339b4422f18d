package io.argosy.archive;

/**
 * Identifies the exact content of a stored object.
 *
 * @param contentBytes the size of the content, without the envelope
 * @param hash the hash of the content before encryption
 */
public record ObjectRef(String key, int contentBytes, Sha256 hash) {

    public long storedBytes() {
        return Envelope.storedBytes(contentBytes);
    }

    void encode(FieldWriter out) {
        out.putString(key).putInt(contentBytes).putHash(hash);
    }

    static ObjectRef decode(FieldReader in) {
        return new ObjectRef(in.getString(), in.getInt(), in.getHash());
    }
}
