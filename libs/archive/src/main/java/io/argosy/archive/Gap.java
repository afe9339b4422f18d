package io.argosy.archive;

/** Entries that the archive lacks: those after {@code last}, up to and including {@code resumeAfter}. */
public record Gap(LogPosition last, LogPosition resumeAfter) {

    void encode(FieldWriter out) {
        last.encode(out);
        resumeAfter.encode(out);
    }

    static Gap decode(FieldReader in) {
        return new Gap(LogPosition.decode(in), LogPosition.decode(in));
    }
}
