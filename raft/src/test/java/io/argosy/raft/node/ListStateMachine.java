package io.argosy.raft.node;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.SharedFiles;
import io.argosy.raft.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Keeps every command in a list; only {@link #makeDurable} makes them durable. */
final class ListStateMachine implements StateMachine {

    private final List<String> commands = new ArrayList<>();
    private List<String> durableCommands = List.of();
    private long appliedIndex;
    private volatile long durableIndex;
    private volatile long firstNeededIndex = Long.MAX_VALUE;
    private volatile boolean diskFull;
    private volatile String sharedFile = "content";
    private final List<String> rejectedBatches = new ArrayList<>();

    /** Entries from the index on are still referred to. */
    void retainFrom(long fromIndex) {
        firstNeededIndex = fromIndex;
    }

    @Override
    public long firstNeededIndex() {
        return firstNeededIndex;
    }

    /** The machine as it is found after its process ended. */
    synchronized ListStateMachine copyAfterRestart() {
        ListStateMachine found = new ListStateMachine();
        found.commands.addAll(durableCommands);
        found.durableCommands = durableCommands;
        found.appliedIndex = durableIndex;
        found.durableIndex = durableIndex;
        found.firstNeededIndex = firstNeededIndex;
        return found;
    }

    @Override
    public long durableAppliedIndex() {
        return durableIndex;
    }

    /** Whether the disk of the state is. */
    void setDiskFull(boolean isFull) {
        diskFull = isFull;
    }

    /** Returns whether the first byte is 1. */
    @Override
    public boolean isCommandRequiredForLogTrim(ByteBuffer payload) {
        return payload.hasRemaining() && payload.get(payload.position()) == 1;
    }

    @Override
    public boolean hasFreeDiskSpace() {
        return !diskFull;
    }

    /** As "first index to last index". */
    synchronized List<String> rejectedBatches() {
        return List.copyOf(rejectedBatches);
    }

    @Override
    public synchronized void apply(List<LogEntry> entries) {
        if (diskFull) {
            rejectedBatches.add(entries.get(0).index() + " to "
                    + entries.get(entries.size() - 1).index());
            throw new NoSpaceException("full");
        }
        for (LogEntry entry : entries) {
            if (entry.index() != appliedIndex + 1) {
                throw new IllegalStateException("entry " + entry.index() + " after " + appliedIndex);
            }
            appliedIndex = entry.index();
            if (entry.type() == EntryType.COMMAND) {
                byte[] payload = new byte[entry.payload().remaining()];
                entry.payload().get(payload);
                String command = new String(payload, StandardCharsets.UTF_8);
                if (command.equals("poison")) {
                    throw new IllegalStateException("poisoned");
                }
                commands.add(command);
            }
        }
    }

    /** One command per line, after a line with the applied index. */
    @Override
    public synchronized long snapshot(Path directory) throws IOException {
        Files.createDirectories(directory);
        List<String> lines = new ArrayList<>();
        lines.add(Long.toString(appliedIndex));
        lines.addAll(commands);
        Files.write(directory.resolve("commands"), lines);
        return appliedIndex;
    }

    @Override
    public synchronized void restore(Path directory) throws IOException {
        List<String> lines = Files.readAllLines(directory.resolve("commands"));
        appliedIndex = Long.parseLong(lines.get(0));
        durableIndex = appliedIndex;
        commands.clear();
        commands.addAll(lines.subList(1, lines.size()));
        durableCommands = List.copyOf(commands);
    }

    synchronized List<String> commands() {
        return List.copyOf(commands);
    }

    synchronized void makeDurable() {
        durableIndex = appliedIndex;
        durableCommands = List.copyOf(commands);
    }

    /** Sets the content of the only shared file, "file". The replica is incomplete while it is empty. */
    void setSharedFile(String content) {
        sharedFile = content;
    }

    @Override
    public SharedFiles sharedFiles() {
        return new SharedFiles() {
            @Override
            public boolean isComplete() {
                return !sharedFile.isEmpty();
            }

            @Override
            public Optional<ByteBuffer> readForPeer(String name, long position, int length) {
                return Optional.of(sharedFile)
                        .filter(content -> name.equals("file") && !content.isEmpty())
                        .map(content -> StandardCharsets.UTF_8.encode(content).slice((int) position, length));
            }
        };
    }
}
