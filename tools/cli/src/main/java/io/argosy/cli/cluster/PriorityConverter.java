package io.argosy.cli.cluster;

import io.argosy.raft.RaftMember;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses and validates a replica's leader priority. */
final class PriorityConverter implements ITypeConverter<Integer> {

    @Override
    public Integer convert(String text) {
        try {
            int priority = Integer.parseInt(text);
            if (priority >= 0 && priority <= RaftMember.PRIORITY_MAX) {
                return priority;
            }
        } catch (NumberFormatException e) {
            // Not a number: fall through to the usage error below.
        }
        throw new TypeConversionException(
                "'" + text + "' is not a priority: use a number from 0 to " + RaftMember.PRIORITY_MAX);
    }
}
