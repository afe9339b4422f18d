package io.argosy.broker.state.filter;

import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.filter.SqlParser.Condition;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.MessageAttributeRules;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A consumer's message filter: a tag expression or a SQL92 expression. Equal filters match the same messages and have
 * the same {@link #toString()}. Immutable.
 */
public final class MessageFilter {

    private static final String WILDCARD = "*";

    public static final MessageFilter ALL = new MessageFilter(WILDCARD, Set.of(), Optional.empty());

    private static final int TAGS_MAX = 256;

    /** The maximum length of a tag expression, large enough for the longest tag that a message can have. */
    private static final int TAG_CHARACTERS_MAX = MessageAttributeRules.BYTES_MAX;

    private static final String SEPARATOR = " || ";
    private static final String LITERAL_STAR_TAG_EXPRESSION = "* ||";
    private static final String SQL_PREFIX = "SQL ";

    private final String text;
    private final Set<String> tags;
    private final int[] tagHashes;
    private final Optional<Condition> condition;

    /** Further filters that are combined with this one by OR. Only a SQL92 filter can have them. */
    private final List<MessageFilter> alternatives;

    private MessageFilter(String text, Set<String> tags, Optional<Condition> condition) {
        this(text, tags, condition, List.of());
    }

    private MessageFilter(
            String text, Set<String> tags, Optional<Condition> condition, List<MessageFilter> alternatives) {
        this.alternatives = List.copyOf(alternatives);
        this.text = text;
        this.tags = tags;
        this.tagHashes = tags.stream().mapToInt(BytesHash::ofTag).toArray();
        this.condition = condition;
    }

    /**
     * Parses a tag expression such as {@code created || paid}. An empty expression or {@code *} alone matches all
     * messages. In an expression that contains {@code ||}, {@code *} is an ordinary tag and not a wildcard.
     *
     * @throws IllegalFilterException if the expression is invalid
     */
    public static MessageFilter ofTags(String expression) {
        String stripped = expression.strip();
        if (stripped.isEmpty() || stripped.equals(WILDCARD)) {
            return ALL;
        }
        if (expression.length() > TAG_CHARACTERS_MAX) {
            throw new IllegalFilterException("the tag expression has " + expression.length() + " characters, at most "
                    + TAG_CHARACTERS_MAX + " are allowed");
        }
        Set<String> tags = new TreeSet<>();
        for (String part : stripped.split("\\|\\|", -1)) {
            tags.add(part.strip());
        }
        tags.remove("");
        if (tags.isEmpty() || tags.stream().anyMatch(tag -> tag.indexOf('|') >= 0)) {
            throw new IllegalFilterException("tags must be separated by ||, as in 'created || paid'; got: " + stripped);
        }
        if (tags.size() > TAGS_MAX) {
            throw new IllegalFilterException(tags.size() + " tags, at most " + TAGS_MAX + " are allowed");
        }
        if (stripped.equals(String.join("", tags)) && !stripped.equals(expression)) {
            // The expression is a single tag with surrounding whitespace. Match the tag both with and without that
            // whitespace, because a message's tag may contain it.
            tags.add(expression);
            return new MessageFilter(expression, Set.copyOf(tags), Optional.empty());
        }
        String text = String.join(SEPARATOR, tags);
        return new MessageFilter(
                text.equals(WILDCARD) ? LITERAL_STAR_TAG_EXPRESSION : text, Set.copyOf(tags), Optional.empty());
    }

    /**
     * Parses a SQL92 expression such as {@code region = 'eu' AND amount > 100}.
     *
     * @throws IllegalFilterException if the expression is invalid
     */
    public static MessageFilter ofSql(String condition) {
        String stripped = condition.strip();
        if (stripped.isEmpty() || stripped.equals("*")) {
            return ALL;
        }
        return new MessageFilter(SQL_PREFIX + stripped, Set.of(), Optional.of(SqlParser.parse(stripped)));
    }

    /** Empty if this broker version considers the expression invalid, so that no client can be using it either. */
    public static Optional<MessageFilter> ofRetained(RetainedFilter kept) {
        try {
            return Optional.of(kept.sql() ? ofSql(kept.expression()) : ofTags(kept.expression()));
        } catch (IllegalFilterException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a filter that matches the messages of this SQL92 filter and those of the others. The result is only for
     * matching: its {@link #expression()} cannot be parsed.
     */
    public MessageFilter or(List<MessageFilter> others) {
        if (condition.isEmpty()) {
            throw new IllegalStateException("not a SQL92 filter: " + text);
        }
        return others.isEmpty() ? this : new MessageFilter(text + " or " + others, tags, condition, others);
    }

    public boolean matchesAll() {
        return tags.isEmpty() && condition.isEmpty();
    }

    public boolean isSqlFilter() {
        return condition.isPresent();
    }

    /** Returns whether the filter uses the operator MATCHES, which brokers below feature level 18 cannot parse. */
    public boolean hasPattern() {
        return condition.filter(Condition::hasPattern).isPresent();
    }

    /** Returns the expression that {@link #ofTags} or {@link #ofSql} parses into an equal filter. */
    public String expression() {
        return condition.isPresent() ? text.substring(SQL_PREFIX.length()) : text;
    }

    /** Returns whether this filter selects by tag, so that the index's tag hashes rule out most other messages. */
    public boolean isTagFilter() {
        return !tags.isEmpty();
    }

    /** Returns whether the tag hash may match. Hashes can collide, so only {@link #matches} is definitive. */
    public boolean mayMatch(int tagHash) {
        if (tags.isEmpty()) {
            return true;
        }
        for (int wanted : tagHashes) {
            if (wanted == tagHash) {
                return true;
            }
        }
        return false;
    }

    public boolean matches(ProtoMessageValidator message) {
        if (matchesAll()) {
            return true;
        }
        for (MessageFilter alternative : alternatives) {
            if (alternative.matches(message)) {
                return true;
            }
        }
        return condition.isPresent()
                ? isTrueFor(condition.get(), MessagePropertyLookup.of(message))
                : message.tag().filter(tags::contains).isPresent();
    }

    static boolean isTrueFor(Condition condition, MessagePropertyLookup message) {
        return condition.root().evaluate(message) instanceof Boolean truth && truth;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MessageFilter that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** Returns the expression as the consumer wrote it, with whitespace and tag order normalized. */
    @Override
    public String toString() {
        return text;
    }
}
