package io.argosy.client.internal.batch;

import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * A list in insertion order whose elements own their {@link Link}. Unlike a {@code LinkedHashSet}, it neither hashes
 * nor allocates, which matters when every message has a queue of its own. Not thread-safe.
 */
final class IntrusiveList<T> implements Iterable<T> {

    /** The position of one element in at most one list at a time. */
    static final class Link<T> {
        private final T element;
        private @Nullable IntrusiveList<T> list;
        private @Nullable Link<T> previous;
        private @Nullable Link<T> next;

        Link(T element) {
            this.element = element;
        }
    }

    private @Nullable Link<T> first;
    private @Nullable Link<T> last;

    boolean isEmpty() {
        return first == null;
    }

    T first() {
        if (first == null) {
            throw new NoSuchElementException();
        }
        return first.element;
    }

    /** Appends an element that is in no list. */
    void add(Link<T> link) {
        if (link.list != null) {
            throw new IllegalStateException("the element is already in a list");
        }
        link.list = this;
        link.previous = last;
        if (last == null) {
            first = link;
        } else {
            last.next = link;
        }
        last = link;
    }

    /** Does nothing if the element is not in this list. */
    void remove(Link<T> link) {
        if (link.list != this) {
            return;
        }
        if (link.previous == null) {
            first = link.next;
        } else {
            link.previous.next = link.next;
        }
        if (link.next == null) {
            last = link.previous;
        } else {
            link.next.previous = link.previous;
        }
        link.list = null;
        link.previous = null;
        link.next = null;
    }

    /** The caller may remove the element that was returned last, and no other one. */
    @Override
    public Iterator<T> iterator() {
        return new Iterator<>() {
            private @Nullable Link<T> coming = first;

            @Override
            public boolean hasNext() {
                return coming != null;
            }

            @Override
            public T next() {
                Link<T> link = coming;
                if (link == null) {
                    throw new NoSuchElementException();
                }
                coming = link.next;
                return link.element;
            }
        };
    }
}
