/**
 * The replicated commands and their bytes. Whatever changes state is one of these, stamped by the leader. All numbers
 * are big endian; texts are a length of two bytes, then UTF-8.
 *
 * <p>Every payload begins with
 *
 * <pre>
 * field            offset  sizeBytes  meaning
 * kind                  0          1  {@link io.argosy.broker.state.command.Command.Kind#code()}
 * version               1          1  layout version of the kind; 1 unless it says otherwise
 * timestamp             2          8  the proposer's clock, milliseconds since 1970
 * </pre>
 *
 * PUBLISH, messages for one queue ({@link io.argosy.broker.state.command.PublishBatch}):
 *
 * <pre>
 * topicId              10          4
 * queueId              14          4
 * clientHashHigh       18          8  128-bit hash of the producer's client id;
 * clientHashLow        26          8  both 0: duplicates are not looked for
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
 * until                10          8  version 2 only (feature level 9): it can come back until then
 * name                         2 + n
 * </pre>
 *
 * DELETED_TOPIC and DELETED_GROUP ({@link io.argosy.broker.state.command.ResolveDeletion}), from feature level 9 on:
 *
 * <pre>
 * id                   10          4
 * step                 14          1  0: gone for good; 1: back; 2: back, in place of the one with that name
 * until                15          8  step 0: the end of its day; step 2: of the day of the other one
 * changed              23          8  of a topic, step 2: the time of its settings
 * handlesFrom          23          8  of a consumer group
 * name                         2 + n  that it gets
 * </pre>
 *
 * TRIM_LOG ({@link io.argosy.broker.state.command.TrimLog}):
 *
 * <pre>
 * upToIndex            10          8  messages in entries up to here are gone; it stops before any that wait in the log
 * </pre>
 *
 * RAISE_LEVEL ({@link io.argosy.broker.state.command.RaiseLevel}):
 *
 * <pre>
 * level                10          4
 * </pre>
 *
 * CREATE_TOPIC of version 3 ({@link io.argosy.broker.state.command.SpreadTopic}), from feature level 9 on:
 *
 * <pre>
 * name                 10      2 + n
 * settings                            {@link io.argosy.broker.state.command.TopicSettings}
 * readers                      4 + n  number, then each: name (2 + n), pulls (1), filters as in KEEP_FILTERS
 * </pre>
 *
 * CONFIGURE ({@link io.argosy.broker.state.command.ConfigureTopic}); version 2 is a copy from another broker group:
 *
 * <pre>
 * subject              10          1  1: a topic
 * name                 11      2 + n
 * settings                            {@link io.argosy.broker.state.command.TopicSettings}; what is left out stays
 * </pre>
 *
 * CONFIGURE ({@link io.argosy.broker.state.command.ConfigureBrokerGroup}), from feature level 9 on:
 *
 * <pre>
 * subject              10          1  2: the broker group
 * stage                11          1  0: serving, 1: leaving, 2: gone
 * empty at index       12          8  for gone, else 0
 * </pre>
 *
 * RELEASE ({@link io.argosy.broker.state.command.Release}):
 *
 * <pre>
 * parts                10          2  1
 * kind                 12          1  1: deliver; 4: bury; 5: together; 6: redrive to group (feature level 12)
 * subject              13      4 + n  length, then
 *                                     deliver: the ticket (8) of each message
 *                                     bury: consumer group (2 + n), topicId (4), queueId (4), offset (8), nonce (8)
 *                                     together: places (2), for each topicId (4), queueId (4), messages (2);
 *                                     then what is acknowledged, each as for bury
 *                                     redrive to group: target consumer group (2 + n), then as for bury
 * messages                     4 + n  length, then a PUBLISH command; its topic and queue count only where there is one
 * </pre>
 *
 * REPLACE_SETTINGS ({@link io.argosy.broker.state.command.ReplaceSettings}):
 *
 * <pre>
 * changed              10          8  the version that was changed; -1 for a copy
 * cluster              18         16
 * era                  34          4
 * home                 38      2 + n
 * version                          8
 * content                      4 + n  argosy.v1.ClusterSettings
 * </pre>
 *
 * NOTE_CHANGE ({@link io.argosy.broker.state.command.NoteChange}):
 *
 * <pre>
 * about                10          8  the number of the change that has ended; 0: a new one
 * content              18      4 + n  argosy.v1.ChangeNote of a new one, else argosy.v1.ChangeOutcome
 * </pre>
 *
 * Of layout 2 is a new one that has a room (feature level 8):
 *
 * <pre>
 * about                10          8  0
 * room                 18      2 + n  its name
 * kept                             4  how many changes it holds
 * content                      4 + n  argosy.v1.ChangeNote
 * </pre>
 *
 * CONFIGURE_GROUP ({@link io.argosy.broker.state.command.ConfigureGroup}); version 2 is a copy from another broker group:
 *
 * <pre>
 * name                 10      2 + n
 * settings                     1 + n  number, then {@link io.argosy.broker.state.command.GroupSettings}; what is left out stays
 * </pre>
 *
 * HOLD ({@link io.argosy.broker.state.command.Hold}):
 *
 * <pre>
 * count                10          2
 * untils               12  8 * count  the time at which the message comes, in milliseconds since 1970; 0: when its
 *                                     transaction is committed
 * user                         2 + n  version 2 only (feature level 8): who sent them
 * messages                            a PUBLISH command
 * </pre>
 *
 * FORGET ({@link io.argosy.broker.state.command.Forget}):
 *
 * <pre>
 * count                10          4
 * tickets              14  8 * count
 * </pre>
 *
 * KEEP ({@link io.argosy.broker.state.command.Keep}), from feature level 9 on:
 *
 * <pre>
 * count                10          4
 * messages             14             each: ticket (8), hash of the tag or 0 (4), length (4), the message
 * count                            4
 * batches                             each: log index (8), length (4), the HOLD_COMPACT command of that entry
 * </pre>
 *
 * HOLD_COMPACT ({@link io.argosy.broker.state.command.HoldCompact}), from feature level 9 on:
 *
 * <pre>
 * user                 10      2 + n  who sent them
 * topic                        2 + n  as the producer calls it
 * messages                            a compact batch with times
 * </pre>
 *
 * RELEASE_COMPACT ({@link io.argosy.broker.state.command.ReleaseCompact}), from feature level 9 on:
 *
 * <pre>
 * ticket               10          8  of the first message
 * messages             18             the compact batch of a HOLD_COMPACT
 * </pre>
 *
 * PUBLISH_MULTI ({@link io.argosy.broker.state.command.PublishMulti}), from feature level 14 on:
 *
 * <pre>
 * count                10          2
 * batches              12             each: messages (2), length (4), a compact batch of version 1
 * </pre>
 *
 * KEEP_FILTERS ({@link io.argosy.broker.state.command.KeepFilters}):
 *
 * <pre>
 * group                10      2 + n
 * topicId                          4
 * count                            2
 * filters                            each: last used (8; 0: dropped), 1 if it is a condition (1), expression (2 + n)
 * </pre>
 *
 * RECORD_CONSUMERS ({@link io.argosy.broker.state.command.RecordConsumers}), from feature level 14 on:
 *
 * <pre>
 * count                10          2
 * changes                            each: owner (2 + n), digest (16), value (8; 0 deletes the record)
 * </pre>
 *
 * PUBLISH_COMPACT is laid out in {@code io.argosy.wire.batch}; CONSUME, DELETE_GROUP and FORGET_TOPIC are laid out in
 * {@code io.argosy.broker.state.group}.
 */
@NullMarked
package io.argosy.broker.state.command;

import org.jspecify.annotations.NullMarked;
