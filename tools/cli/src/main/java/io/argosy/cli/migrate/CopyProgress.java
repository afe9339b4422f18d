package io.argosy.cli.migrate;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** How far each queue of a part has been read back and compared with its source, by queue ID. */
record CopyProgress(Map<Integer, Position> queues) {

    static final String KEY = "progress";

    /** @param skipped the number of offsets below the verified one that have no copy, because of {@code --skip} */
    record Position(long verifiedOffset, long skipped) {

        static final Position START = new Position(0, 0);
    }

    CopyProgress {
        queues = Collections.unmodifiableMap(new TreeMap<>(queues));
    }

    static CopyProgress of(TargetTopic part) {
        return part.read(KEY, CopyProgress.class).orElse(new CopyProgress(Map.of()));
    }
}
