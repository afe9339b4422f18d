package io.argosy.broker.leader.cluster;

import io.argosy.proto.v1.PassedOnBy;
import java.util.List;
import java.util.UUID;

/**
 * Asks a broker group to survey the others, and then to pin the topics whose partition 0 it has (ADR 126).
 *
 * @param topicsToMap the sender has checked that the client may use these topics
 * @param client for the audit log
 */
public record TopicPreparation(UUID target, List<String> topicsToMap, PassedOnBy client) {}
