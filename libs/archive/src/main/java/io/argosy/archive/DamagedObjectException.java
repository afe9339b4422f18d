package io.argosy.archive;

/** Reports an object that is missing, truncated or altered, or that belongs to another name or archive. */
public final class DamagedObjectException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    static final String MISSING_OBJECT_TEXT = "is missing";

    private final String key;
    private final String problem;

    DamagedObjectException(String key, String problem) {
        super("The backup object " + key + " " + problem + ".");
        this.key = key;
        this.problem = problem;
    }

    /** Returns the object's key, relative to the URL of the store. */
    public String key() {
        return key;
    }

    /** Returns a phrase that describes the damage, such as "is missing". */
    public String problem() {
        return problem;
    }
}
