package io.argosy.archive;

import java.util.List;

/**
 * The result of verifying the backup of one broker group.
 *
 * @param timelines the timelines whose newest journal record is readable, oldest first
 * @param problems the damaged objects, up to {@link #PROBLEMS_MAX}
 * @param problemCount the number of damaged objects, including those that are not listed
 */
public record VerificationReport(List<VerifiedTimeline> timelines, List<Problem> problems, long problemCount) {

    public static final int PROBLEMS_MAX = 1_000;

    /**
     * @param periods the periods that can be restored without any of the damaged objects
     * @param objectCount the number of objects that were checked
     * @param historyBytes the size of the history files that the timeline needs. Timelines can share files
     */
    public record VerifiedTimeline(
            JournalHead head, List<RestorablePeriod> periods, long objectCount, long historyBytes) {}

    /**
     * A damaged object.
     *
     * @param problem a phrase that describes the damage, such as "is missing"
     * @param affectedData the data that depends on the object, such as a range of entries and their times
     */
    public record Problem(String key, String problem, String affectedData) {
        @Override
        public String toString() {
            return key + " " + problem + " (affects " + affectedData + ")";
        }
    }

    public VerificationReport {
        timelines = List.copyOf(timelines);
        problems = List.copyOf(problems);
    }

    public boolean isIntact() {
        return problemCount == 0;
    }
}
