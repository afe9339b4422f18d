// Titles and Chinese texts of health issues. The server defines the issues and their severity (HealthIssueKind).

import { L, clock, commandLine, duration, lang, localizeTimes, n, positional, rate, say, size } from './components.js';

const argosy = (...words) => commandLine(['argosy', ...words]);
const holder = t => (t.holder ? `消费者 ${t.holder} 持有 ${n(t.held)} 条消息，其他消费者无法接收：请调低它的预取上限并重启（Argosy Java 客户端：cache；RocketMQ：setMaxCacheMessageCount）。` : '');
const unheld = t => (t.unheld ? `其中 ${n(t.unheld)} 条不在任何消费者手中，通常在等待重试，或等待死信队列有空间：${argosy('topic', 'list', '--sort', 'stored')} 会显示空间。` : '');
const unread = t => `堆积 ${n(t.lag)} 条消息，最早的已有 ${duration(t.lagSeconds)}。${holder(t)}${unheld(t)}`;
const pace = value => (value > 0 && value <= 0.5 ? `每 ${duration(1 / value)}处理 1 条` : `每秒处理 ${rate(value)} 条`);
const rates = t => `${pace(t.taking)}，${t.arriving ? `每秒到达 ${rate(t.arriving)} 条` : '没有新消息到达'}。`;
const reasons = t => `${argosy('dlq', 'reasons', ...positional(t.thing))} 会给出原因。修复后运行 ${argosy('dlq', 'redrive', '--only-this-group', ...positional(t.thing))}`;

const align = '请让组内所有消费者的订阅保持一致，或为每种订阅使用单独的消费组。';
const consequences = {
  DELETES_UNREAD: '超出后，存储写满时会删除它的未读消息。',
  REJECTS_SENDS: '预留空间或份额用完后，它会拒绝新消息。',
  BLOCKS_TRIM: '超出后，它的未读消息会使写满的日志无法清理，所有主题都会拒绝新消息。',
};
const storage = t => (t.offloaded ? 'argosy backup offload on 的 --limit' : 'raft.maxBytes');
const limit = t => ({ reserve: '该主题的 --reserve', share: storage(t), namespace: '其命名空间的 --storage' })[t.limit];
const freeFailed = t => (t.otherReader ? `请启动 ${t.group} 的消费者（如果它不再需要这些消息，可以用 ${argosy('group', 'forget', ...positional(t.group), t.failedMessageTopic)} 释放它们）`
  : !t.deadLetters ? `请为 ${t.group} 增加消费者`
  : t.compacted ? '压实主题不接受重新投递，请重新发送这些值并等待死信过期' : `请用 ${argosy('dlq', 'redrive', ...positional(t.group))} 重新投递`);
const largest = t => `占用空间最多的主题是 ${t.largestTopic}（${size(t.largestTopicBytes)}）。`;
const details = '详情见 argosy cluster status';

/**
 * For each issue: the English and Chinese titles, where {t} is the affected resource, and a function that returns the Chinese description and
 * remedy. If only the server's English text names the server or the cause, the function returns that text as a third element.
 */
