package io.argosy.archive;

/** Entries that the archive lacks: those after {@code lastBeforeGap}, up to and including {@code resumeAfter}. */
public record Gap(LogPosition lastBeforeGap, LogPosition resumeAfter) {

    void encode(FieldWriter out) {
        lastBeforeGap.encode(out);
        resumeAfter.encode(out);
    }

    static Gap decode(FieldReader in) {
        return new Gap(LogPosition.decode(in), LogPosition.decode(in));
    }
}
