package io.argosy.cli.messages;

import io.argosy.server.config.ConfigValueType;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a size with a unit, such as {@code 1KiB}, or a plain number of bytes. */
final class SizeConverter implements ITypeConverter<Integer> {

    private static final ConfigValueType<Long> SIZE_TYPE = ConfigValueType.bytes(0, Integer.MAX_VALUE);

    @Override
    public Integer convert(String text) {
        try {
            return SIZE_TYPE.read(text.matches("\\d+") ? text + "B" : text).intValue();
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("'" + text + "' is not a size such as 100, 1KiB or 2MiB");
        }
    }
}
