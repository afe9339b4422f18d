package io.argosy.broker.log.search;

import io.argosy.broker.state.command.Command;
import io.argosy.raft.Entry;
import io.argosy.raft.EntryType;
import java.util.OptionalLong;

/** Reads the timestamps of log entries. */
final class Times {

    private Times() {}

    /** Returns the time that the leader wrote into a command, or empty for a Raft-internal entry. */
    static OptionalLong of(Entry entry) {
        return entry.type() == EntryType.COMMAND
                ? OptionalLong.of(Command.timestampMillisOf(entry.payload()))
                : OptionalLong.empty();
    }
}
