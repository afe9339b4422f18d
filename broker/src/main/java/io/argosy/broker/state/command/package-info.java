/**
 * The state machine commands and their binary layouts. Every state change is a command with a leader timestamp. Numbers
 * are big endian; strings are a two-byte length followed by UTF-8.
 *
 * <p>Every payload begins with
 *
 * <pre>
 * field            offset  sizeBytes  meaning
 * kind                  0          1  {@link io.argosy.broker.state.command.Command.Kind#code()}
 * version               1          1  layout version of the kind; 1 unless stated otherwise
 * timestamp             2          8  the proposer's clock, milliseconds since 1970
 * </pre>
 *
 * PUBLISH, messages for one queue ({@link io.argosy.broker.state.command.PublishBatch}):
 *
 * <pre>
 * topicId              10          4
 * queueId              14          4
 * clientHashHighBits       18          8  128-bit hash of the producer's client id;
 * clientHashLowBits        26          8  both 0: no deduplication
 * count                34          2  messages, 1 to 65535, unsigned
 * table                36  8 * count  per message: length (4), hash of the tag or 0 (4)
 * messages                            as the clients sent them, back to back
 * </pre>
 *
 * CREATE_TOPIC ({@link io.argosy.broker.state.command.CreateTopic}):
 *
 * <pre>
 * queueCount           10          4
 * retentionMillis      14          8
 * name                 22      2 + n
 * settings                            version 2 only: {@link io.argosy.broker.state.command.TopicSettings}
 * </pre>
 *
 * DELETE_TOPIC ({@link io.argosy.broker.state.command.DeleteTopic}):
 *
 * <pre>
 * until                10          8  version 2 only (feature level 9): the restore deadline
 * name                         2 + n
 * </pre>
 *
 * DELETED_TOPIC and DELETED_GROUP ({@link io.argosy.broker.state.command.RestoreOrPurgeDeleted}), from feature level 9 on:
 *
 * <pre>
 * id                   10          4
 * step                 14          1  0: purge; 1: restore; 2: restore, replacing the one with that name
 * until                15          8  restore deadline; step 0: of this deletion; step 2: of the replaced one
 * changed              23          8  topics, step 2: modification time of the settings
 * handlesFrom          23          8  consumer groups: lowest valid receipt handle nonce
 * name                         2 + n  the name after restoring
 * </pre>
 *
 * TRIM_LOG ({@link io.argosy.broker.state.command.TrimLog}):
 *
 * <pre>
 * upToIndex            10          8  last log index to trim; the trim stops before any pending message
 * </pre>
 *
 * RAISE_LEVEL ({@link io.argosy.broker.state.command.RaiseFeatureLevel}):
 *
 * <pre>
 * level                10          4
 * newCluster           14          1  optional, from feature level 22 on
 * clusterId      14 or 15         16  optional, from feature level 22 on
 * </pre>
 *
 * CREATE_TOPIC of version 3 ({@link io.argosy.broker.state.command.ExtendTopicToBrokerGroup}), from feature level 9 on:
 *
 * <pre>
 * name                 10      2 + n
 * settings                            {@link io.argosy.broker.state.command.TopicSettings}
 * subscribers                  4 + n  count, then each: name (2 + n), pulls (1), filters as in KEEP_FILTERS
 * </pre>
 *
 * CONFIGURE ({@link io.argosy.broker.state.command.ConfigureTopic}); version 2 is from another broker group:
 *
 * <pre>
 * subject              10          1  1: a topic
 * name                 11      2 + n
 * settings                            {@link io.argosy.broker.state.command.TopicSettings}; absent: unchanged
 * </pre>
 *
 * CONFIGURE ({@link io.argosy.broker.state.command.SetBrokerGroupStage}), from feature level 9 on:
 *
 * <pre>
 * subject              10          1  2: the broker group
 * stage                11          1  0: serving, 1: leaving, 2: gone
 * empty at index       12          8  for stage 2; otherwise 0
 * </pre>
 *
 * CONFIGURE ({@link io.argosy.broker.state.command.SetBrokerNameCount}), from feature level 22 on:
 *
 * <pre>
 * subject              10          1  3: the queue list of new topics
 * broker names         11          4
 * </pre>
 *
 * CONFIGURE ({@link io.argosy.broker.state.command.ChangePart}), from feature level 22 on:
 *
 * <pre>
 * subject              10          1  4: a part of a topic
 * action               11          1  1: store, 2: delete, 3: unpin, 4: keep only the pin
 * broker group         12      2 + n
 * fence, topic ID              4 + 4
 * part                                a whole CREATE_TOPIC command of version 3
 * </pre>
 *
 * RELEASE ({@link io.argosy.broker.state.command.ConditionalEnqueue}):
 *
 * <pre>
 * parts                10          2  1
 * kind                 12          1  1: deliver; 4: dead letter; 5: atomic send; 6: redrive to group (level 12);
 *                                     7: expired (level 18)
 * subject              13      4 + n  length, then
 *                                     deliver: the ticket (8) of each message
 *                                     dead letter: group (2 + n), topicId (4), queueId (4), offset (8), nonce (8)
 *                                     atomic send: targets (2), for each topicId (4), queueId (4), messages (2);
 *                                     then the acknowledged messages, each as for dead letter
 *                                     redrive to group: target consumer group (2 + n), then as for dead letter
 *                                     expired: for each message, as for dead letter
 * messages                     4 + n  length, then a PUBLISH command; atomic sends ignore its topic and queue
 * </pre>
 *
 * REPLACE_SETTINGS ({@link io.argosy.broker.state.command.ReplaceClusterSettings}):
 *
 * <pre>
 * changed              10          8  the version that the change is based on; -1 for a copy
 * cluster              18         16
 * era                  34          4
 * home                 38      2 + n
 * version                          8
 * content                      4 + n  argosy.v1.ClusterSettings
 * </pre>
 *
 * NOTE_CHANGE ({@link io.argosy.broker.state.command.RecordAuditEvent}):
 *
 * <pre>
 * about                10          8  the number of the audit event that has ended; 0: a new event;
 *                                     -1: the newest event has ended (from feature level 15 on)
 * content              18      4 + n  argosy.v1.ChangeNote for a new event, otherwise argosy.v1.ChangeOutcome
 * </pre>
 *
 * NOTE_CHANGE of version 2, a new audit event in a bucket (feature level 8):
 *
 * <pre>
 * about                10          8  0
 * bucket               18      2 + n  the name of the bucket
 * capacity                         4  the number of events that the bucket retains
 * content                      4 + n  argosy.v1.ChangeNote
 * </pre>
 *
 * CONFIGURE_GROUP ({@link io.argosy.broker.state.command.ConfigureConsumerGroup}); version 2 is from another broker group:
 *
 * <pre>
 * name                 10      2 + n
 * settings                     1 + n  count, then the changed {@link io.argosy.broker.state.command.ConsumerGroupSettings}
 * </pre>
 *
 * HOLD ({@link io.argosy.broker.state.command.StorePendingMessages}):
 *
 * <pre>
 * count                10          2
 * conditions           12  8 * count  the delivery time of each message in epoch milliseconds; 0: when its
 *                                     transaction is committed
 * user                         2 + n  version 2 only (feature level 8): the sender
 * messages                            a PUBLISH command
 * </pre>
 *
 * FORGET ({@link io.argosy.broker.state.command.ExpirePendingOutcomes}):
 *
 * <pre>
 * count                10          4
 * tickets              14  8 * count
 * </pre>
 *
 * WITHDRAW ({@link io.argosy.broker.state.command.CancelPendingMessage}):
 * <pre>
 * ticket               10          8  0 in version 2, if another broker group has received the recall
 * topicId              18          4
 * recall               22         40  version 2 only (feature level 23): ID (16), fingerprint (16), delivery time (8)
 * forgetBefore         62          8  version 2 only: recalls that only earlier delivery times need are deleted
 * </pre>
 * KEEP ({@link io.argosy.broker.state.command.CopyPendingToStore}), from feature level 9 on:
 *
 * <pre>
 * count                10          4
 * messages             14             each: ticket (8), hash of the tag or 0 (4), length (4), the message
 * count                            4
 * batches                             each: log index (8), length (4), the HOLD_COMPACT command of that entry
 * </pre>
 *
 * HOLD_COMPACT ({@link io.argosy.broker.state.command.StorePendingBatch}), from feature level 9 on:
 *
 * <pre>
 * user                 10      2 + n  the sender
 * topic                        2 + n  the name that the producer used
 * messages                            a compact batch with delivery times
 * </pre>
 *
 * RELEASE_COMPACT ({@link io.argosy.broker.state.command.ReleasePendingBatch}), from feature level 9 on:
 *
 * <pre>
 * ticket               10          8  the ticket of the first message
 * messages             18             the compact batch of a HOLD_COMPACT
 * </pre>
 *
 * PUBLISH_MULTI ({@link io.argosy.broker.state.command.PublishMultiQueue}), from feature level 14 on:
 *
 * <pre>
 * count                10          2
 * batches              12             each: messages (2), length (4), a compact batch of version 1
 * </pre>
 *
 * KEEP_FILTERS ({@link io.argosy.broker.state.command.StoreConsumerFilters}):
 *
 * <pre>
 * group                10      2 + n
 * topicId                          4
 * count                            2
 * filters                            each: last used (8; 0: remove), 1 if SQL92 (1), expression (2 + n)
 * </pre>
 *
 * RECORD_CONSUMERS ({@link io.argosy.broker.state.command.UpdateConsumerMetadata}), from feature level 14 on:
 *
 * <pre>
 * count                10          2
 * changes                            each: owner (2 + n), digest (16), value (8; 0 deletes the record)
 * </pre>
 *
 * CONFIGURE_BACKUP ({@link io.argosy.broker.state.command.ConfigureBackup}), from feature level 15 on:
 *
 * <pre>
 * action               10          1  1: enable, 2: disable, 3: alter, 4: reset, 5: hand over, 6: cancel the hand-over
 * windowMillis         11          8  0: unchanged
 * </pre>
 *
 * BACKUP_PROGRESS ({@link io.argosy.broker.state.command.RecordBackupProgress}), from feature level 15 on:
 *
 * <pre>
 * timeline             10         16  all zeros: only takenOver applies, and only without a current timeline
 * takenOver            26          1  1 if another broker group has sealed the journal
 * progress             27     66 + n  the numbers of {@link io.argosy.broker.state.command.BackupProgress} in order
 *                                     (8 each), then the damage (2 + n)
 * </pre>
 *
 * BACKUP_TIMELINE ({@link io.argosy.broker.state.command.BeginBackupTimeline}), from feature level 15 on:
 *
 * <pre>
 * timeline             10         16
 * groupUuid            26         16
 * recoveryEpoch        42          8
 * inheritedIndex       50          8
 * </pre>
 *
 * RESTORED ({@link io.argosy.broker.state.command.MarkRestored}), from feature level 15 on:
 *
 * <pre>
 * ticketShift          10          8
 * continuedTimeline    18         16  absent for a copy
 * forcedRecovery       18          1  1, in place of the timeline; from feature level 21 on
 * </pre>
 *
 * SAVE ({@link io.argosy.broker.state.command.SaveMessages}), from feature level 16 on:
 *
 * <pre>
 * count                10          4
 * queues               14             each: topicId (4), queueId (4), first offset (8), log index of the first
 *                                     message (8) and of the next unsaved one (8), rows (4); then for each row:
 *                                     messages (2), first ordinal (2), length (4), a command with the messages
 * </pre>
 *
 * RELEASE_SAVED ({@link io.argosy.broker.state.command.ReleaseSavedMessages}), from feature level 16 on:
 *
 * <pre>
 * count                10          4
 * releases             14 32 * count  each: topicId (4), queueId (4), from offset (8), to offset (8), bytes (8)
 * </pre>
 *
 * LOST ({@link io.argosy.broker.state.command.MarkLost}), from feature level 17 on:
 *
 * <pre>
 * firstIndex           10          8
 * lastIndex            18          8
 * </pre>
 *
 * PUBLISH_RECORDS ({@link io.argosy.broker.state.command.PublishRecords}), from feature level 19 on; a part of version 2
 * (feature level 21) restarts the sequence of its producer:
 *
 * <pre>
 * topicId              10          4
 * queueId              14          4
 * userHash             18          8
 * messageIdSeed        26          8
 * batch                34             see {@code io.argosy.broker.state.records}
 * further parts                       each a whole PUBLISH_RECORDS command with the same topic and time
 * </pre>
 *
 * MERGE_DIRECTORY ({@link io.argosy.broker.state.command.MergeDirectory}), from feature level 20 on:
 *
 * <pre>
 * owner                10          16
 * listings             26             each: UUID (16), name (text), version (8), removed (1), coordinator epoch (8),
 *                                     comma-separated admin addresses (text)
 * </pre>
 *
 * IMPORT ({@link io.argosy.broker.state.command.ChangeImport}), from feature level 23 on, has a topic ID (4) and a step (1).
 * Step 1 begins the import, and has the queue count (4). Step 2 has a queue ID (4), its expected end offset (8) and its new start
 * offset (8). Step 3 has a record: key (text), version (8) and value (4 + n). Step 4 opens the topic. The messages are in RELEASE
 * commands of kind 8, whose subject is the first offset (8) and each store time (8), and in HOLD commands of version 3, which
 * have a record in place of the user.
 *
 * <p>PEER_TOPICS ({@link io.argosy.broker.state.command.RecordPeerTopics}), from feature level 23 on, has the name of a broker group (text),
 * whether it hosts the topics (1), and their names (text each).
 *
 * <p>DELETE_BEFORE, ADD_FILE, COMMIT_FILES, DROP_FILE, STORAGE_LIMIT and OFFLOADING are laid out in {@code io.argosy.broker.state.history}.
 * PRODUCER_TRANSACTION and BRANCH are laid out in {@code io.argosy.broker.state.transaction}.
 * OFFSET_COPY is laid out in {@code io.argosy.broker.state.offsetcopy}.
 * PUBLISH_COMPACT is laid out in {@code io.argosy.wire.batch}; CONSUME, DELETE_GROUP, FORGET_TOPIC and
 * STORE_GENERATION, as well as STORE_MEMBERS, are laid out in {@code io.argosy.broker.state.group}.
 */
@NullMarked
package io.argosy.broker.state.command;

import org.jspecify.annotations.NullMarked;