const words = {
  NO_BROKER: ['No broker{of} is responding', '{of}没有 broker 应答', () => ['消息无法收发。', `请启动 broker。已在运行的会在运维端口的 /readyz 说明它在等待什么。${details}`]],
  NO_LEADER: ['{t} has no leader', '{t} 没有主节点', () => ['选不出主节点，消息无法收发：需要多数副本在线并能互相连接。', `请启动已停止的副本。只有永久丢失的磁盘过多时，才用 argosy raft recover 以剩下的副本继续。${details}`]],
  NO_ROOM: ['Replica {t} is out of space', '副本 {t} 已写满', () => ['该副本或多数副本的日志和历史文件已达到 raft.maxBytes，或磁盘已满：所有主题都无法写入。', '请调大 raft.maxBytes 或腾出空间，之后会自动恢复。各主题保留了多少见 argosy topic list']],
  TOPIC_FULL: ['{t} is rejecting new messages', '{t} 不再接收新消息', t => (t.forever ? [`主题 ${t.topic} ${t.compacted ? '是压实主题' : '永久保留消息'}，它的份额已用完。`, `请调大 ${limit(t)}。`]
    : t.failedMessageTopic ? [`${t.failedMessageTopic} 中的${t.deadLetters ? '死信' : '重试消息'}已用完主题 ${t.topic} 的份额。`, `${freeFailed(t)}，或调大 ${limit(t)}。`]
    : t.pending ? [`延迟消息和事务消息已用完主题 ${t.topic} 的份额。`, `请等待它们被消费（可用 argosy timer list 和 argosy txn list 查看），或调大 ${limit(t)}。`]
    : t.deadLetters ? [`消费组 ${t.group} 的死信已用完主题 ${t.topic} 的份额。`, `请调大 ${limit(t)}，或重新投递死信：${argosy('dlq', 'redrive', ...positional(t.group))}`]
    : [`主题 ${t.topic} 保留着${t.group ? `消费组 ${t.group} 尚未读取` : '还没有消费组读取'}的消息。`, `${t.group ? `请为 ${t.group} 增加消费者` : '请启动消费者'}，或调大 ${limit(t)}。`])],
  REPLICA_DOWN: ['Replica {t} is down', '副本 {t} 已停止', t => (t.silentMillis === undefined ? ['它没有应答。', `请启动它，或检查它的机器。${details}`]
    : [`已有 ${duration(t.silentMillis / 1000)}没有应答主节点。没有丢失消息；${t.spare ? `还可以承受 ${t.spare} 个副本故障` : '再有一个副本故障，写入就会停止'}。`, t.runs ? '它仍在运行：请检查它与其他副本之间的网络。' : '请启动它，或检查它的机器。'])],
  REPLICA_UNASKED: ['The admin port of replica {t} is unreachable', '无法连接副本 {t} 的管理端口', t => ['它可能仍在运行，但没有回答这里的请求。', '请检查从这里到它的管理端口的连接。', t.what]],
  DATA_LOST: ['Replica {t} has lost its data', '副本 {t} 丢失了数据', t => ['它的目录被清空，或磁盘被更换，这个 id 不能再用。', `请用新 id 的副本替换它：argosy raft replace --replica ${t.thing.split('/').at(-1)} --with N --peer HOST:PORT`]],
  DAMAGE: ['Replica {t} has corrupt data', '副本 {t} 的磁盘有损坏', () => ['损坏的日志条目或历史文件不会从这个副本读出。', `如果有其他副本，会自动从它们那里修复。${details}`]],
  NAME_TAKEN: ['Two processes use the same identity', '两个进程使用同一个身份', t => ['其中一个被拒绝加入集群。', '请停止多余的进程，或改正它的配置。', t.what]],
  SECRETS_DIFFER: ['Servers have different cluster secrets', '服务器的集群密钥不一致', t => ['密钥不同的服务器无法互相连接。', '请改正 secretFile 指向的文件，几秒内生效。', t.what]],
  CLOCK_WRONG: ['The clock of replica {t} is wrong', '副本 {t} 的时钟不准', t => ['它的时钟与其他副本相差太多。', '请校准时钟。', t.what]],
  BROKER_GROUP_FENCED: ['{t} no longer serves clients', '{t} 已停止服务客户端', t => ['它正在移交给备用集群，或已被备用集群接管：所有发送和接收都会被拒绝。', '请把客户端切换到备用集群。尚未被接管时，可用 argosy backup hand-over --cancel 取消移交。', t.what]],
  BACKUP_BROKEN: ['The backup of {t} is broken', '{t} 的备份出现故障', t => ['备份已停止、已损坏，或长时间没有新的检查点。', '详情见 argosy backup status。argosy backup reset 会重新生成完整的备份。', t.what]],
  BACKUP_GAP: ['The backup of {t} has a gap', '{t} 的备份有缺口', t => [`备份落后期间日志写满，${clock(Date.parse(t.from), true)} 之后${t.until ? `、${clock(Date.parse(t.until), true)} 之前` : ''}的时间点无法恢复。`, '请检查备份存储，并考虑调大 raft.maxBytes。']],
  BACKUP_LAGS: ['The backup of {t} is lagging', '{t} 的备份落后', t => [`最近 ${duration(t.seconds)}的数据还不在备份中。`, '请检查备份存储和 backup.bytesPerSecond。', t.what]],
  OFFLOADED_FILES_MISSING: ['Offloaded messages of {t} are missing', '{t} 已卸载的消息缺失', t => [`备份存储中缺少 ${n(t.files)} 个已卸载的文件，其中的消息无法读取。`, '请在备份存储中恢复这些对象，或用 argosy topic truncate 删除这些消息。', t.what]],
  OFFLOAD_STORE_FAILING: ['{t} cannot use the store of its offloaded messages', '{t} 无法使用已卸载消息所在的存储', t => ['上传或下载失败。', '请修复备份存储。在此之前，旧消息的读取会等待，磁盘写满后发送会被拒绝。', t.what]],
  OFFLOADED_FILES_EXPIRING: ['Another cluster can delete offloaded messages of {t}', '另一个集群可能删除 {t} 已卸载的消息', t => [`这些消息的对象属于另一个集群，它从 ${clock(Date.parse(t.until), true)} 起可能删除它们。`, '如果本集群是副本且需要保留这些消息，请尽早运行 argosy backup offload off，或把它备份到自己的存储。接管之后，请从新集群读取这些消息。']],
  PARTLY_OFFLOADED: ['{t} does not offload, unlike other hosts of its topics', '{t} 未启用卸载，与其主题所在的其他 Broker 组不同', t => [`它与启用了卸载的 Broker 组共同承载 ${n(t.topicCount)} 个主题（如 ${t.topics}），它的队列可能早得多地丢失消息或拒绝发送。`, `请运行 ${argosy('backup', 'offload', 'on', '--broker-group', t.thing)}。`]],
  DISK_SLOW: ['The disk of replica {t} is unresponsive', '副本 {t} 的磁盘无响应', () => ['写入迟迟不能落盘。', '请检查它的机器。']],
  ADDRESS_UNREACHABLE: ['Clients may be unable to reach replica {t}', '客户端可能连不上副本 {t}', t => [`它在运行，但从这里连不上告知客户端的地址 ${t.address}。`, '如果客户端也连不上，请设置它的 advertisedClientAddress。']],
  FIFO_TOPIC_SPLIT: ['FIFO topic {t} exists in several broker groups', '顺序主题 {t} 存在于多个 Broker 组', t => [`它同时存在于 ${t.brokerGroups}，同一消息组的消息可能乱序投递。`, `要恢复顺序，请等消费者处理完，再把客户端迁到新的顺序主题。也可以放弃顺序：${argosy('topic', 'alter', '--type', 'normal', ...positional(t.thing))}`]],
  COMPACTED_TOPIC_SPLIT: ['Compacted topic {t} exists in several broker groups', '压实主题 {t} 存在于多个 Broker 组', t => [`它同时存在于 ${t.brokerGroups}，Kafka 客户端无法使用它，某个键也可能保留过时的值。`, `请用 argosy topic delete --broker-group 删除其中一份拷贝。也可以保留所有消息，但键会迁移，RocketMQ 生产者会被拒绝：${argosy('topic', 'alter', '--pin', ...positional(t.thing))}`]],
  PRIORITY_TOPIC_SPLIT: ['The copies of priority topic {t} differ', '优先级主题 {t} 的拷贝不一致', t => [`它在 ${t.brokerGroups} 中的类型或级别数不同，因此优先级的效果取决于 Broker 组。`, `请统一所有拷贝的类型。要保留优先级：${argosy('topic', 'alter', '--type', 'priority', '--queues', String(t.queues), ...positional(t.thing))}`]],
  PART_MISSING: ['Topic {t} lacks partitions', '主题 {t} 缺少分区', t => t.queues ? [`这个严格顺序主题在 Broker 组 ${t.brokerGroups} 中的队列缺失，对应键的发送会失败。`, `如果队列已被删除，请使用 argosy topic undelete --broker-group ${t.brokerGroups}。要放弃它们（键会迁移），请使用 argosy topic alter --reset-queue-list。要在该 Broker 组或其替代者中重新创建，请运行：${argosy('topic', 'spread', '--broker-group', t.brokerGroups, '--queues', String(t.queues), ...positional(t.thing))}`] : [`它在 Broker 组 ${t.brokerGroups} 中的分区缺失。`, '请启动或恢复该 Broker 组。如果它已永久丢失，请运行 argosy broker-group forget，再启动一个同名的新 Broker 组。如果它正在运行，主题所有者的日志会说明无法创建这些分区的原因。']],
  PART_WITHOUT_OWNER: ['Partitions of {t} have no owner', '{t} 的部分分区没有所有者', t => [`Broker 组 ${t.brokerGroup} 有它的分区，但其所有者 ${t.owner} 没有该主题。`, `被替换或恢复的所有者，以及死信、重试或轨迹主题的所有者，会在几秒内接管它们。其他情况下，请停止该主题的 Kafka 客户端，并取消固定这些分区，消息会保留（压实主题之后还需要 --pin）：${argosy('topic', 'alter', '--unpin', '--force', '--broker-group', t.brokerGroup, ...positional(t.thing))}`]],
  PINNED_TOPIC_SPLIT: ['Pinned topic {t} exists in several broker groups', '已固定的主题 {t} 存在于多个 Broker 组', t => [`它同时存在于 ${t.brokerGroups}，Kafka 客户端只读取已固定的那一份；若有多份被固定，则都无法读取。`, `死信、重试和轨迹主题的未固定拷贝会在所有 Broker 组可用且已升级后成为分区。其他情况下，请停止该主题的 Kafka 客户端并取消固定。这会保留所有消息，下一个 Kafka 客户端会把所有拷贝的队列用作分区：${argosy('topic', 'alter', '--unpin', '--force', ...positional(t.thing))}`]],
  DELAYED_LATE: ['Delayed messages are overdue', '延时消息未按时投递', t => [`${t.thing} 的延时消息已晚了 ${duration(t.seconds)}。`, '可能是无法写入，或同时到期的太多。']],
  ALL_FAIL: ['All messages are failing in {t}', '{t} 的消息全部处理失败', t => [`自 ${clock(Date.parse(t.since), true)} 起，它从 ${t.topic} 收到的消息全部失败${t.refused ? '' : '：未按时确认'}。现在每 10 秒只投递一条，直到有一条成功。在主题的保留时间内不会丢失消息。`, `请检查应用依赖的数据库或其他服务。${t.refused ? '' : '也可能是处理时间超过了不可见时长。'}如果可能持续到超过保留时间，请调大它：${argosy('topic', 'alter', '--retention', 'DURATION', ...positional(t.topic))}。如果是消息本身有问题，可用 argosy dlq move 逐条移入死信队列，或让投递次数重新计数：${argosy('group', 'alter', '--if-all-fail', 'continue', ...positional(t.thing))}`, ...(t.failure ? [t.failure] : [])]],
  NO_CONSUMER: ['{t} has no consumers', '{t} 没有消费者', t => [`${unread(t)}没有消费者连接。${t.client ? `最后一个 ${t.client} 于 ${clock(Date.parse(t.at))} 离开。` : ''}`, `请启动消费者。如果不再需要该组，请删除：${argosy('group', 'delete', ...positional(t.thing))}`]],
  FEWER: ['{t} has lost consumers', '{t} 的消费者减少了', t => [`${unread(t)}最近一小时内有 ${n(t.left)} 个消费者失联，最后一个在 ${clock(Date.parse(t.at))}。剩下的${rates(t)}`, `请查明 ${t.client} 等为何结束，并恢复到原来的数量。`]],
  GROWS: ['{t} is falling behind', '{t} 越落越多', t => [`${unread(t)}到达速度超过消费速度：${n(t.clients)} 个消费者${rates(t)}`, '请增加消费者，或提高其速度。']],
  STANDS: ['{t} is stalled', '{t} 停滞', t => [`${unread(t)}消费者在线，但没有确认任何消息。有 ${n(t.inFlight)} 条正在处理。`, t.inFlight ? '请查看应用日志。' : `${t.heldBack ? '它们在等待未结束的 Kafka 事务' : '请检查它们的过滤条件，以及是否有未结束的 Kafka 事务'}：${argosy('txn', 'list')}`]],
  REFUSED_FILTER: ['A filter of {t} was rejected', '{t} 的过滤条件被拒绝', t => [`客户端 ${t.client} 在 ${t.topic} 中收不到消息，过滤条件被拒绝：${t.expression}`, '请改正这个客户端的过滤条件。', t.next]],
  DIFFERENT_FILTERS: ['Consumers of {t} use different filters', '{t} 的消费者使用不同的过滤条件', t => [`消费者分摊 ${t.topic} 的队列，但过滤条件不同：${t.client} 使用 ${t.detail}，${t.otherClient} 使用 ${t.otherDetail}。各自队列中只匹配对方过滤条件的消息会被永久跳过；使用 SQL92 过滤条件的 Push 消费者则会收到这些消息。`, align]],
  DIFFERENT_TOPICS: ['Consumers of {t} subscribe to different topics', '{t} 的消费者订阅了不同的主题', t => [`消费者 ${t.client} 订阅了 ${t.topic}，而 ${t.otherClient} 没有订阅。分配给 ${t.otherClient} 的 ${t.topic} 队列无人读取。`, align]],
  SAME_CLIENT_ID: ['Two consumers of {t} use the same client ID', '{t} 有两个消费者使用相同的客户端 ID', t => [`位于 ${t.detail} 和 ${t.otherDetail} 的两个消费者使用相同的客户端 ID ${t.client}。它们读取相同的队列，消息会被处理两次。`, '请用 setInstanceName 或 -Drocketmq.client.name 为每个进程设置不同的实例名。']],
  WILDCARD_TAG: ['A tag filter of {t} looks like a pattern', '{t} 的 Tag 过滤条件含有通配符', t => [`${t.topic} 的 Tag 过滤条件含有 ${t.tag}，它只匹配完全相同的 Tag。不匹配任何过滤条件的消息会被跳过。`, `要使用通配模式，请改用 SQL 过滤条件 ${t.expression}。要收到已跳过的消息，请用 argosy group seek 回退位点。如果已没有消费者使用该 Tag，请用 argosy group drop-filter 删除它。`]],
  EXPIRED_BACKLOG: ['The lag of {t} includes expired messages', '{t} 的堆积中有过期消息', t => [`${t.topic} 的堆积中${t.more ? '至少' : ''}有 ${n(t.messages)} 条消息已过期，不会再投递。`, `消费者读到过期消息时才会移除它们。它们会移入死信队列，除非消费组选择丢弃：${argosy('group', 'alter', '--if-expired', 'discard', ...positional(t.thing))}`]],
  DISJOINT_SUBSCRIPTIONS: ['Consumers of {t} have unrelated subscriptions', '{t} 的消费者订阅互不相关', t => [`${t.client} 读取 ${t.detail}，${t.otherClient} 读取 ${t.otherDetail}。每种订阅都会读取全部队列，但只有另一方的消费者在运行时，它的消息和重试消息可能丢失。`, '请为每种订阅使用单独的消费组。']],
  NOT_KNOWN: ['Some health checks could not run', '有些情况无法查看', t => ['集群没有回答全部请求，这里可能漏掉了异常。', '', t.what]],
  PARKED: ['Parked transactions need your decision', '有事务等待你来决定', t => [`有${t.more ? '至少' : ''} ${n(t.transactions)} 个事务没有结束，最早的已有 ${duration(t.seconds)}。`, '请按业务数据逐个提交或回滚：argosy txn list --parked']],
  WAITING_PRODUCER: ['Kafka producers are waiting for the former coordinator {t}', 'Kafka 生产者在等待原协调者 {t}', t => [
    `事务 ID 为 ${t.transactionalIds}${t.more ? ' 等' : ''} 的新生产者在等待原协调者（Broker 组 ${t.thing}）结束它们在 ${t.brokerGroups} 中的先前事务。`,
    `请使这些 Broker 组可达；如果 ${t.thing} 已永久丢失，请运行 ${argosy('broker-group', 'forget', t.thing)}。要立即丢弃一个事务（它可能因此不完整）：${argosy('txn', 'abort', '--begin-index', `${t.beginIndex}`, ...positional(t.transactionalId))}`]],
  OLD_KAFKA_TRANSACTION: ['A Kafka transaction has been open for a long time', '有 Kafka 事务长时间未结束', t => [`有一个 Kafka 事务已进行 ${duration(t.seconds)}，推迟了其队列的消费者。`, '请查明它的生产者为什么不提交。查看它的 ID：argosy txn list']],
  BLOCKING_TRANSACTION: ['{t} is waiting for a Kafka transaction', '{t} 在等待 Kafka 事务', t => [`${t.transactionalId ? `${t.transactionalId} 的 Kafka 事务` : '一个您无权查看其 ID 的 Kafka 事务'}已进行 ${duration(t.seconds)}，使 ${t.topic} 的${queueInChinese(t)} 停在位点 ${t.offset}。它的超时时间是 ${duration(t.timeoutSeconds)}。${t.coordinator ? `它在等待协调者，即 Broker 组 ${t.coordinator}。` : ''}`,
    `请等待，或重启它的生产者。Flink 只在检查点提交。${t.transactionalId && `要永久丢弃它的记录：${argosy('txn', 'abort', '--begin-index', String(t.beginIndex), ...positional(t.transactionalId))}`}`]],
  LETTERS_AGAIN: ['Redriven messages of {t} failed again', '{t} 的死信再次失败', t => [`有 ${n(t.messages)} 条死信等待处理，其中${t.moreFailedAgain ? '至少' : ''} ${n(t.failedAgain)} 条曾被重新投递，又再次失败。`, `请先排除原因：${reasons(t)}`]],
  LETTERS: ['{t} has dead-letter messages', '{t} 有死信', t => [`有 ${n(t.messages)} 条死信等待处理。`, reasons(t)]],
  FAILURE: ['Messages are failing in {t}', '{t} 的消息处理失败', t => [`${t.topic} 有${t.more ? '至少' : ''} ${n(t.messages)} 条消息失败：${t.failure}`, '请排除原因：最后一次投递失败后，消息会成为死信。']],
  FAILING: ['Messages are failing in {t}', '{t} 有消息反复失败', t => t.attempts === undefined ? [`${t.topic} 有 ${n(t.messages)} 条消息处理失败，正在重试。`, `${argosy('group', 'explain', ...positional(t.thing))} 会给出消息和原因。`]
    : [`${t.topic} 的${t.key ? `消息 ${t.key} ` : '一条消息'}已失败 ${n(t.attempts)} 次：${queueInChinese(t)}，位点 ${t.offset}。`, `${t.messageGroup ? `消息组 ${t.messageGroup} ` : '在有序主题中，同一消息组'}的后续消息都在等待它。如果其他消息能成功而它永远不会，就把它移开：${argosy('dlq', 'move', ...(t.brokerGroup ? ['--broker-group', t.brokerGroup] : []), ...positional(t.thing, t.topic, String(t.queueId), String(t.offset)))}`]],
  PENDING_RETRIES: ['{t} has pending retries', '{t} 有消息等待重试', t => [`有 ${n(t.messages)} 条消息在 Remoting 消费者上处理失败，正在等待重试（${n(t.due)} 条已到期）。`, `请查看应用日志。只有 Remoting Push 消费者会收到这些重试消息。列出尚未到期的重试：${argosy('timer', 'list', ...positional(t.topic))}`]],
  ABSENT_FILTER: ['A filter of {t} has no consumer', '{t} 有过滤条件没有消费者', t => t.expression === undefined ? [`${t.topic} 有过滤条件目前没有消费者使用，那里的 ${n(t.messages)} 条消息可能因此在等待。`, `${argosy('group', 'explain', ...positional(t.thing))} 会给出等待它的条数。`]
    : [`${t.topic} 有 ${n(t.messages)} 条消息在等待目前没有消费者使用的过滤条件：${t.expression}`, `请启动对应的消费者，或删除该过滤条件：${argosy('group', 'drop-filter', ...positional(t.thing, t.topic, t.expression))}`]],
  LEFT_TOPIC: ['{t} no longer consumes {topic}', '{t} 不再读取 {topic}', t => [`它的消费者都不再读取 ${t.topic}，那里有 ${n(t.messages)} 条消息在等待。`, `请启动读取该主题的消费者，或让该组忘记这个主题：${argosy('group', 'forget', ...positional(t.thing, t.topic))}`]],
  STARVED_LEVEL: ['A priority level of {t} is starved', '{t} 有优先级得不到处理', t => [`${t.topic} 的优先级 ${t.priorityLevel} 因更高优先级的消息而得不到处理。${unread(t)}`,
    `等待中的消息可能过期，或因保留策略被删除。请增加消费者，或调低优先级因子：${argosy('group', 'alter', '--priority-factor', 'PERCENT', ...positional(t.thing))}`]],
  STAYS: ['{t} is lagging and not catching up', '{t} 持续落后', t => [`${unread(t)}差距不变：${pace(t.taking)}，与到达的一样多。`, '请增加消费者，直到追平。']],
  LATE: ['{t} is lagging', '{t} 落后', t => (t.taking === null ? [unread(t), `${argosy('group', 'explain', ...positional(t.thing))} 会测量消费速度。`]
    : [`${unread(t)}在测量的 ${n(t.seconds)} 秒内没有确认任何消息。`, `消费者可能每条消息都要处理很久：${argosy('group', 'explain', '--for', '1m', ...positional(t.thing))} 会给出更多信息。`])],
  SHRINKS: ['{t} is lagging but catching up', '{t} 落后，正在追赶', t => [`${unread(t)}预计 ${duration(t.etaSeconds)}后追平：${rates(t)}`, '如果来不及，请增加消费者，或提高其速度。']],
  REPLICA_CATCHES_UP: ['Replica {t} is catching up', '副本 {t} 正在追赶', () => ['它正在从其他副本获取缺少的日志或历史文件。', `请等它完成。${details}`]],
  REPLICA_LAGS: ['Replica {t} is lagging', '副本 {t} 落后', t => [`它缺少主节点最近 ${duration(t.seconds)}写入的内容。`, '请检查它的磁盘和网络，期间不要重启其他副本。']],
  RECENT_LOSS: ['{t} recently lost unread messages', '{t} 近期丢失了未读消息', t => [`最近一次发生在 ${clock(Date.parse(t.at), true)}。`, `如果当时存储已满，请调大 ${storage(t)} 或设置 --when-full refuse；如果未满，请调大它的保留时间。`]],
  CAPACITY_LOW: ['Replica {t} cannot hold the storage limit', '副本 {t} 的容量低于存储上限', () => ['磁盘写满后，它会停止复制。', '请释放或增加磁盘空间，或为所有副本设置相同且每块磁盘都容纳得下的 raft.maxBytes。']],
  LIMIT_FALLS_SOON: ['The storage limit of {t} falls within an hour', '{t} 的存储上限将在一小时内降低', t => [`上限降到 ${size(t.limitBytes)} 后，仍然需要的消息会被删除，或者发送会被拒绝。`, '请让消费者追上进度，或调高 raft.maxBytes 并对每个副本运行 argosy raft reload。']],
  RETENTION_BLOCKED: ['{t} cannot free space', '{t} 无法释放空间', t => [`障碍是 ${t.obstacle}。`, '请在 docs/zh/operate/troubleshooting.md 中查找该障碍。']],
  UNREAD_EXPIRING: ['Unread messages of {t} expire soon', '{t} 的未读消息即将过期', t => [`它们的存储时间已达到保留时间的 ${t.percent}%。`, '请消费或重新投递它们，或调大该主题的 --retention。']],
  GROUP_EXPIRING: ['Consumer group {t} expires soon', '消费组 {t} 即将过期', t => [`它没有消费者的时间已达到 group.expiry 的 ${t.percent}%，过期后存储写满时会删除它的未读消息。`, '请启动它的消费者，或为它的主题设置 --when-full refuse。']],
  COMPACTION_FAILED: ['{t} cannot be compacted', '{t} 压实失败', () => ['主节点每分钟重试一次。', '原因见主节点的运行日志。']],
  COMPACTION_OVERDUE: ['The compaction of {t} is overdue', '{t} 的压实已逾期', () => ['压实到期已超过 30 分钟，仍未完成。', '请检查主节点的磁盘和 CPU 负载。']],
  COMPACTION_PAUSED: ['The compaction of {t} is paused', '{t} 的压实已暂停', () => ['恢复备份或强制恢复后的一天内，只在需要空间时才压实。', '']],
  TOPIC_AT_RISK: ['{t} is near or over its share of the storage', '{t} 接近或超过它的存储份额', t => (t.forever ? [`它${t.compacted ? '是压实主题' : '永久保留消息'}，现有 ${size(t.retainedBytes)}，达到份额 ${size(t.shareBytes)} 后会拒绝新消息。${largest(t)}`, `请调大 ${storage(t)} 或其命名空间的 --storage。`]
    : [`未读消息有 ${size(t.unreadBytes)}，份额是 ${size(t.shareBytes)}。${consequences[t.consequence] ?? ''}${largest(t)}`, `请${t.topic.startsWith('%DLQ%') ? '重新投递它的死信' : t.group ? `为 ${t.group} 增加消费者` : '启动它的消费者'}，${t.consequence === 'REJECTS_SENDS' ? `或增大它已有的 --reserve；没有预留空间时，请调大 ${storage(t)} 或其命名空间的 --storage。` : t.largestTopic === t.topic && !t.protected ? `或调大 ${storage(t)}。` : `调大 ${storage(t)}，或预留更多空间：${argosy('topic', 'alter', '--reserve', 'SIZE', ...positional(t.topic))}`}`])],
  RETENTION_AT_RISK: ['The storage limit can shorten the retention of {t}', '存储上限可能缩短 {t} 的保留时间', t => [`它保留着 ${size(t.retainedBytes)} 消息。超过 ${size(t.shareBytes)} 后，已读消息可能在保留时间结束前被删除。${largest(t)}`, `请调大 ${storage(t)} 或其命名空间的 --storage，或缩短最大主题的保留时间。`]],
  DISK_NEARLY_FULL: ['The disk of replica {t} is nearly full', '副本 {t} 的磁盘快满了', t => [`磁盘只剩 ${t.percent}%。`, '请腾出空间，或调小 raft.maxBytes。']],
  LEADERS_UNEVEN: ['The leaders are spread unevenly', '主节点分布不均', t => [`各机器上的主节点数：${t.counts}。`, t.automatic ? '经过 leader.balanceDelay（默认 2 分钟）后会自动均衡。' : `如果持续如此，请检查 leader.balance、优先级和最近的手动转移，或运行 ${argosy('raft', 'transfer')}`]],
  LEADER_CHANGES: ['The leader of {t} changes often', '{t} 的主节点频繁切换', () => ['10 分钟内主节点切换了多次。', '请检查副本之间的网络是否丢包，或磁盘是否太慢。']],
  NAME_SERVER_MISSING: ['A name server lacks registrations', '有 NameServer 缺少注册信息', t => ['有副本没有向它注册。', '请检查它是否在运行、它的证书，以及各 Broker 的 namesrv 配置。', t.what]],
  CERTIFICATE_ENDS: ['A certificate is expiring', '证书即将到期', t => ['到期后，校验证书的客户端将无法连接。', '请替换证书文件，不必重启。', t.what]],
  CONNECTIONS_FULL: ['Replica {t} is near its connection limit', '副本 {t} 的连接数接近上限', () => ['即将拒绝新的连接。', '请查找反复重连的客户端，或提高文件数上限。']],
  CLIENT_MEMORY_FULL: ['Replica {t} is low on memory for requests', '副本 {t} 处理请求的内存不足', () => ['请求在等待。', '请查找读取很慢或发送过快的客户端，或加大堆内存。']],
  HELD_MEMORY_FULL: ['Replica {t} is low on memory for in-flight messages', '副本 {t} 供消费者使用的内存不足', () => ['消费者收到的消息会变少。', '请增加消费者，或加大堆内存。']],
  PAUSED: ['{t} is paused', '{t} 已暂停', t => [`已暂停到 ${clock(Date.parse(t.until), true)}${t.reason ? '：' + t.reason : ''}。`, `提前恢复：${argosy('group', 'resume', ...positional(t.thing))}`]],
  LOST_UNREAD: ['Messages were deleted before {t} read them', '{t} 有消息未读就被删除', t => [`${t.topic} 有 ${n(t.messages)} 条消息在它读取之前就被删除了。`, `${argosy('group', 'describe', ...positional(t.thing))} 会显示它读到了哪里。`]],
  DEAD_LETTERS_DELETED: ['Dead letters of {t} were deleted', '{t} 有死信被删除', t => [`有 ${n(t.messages)} 条死信未经重新投递就被删除了。`, `请尽早重新投递死信，或调大主题 ${t.topic} 的保留时间或预留空间。`]],
  DELETED_WITHOUT_GROUP: ['Messages of {t} were deleted unread', '{t} 有消息未读就被删除', t => [`有 ${n(t.messages)} 条消息被删除时，还没有消费组开始读取。`, `截断之后出现这种情况是正常的。否则，请启动它的消费者。如果当时存储已满，请调大 ${storage(t)} 或它的预留空间；如果未满，请调大它的保留时间。`]],
  REPLICA_MOVES: ['Move of replica {t}', '副本 {t} 的迁移', t => ['它将取代另一台机器上的副本。', '迁移完成后，请停止旧的 Broker。', t.what]],
  UNPROTECTED: ['Security or redundancy can be improved', '集群的防护还可以加强', t => ['权限、加密、集群密钥、可用区或副本数量的设置还可以更稳妥。', '', t.what]],
  KEEPS: ['{t} is keeping up', '{t} 正常', t => [t.queues ? `${t.queues} 个队列有消息但没有已提交位点，其堆积未知。${t.stopped ? '没有消费者在线。' : ''}` : '一切正常，跟得上。', t.queues ? `查看这些队列：${argosy('group', 'describe', ...positional(t.thing))}` : '']],
};

