package io.argosy.cli.basics;

import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.server.config.ConfigValueType;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses the size of a reserve, such as {@code 2GiB}. The word {@code none} is the size 0. */
public final class ReserveConverter implements ITypeConverter<Long> {

    private static final String NONE = "none";
    private static final ConfigValueType<Long> SIZE_TYPE = ConfigValueType.bytes(0, TopicLimits.RESERVE_BYTES_MAX);

    @Override
    public Long convert(String text) {
        try {
            return parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /**
     * Returns the size in bytes.
     *
     * @throws IllegalArgumentException with a message for the user, if the text is not a valid size
     */
    public static long parse(String text) {
        try {
            return text.equalsIgnoreCase(NONE) ? 0 : SIZE_TYPE.read(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not valid; use a number and a unit (B, KiB, MiB or GiB), up to "
                            + format(TopicLimits.RESERVE_BYTES_MAX) + ", or " + NONE,
                    e);
        }
    }

    /** Returns the shortest text that {@link #parse} turns into the size. */
    public static String format(long bytes) {
        return bytes == 0 ? NONE : SIZE_TYPE.write(bytes);
    }
}
