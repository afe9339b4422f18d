package io.argosy.broker.log.search;

import io.argosy.broker.state.command.Command;
import io.argosy.raft.Entry;
import io.argosy.raft.EntryType;
import java.util.OptionalLong;

/** When entries of the log were made. */
final class Times {

    private Times() {}

    /** By the clock of the leader; empty for those of Raft itself. */
    static OptionalLong of(Entry entry) {
        return entry.type() == EntryType.COMMAND
                ? OptionalLong.of(Command.timestampMillisOf(entry.payload()))
                : OptionalLong.empty();
    }
}