/** The titles of UNPROTECTED, by its area. */
const adviceTitles = {
  access: ['Access control can be improved', '访问控制还可以加强'],
  encryption: ['Encryption can be improved', '加密还可以加强'],
  secret: ['The rotation of the cluster secret is unfinished', '集群密钥的轮换尚未完成'],
  zones: ['A machine has no zone', '有机器没有可用区'],
  replicas: ['Broker group {t} has fewer than three replicas', 'Broker 组 {t} 的副本少于三个'],
};

export function issueTitle(t) {
  if (t.code === 'KEEPS' && t.queues) return say('The lag of {t} is unknown', '{t} 的堆积未知', { t: t.thing });
  const [en, zh] = adviceTitles[t.area] ?? words[t.code];
  return say(en, zh, { t: t.thing, topic: t.topic, of: t.thing && L(` of ${t.thing}`, `${t.thing} `) });
}

/** Returns the description, the remedy and an optional quotation. Capitalizes the server's texts about replicas, which begin in lower case. */
export function issueTexts(t) {
  return lang === 'zh' ? words[t.code][2](t) : [localizeTimes(t.what, t.at, t.until).replace(/^[a-z]/, first => first.toUpperCase()), t.next];
}

export const unknownLagHeadline = () => L('The lag is unknown in partitions that have messages but no committed offset.', '有的分区有消息但没有已提交位点，其堆积未知。');

