package io.argosy.archive;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** An object store in memory that can drop, delay and repeat requests, for tests and simulations. */
public final class InMemoryStore implements ObjectStore {

    public enum Operation {
        CREATE,
        GET,
        LIST,
        DELETE
    }

    public enum Fault {
        NONE,
        /** The request fails and has no effect. */
        DROP_REQUEST,
        /** The request takes effect and then fails. */
        DROP_RESPONSE,
        /** The request fails now and takes effect in {@link InMemoryStore#runDelayedRequests()}. */
        DELAY,
        /** The request is executed twice, and the caller gets the second response. */
        REPEAT
    }

    /** Chooses the fault of each request. It runs outside the store's lock, so it may block or use the store. */
    @FunctionalInterface
    public interface FaultPolicy {
        FaultPolicy NONE = (operation, key) -> Fault.NONE;

        Fault faultOf(Operation operation, String key);
    }

    private interface Request<T> {
        T run();
    }

    /** Shared with all views of this store. Also the lock that guards {@link #delayedRequests}. */
    private final NavigableMap<String, byte[]> objects;

    private final Deque<Runnable> delayedRequests;
    private volatile FaultPolicy faults;

    public InMemoryStore() {
        this(new TreeMap<>(), new ArrayDeque<>(), FaultPolicy.NONE);
    }

    private InMemoryStore(NavigableMap<String, byte[]> objects, Deque<Runnable> delayedRequests, FaultPolicy faults) {
        this.objects = objects;
        this.delayedRequests = delayedRequests;
        this.faults = faults;
    }

    /** Returns a store that shares its objects with this one, but injects faults by its own policy. */
    public InMemoryStore withFaults(FaultPolicy policy) {
        return new InMemoryStore(objects, delayedRequests, policy);
    }

    public void setFaults(FaultPolicy policy) {
        faults = policy;
    }

    /** Executes the delayed requests of all views, oldest first. */
    public void runDelayedRequests() {
        synchronized (objects) {
            delayedRequests.forEach(Runnable::run);
            delayedRequests.clear();
        }
    }

    /** Returns all keys in ascending order. */
    public List<String> keys() {
        synchronized (objects) {
            return List.copyOf(objects.keySet());
        }
    }

    /** Replaces or creates an object, to simulate corruption. */
    public void overwrite(String key, byte[] content) {
        synchronized (objects) {
            objects.put(key, content.clone());
        }
    }

    @Override
    public boolean create(String key, ObjectContent content) throws IOException {
        byte[] copy = content.open().readAllBytes();
        return execute(Operation.CREATE, key, () -> objects.putIfAbsent(key, copy) == null);
    }

    @Override
    public Optional<byte[]> get(String key, long position, int length) throws IOException {
        return execute(
                Operation.GET,
                key,
                () -> Optional.ofNullable(objects.get(key))
                        .map(bytes -> Arrays.copyOfRange(bytes, (int) Math.min(position, bytes.length), (int)
                                Math.min(position + length, bytes.length))));
    }

    @Override
    public List<ListedObject> list(String directory, String afterKey, int limit) throws IOException {
        return execute(
                Operation.LIST,
                directory,
                () -> objectsUnder(directory).entrySet().stream()
                        .filter(object -> object.getKey().compareTo(afterKey) > 0
                                && object.getKey().indexOf('/', directory.length()) < 0)
                        .limit(limit)
                        .map(object -> new ListedObject(object.getKey(), object.getValue().length))
                        .toList());
    }

    @Override
    public List<String> listDirectories(String directory) throws IOException {
        return execute(
                Operation.LIST,
                directory,
                () -> objectsUnder(directory).keySet().stream()
                        .filter(key -> key.indexOf('/', directory.length()) >= 0)
                        .map(key -> key.substring(directory.length(), key.indexOf('/', directory.length())))
                        .distinct()
                        .sorted()
                        .toList());
    }

    @Override
    public void delete(String key) throws IOException {
        execute(Operation.DELETE, key, () -> objects.remove(key) != null);
    }

    private Map<String, byte[]> objectsUnder(String directory) {
        return objects.subMap(directory, directory + Character.MAX_VALUE);
    }

    private <T> T execute(Operation operation, String key, Request<T> request) throws IOException {
        Fault fault = faults.faultOf(operation, key);
        synchronized (objects) {
            if (fault == Fault.DELAY) {
                delayedRequests.add(request::run);
            }
            if (fault == Fault.DROP_RESPONSE || fault == Fault.REPEAT) {
                request.run();
            }
            if (fault == Fault.NONE || fault == Fault.REPEAT) {
                return request.run();
            }
        }
        throw new IOException("injected fault " + fault + " in " + operation + " " + key);
    }
}
