package io.argosy.broker.api;

/**
 * The category of a {@link BrokerError}. Each protocol handler maps these codes to the codes of its protocol. The names
 * follow RocketMQ's, because the broker has RocketMQ's message model.
 */
public enum ErrorCode {
    /** The request is malformed, and no more specific code applies. */
    BAD_REQUEST,
    CLIENT_ID_REQUIRED,
    ILLEGAL_TOPIC,
    ILLEGAL_CONSUMER_GROUP,
    ILLEGAL_MESSAGE_ID,
    ILLEGAL_MESSAGE_TAG,
    ILLEGAL_MESSAGE_KEY,
    ILLEGAL_MESSAGE_GROUP,
    ILLEGAL_MESSAGE_PROPERTY_KEY,
    ILLEGAL_DELIVERY_TIME,
    ILLEGAL_FILTER_EXPRESSION,
    ILLEGAL_INVISIBLE_TIME,
    ILLEGAL_OFFSET,
    INVALID_RECEIPT_HANDLE,
    INVALID_TRANSACTION_ID,
    /**
     * The message's properties conflict with its declared type (normal, FIFO, delayed or transactional), or its topic
     * does not accept that type.
     */
    MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
    MESSAGE_CORRUPTED,
    MESSAGE_BODY_EMPTY,
    MESSAGE_BODY_TOO_LARGE,
    MESSAGE_PROPERTIES_TOO_LARGE,
    /** The request as a whole is too large. */
    PAYLOAD_TOO_LARGE,
    /** The caller is not authenticated. */
    UNAUTHORIZED,
    /** The caller lacks a permission, or the topic or consumer group does not allow the operation. */
    FORBIDDEN,
    NOT_FOUND,
    TOPIC_NOT_FOUND,
    /** No message is available for delivery. */
    MESSAGE_NOT_FOUND,
    OFFSET_NOT_FOUND,
    /** The request conflicts with an earlier one, such as a commit after a rollback. */
    PRECONDITION_FAILED,
    /** The broker, or the cluster's feature level, does not support the request. */
    UNSUPPORTED,
    /** A quota or a capacity limit was reached. The request had no effect and can be retried. */
    TOO_MANY_REQUESTS,
    /** The leader cannot serve the request at the moment. The request can be retried. */
    HA_NOT_AVAILABLE,
    INTERNAL_ERROR
}