/** Returns the headline of a consumer group that has no known lag, given its issues and its queues. */
export function noLagHeadline(issues, queues) {
  if (queues.some(q => q.noCommittedOffset && q.maxOffset > q.minOffset)) return unknownLagHeadline();
  return issues.some(r => r.code !== 'KEEPS') ? L('The consumer group is keeping up, but has the issues below.', '没有落后，但请看下面的问题。') : L('The consumer group is keeping up.', '消费正常。');
}

/** Returns the status shape for the issue's severity. */
export const issueShape = t => (t.kind === 'note' ? 'none' : t.kind);

const buttons = {
  cluster: () => L('View replicas', '查看副本'), groups: () => L('View cause', '查看原因'), timers: () => L('View delayed messages', '查看延时消息'),
  dead: () => L('View dead letters', '查看死信'), transactions: () => L('Resolve', '去处理'), backup: () => L('View backup', '查看备份'),
};

/** Returns the link to the issue's details: page, resource and button label. */
export const issueLink = t => [t.page, ['groups', 'dead'].includes(t.page) ? t.thing : '', buttons[t.page](t)];

function queueInChinese(t) {
  return t.partition === undefined ? `队列 ${t.queueId}` : `分区 ${t.partition} (${t.brokerGroup}:${t.queueId})`;
}
