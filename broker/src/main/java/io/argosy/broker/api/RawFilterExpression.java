package io.argosy.broker.api;

import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.filter.MessageFilter;

/**
 * A consumer's filter expression, as the client wrote it.
 *
 * @param sql whether the text is an SQL92 condition; otherwise it is a tag expression
 */
public record RawFilterExpression(boolean sql, String text) {

    public static final RawFilterExpression ALL = new RawFilterExpression(false, "*");

    /** @throws BrokerError if the text is not a valid expression */
    public MessageFilter compile() {
        try {
            return sql ? MessageFilter.ofSql(text) : MessageFilter.ofTags(text);
        } catch (IllegalFilterException illegal) {
            throw new BrokerError(ErrorCode.ILLEGAL_FILTER_EXPRESSION, String.valueOf(illegal.getMessage()));
        }
    }
}
