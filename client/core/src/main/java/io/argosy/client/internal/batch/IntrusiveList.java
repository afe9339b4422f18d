package io.argosy.client.internal.batch;

import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * A doubly linked list in which each element holds its own node, a {@link Link}. Unlike a {@code LinkedHashSet}, it
 * adds and removes elements without hashing or allocating. That matters for a producer that sends each message to a
 * different queue. Not thread-safe.
 */
final class IntrusiveList<T> implements Iterable<T> {

    /** The list node of one element. A node can be in at most one list at a time. */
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

    /** Appends the given node to this list. The node must not currently be in any list. */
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

    /** Removes the given node from this list. Does nothing if the node is not in this list. */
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

    /**
     * Returns an iterator in insertion order. While iterating, the caller may remove the element that was returned last
     * from the list, but no other element.
     */
    @Override
    public Iterator<T> iterator() {
        return new Iterator<>() {
            private @Nullable Link<T> nextLink = first;

            @Override
            public boolean hasNext() {
                return nextLink != null;
            }

            @Override
            public T next() {
                Link<T> link = nextLink;
                if (link == null) {
                    throw new NoSuchElementException();
                }
                nextLink = link.next;
                return link.element;
            }
        };
    }
}
