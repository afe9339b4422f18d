package io.argosy.broker.state.group;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest generation of each Kafka consumer group. A row in {@link Family#META} has the key {@code generation:} and
 * the consumer group's name, and the {@link StoreGeneration} command as its value. If the broker is the
 * assignor, that row has no members. Each has a row with the key {@code generation:}, the name, a zero byte and its ID, and a
 * {@link StoreMembers} command with only this member as its value. The lock of the
 * {@link ConsumerGroupTable} guards this object.
 */
final class GenerationStore {

    private final Map<String, StoreGeneration> generations = new HashMap<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    void load(StateStore store) {
        generations.clear();
        writes.clear();
        Map<String, List<Member>> members = new HashMap<>();
        store.scan(KeyRange.GENERATIONS, (key, value) -> {
            ByteBuffer row = ByteBuffer.wrap(value);
            if (Command.kindOf(row) == Command.Kind.STORE_MEMBERS) {
                StoreGeneration one = StoreMembers.decode(row).changed();
                members.computeIfAbsent(one.group(), group -> new ArrayList<>())
                        .addAll(one.generation().members());
            } else {
                StoreGeneration command = StoreGeneration.decode(row);
                generations.put(command.group(), command);
            }
            return true;
        });
        members.forEach((group, all) -> generations.computeIfPresent(group, (same, stored) -> stored.withMembers(all)));
    }

    /** Members of another epoch may have successors at another coordinator, so they do not count. */
    GroupGeneration get(String group, long epoch) {
        StoreGeneration stored = generations.get(group);
        return stored != null && stored.epoch() == epoch ? stored.generation() : GroupGeneration.NONE;
    }

    boolean isEmpty() {
        return generations.isEmpty();
    }

    void put(StoreGeneration command) {
        deleteMemberRows(generations.put(command.group(), command));
        writes.put(key(command.group()), command.encode().array());
    }

    void update(StoreMembers command) {
        StoreGeneration changed = command.changed();
        String group = changed.group();
        GroupGeneration before = get(group, changed.epoch());
        Map<String, Member> members = new TreeMap<>();
        if (before.isAssignedByBroker()) {
            before.members().forEach(member -> members.put(member.id(), member));
        } else {
            deleteMemberRows(generations.get(group));
        }
        for (String id : command.removedIds()) {
            members.remove(id);
            writes.delete(key(group, id));
        }
        for (Member member : changed.generation().members()) {
            members.put(member.id(), member);
            var row = new StoreMembers(changed.withMembers(List.of(member)), List.of());
            writes.put(key(group, member.id()), row.encode().array());
        }
        writes.put(key(group), changed.withMembers(List.of()).encode().array());
        generations.put(group, changed.withMembers(List.copyOf(members.values())));
    }

    void remove(String group) {
        StoreGeneration removed = generations.remove(group);
        if (removed != null) {
            deleteMemberRows(removed);
            writes.delete(key(group));
        }
    }

    private void deleteMemberRows(@Nullable StoreGeneration stored) {
        if (stored != null && stored.generation().isAssignedByBroker()) {
            stored.generation().members().forEach(member -> writes.delete(key(stored.group(), member.id())));
        }
    }

    void removeMembers() {
        for (StoreGeneration stored : List.copyOf(generations.values())) {
            GroupGeneration empty = stored.generation().emptied();
            put(new StoreGeneration(stored.timestampMillis(), stored.term(), stored.group(), empty, stored.epoch()));
        }
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    private static byte[] key(String group, String memberId) {
        return key(group + '\0' + memberId);
    }

    private static byte[] key(String group) {
        byte[] name = group.getBytes(StandardCharsets.UTF_8);
        return KeyRange.GENERATIONS.newKey(name.length).put(name).array();
    }
}
