package io.argosy.cli.cluster;

import io.argosy.raft.ReplicaId;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a replica ID. An ID outside the valid range is a usage error and never reaches the cluster. */
final class ReplicaIdConverter implements ITypeConverter<Integer> {

    @Override
    public Integer convert(String text) {
        try {
            return new ReplicaId(Integer.parseInt(text)).value();
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(
                    "'" + text + "' is not a replica ID: use a number from 1 to " + ReplicaId.MAX);
        }
    }
}
