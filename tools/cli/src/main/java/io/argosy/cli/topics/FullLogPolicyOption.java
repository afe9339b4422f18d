package io.argosy.cli.topics;

import io.argosy.proto.v1.WhenFull;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --when-full} option: whether a lack of space deletes a topic's oldest messages or rejects new ones. */
final class FullLogPolicyOption {

    private static final String DELETE_OLDEST = "delete-oldest";
    private static final String REFUSE = "refuse";

    @Option(
            names = "--when-full",
            paramLabel = "POLICY",
            converter = Converter.class,
            completionCandidates = Completions.class,
            description = "What the broker does when the topic's unread messages exceed its reserve or share. '"
                    + DELETE_OLDEST + "' deletes the oldest messages once the storage is full. '" + REFUSE
                    + "' keeps the unread messages and rejects new ones. The default is the broker's"
                    + " topic.whenFull, or else " + DELETE_OLDEST)
    private WhenFull policy = WhenFull.WHEN_FULL_UNSPECIFIED;

    /** Returns the selected policy, or UNSPECIFIED if the option was omitted. */
    WhenFull policy() {
        return policy;
    }

    static final class Completions extends ArrayList<String> {
        private static final long serialVersionUID = 1L;

        Completions() {
            super(List.of(DELETE_OLDEST, REFUSE));
        }
    }

    static final class Converter implements ITypeConverter<WhenFull> {
        @Override
        public WhenFull convert(String value) {
            if (!List.of(DELETE_OLDEST, REFUSE).contains(value)) {
                throw new TypeConversionException(
                        "'" + value + "' is not a valid value; use " + DELETE_OLDEST + " or " + REFUSE);
            }
            return value.equals(REFUSE) ? WhenFull.WHEN_FULL_REFUSE : WhenFull.WHEN_FULL_DELETE_OLDEST;
        }
    }
}
