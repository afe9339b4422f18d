// The messages page: search by topic, key, time and filter, and the delivery history of one message.

import { chart } from './charts.js';
import { L, b, breakable, clock, h, localizeTimes, n, name, now, one, option, parseLocalTime, positional, quoted, s, say, state, table } from './components.js';
import { base64Label, bodyExcerpt, contentView, keysOf } from './content.js';
import { actionButton } from './dialog.js';
import { emptyPage, heldBackSection, noSubscriber, noTopics, none, page, pageHeader, routes, section } from './layout.js';
import { link, messageLink } from './navigation.js';
import { failure, produce, reasonText, redriveOne } from './pages.js';

/** A live tail searches only this far back, so that a filter with few matches does not scan the whole log at each refresh. */
const LIVE_MINUTES = 5;

/** The search to run for a URL. `until` is the end of the time range, and `to` the position of a later page within it. */
function search(query) {
  const { live, until, ...rest } = Object.fromEntries(query);
  return new URLSearchParams(live ? { ...rest, from: `${LIVE_MINUTES}m` } : { ...(until && { to: until }), ...rest });
}

const searchedKey = query => (query.get('keyBase64') ? base64Label(query.get('keyBase64')) : query.get('key') || '');
const headerText = x => `${x.name ?? base64Label(x.nameBase64)} = ${x.value === null ? '(null)' : x.value ?? base64Label(x.valueBase64)}`;
const heldBackQueues = a => heldBackSection(a.blockingTransactions, L('The records of open transactions are not shown.', '未结束的事务中的记录不会显示。'));

const cliArgs = shown => {
  const query = search(shown);
  const topic = query.get('topic') || '', key = searchedKey(query), from = query.get('from') || '', where = query.get('where') || '', to = query.get('to') || '';
  return ['argosy', 'message', key ? 'query' : 'list', ...(query.get('keyBase64') ? option('--key-base64', query.get('keyBase64')) : key ? option('--key', key) : []), ...(from ? option('--from', from) : []), ...(to ? option('--to', to) : []), ...(where && !key ? option('--where', where) : []), ...(topic ? positional(topic) : [])];
};

function searchForm(query, topic) {
  const field = (key, label, value, hint) => h('label.field', {}, h('span', {}, label), h('input', { type: 'text', name: key, value, placeholder: hint, spellcheck: 'false', autocomplete: 'off' }));
  return h('form.tools.w12', { 'data-key': 'messages' + query + L('en', 'zh'), onsubmit: event => {
    event.preventDefault();
    const values = Object.fromEntries([...new FormData(event.target)].map(([key, value]) => [key, key === 'from' || key === 'until' ? parseLocalTime(value.trim()) : value.trim()]).filter(([, value]) => value));
    location.hash = values.id ? link('messages', values.id) : link('messages', '', values);
  } },
    field('topic', L('Topic', '主题'), topic, L('optional with a key', '按键查找时可留空')), field('key', L('Message key', '消息键'), query.get('key') || ''), field('from', L('From time', '开始时间'), query.get('from') || '', '1h'),
    field('until', L('To time', '结束时间'), query.get('until') || '', '14:20'),
    field('where', L('SQL filter on properties', '属性的 SQL 过滤条件'), query.get('where') || '', "region = 'eu'"), field('keyBase64', L('Or key in Base64', '或 Base64 编码的键'), query.get('keyBase64') || ''), field('id', L('Or message ID', '或消息 ID'), ''), h('button', {}, L('Search', '查找')));
}

const position = m => (m.due ? L(`scheduled for ${clock(Date.parse(m.due), true)}`, `${clock(Date.parse(m.due), true)} 投递`) : m.parked ? L('transaction parked', '事务待决定') : m.waits ? L('open transaction', '事务未结束') : `${m.partition ?? m.queueId}/${m.queueOffset}`);

/** Shows a message's priority, its expiry and whether it is held back below its name. */
function deliveryNote(m) {
  const deadline = Date.parse(m.expiresAt);
  const notes = [m.heldBackBy && L('held back by a transaction', '被事务阻挡'), m.priority !== undefined && L(`priority ${m.priority}`, `优先级 ${m.priority}`),
    m.expiresAt && (deadline <= now ? L('expired', '已过期') : L(`expires ${clock(deadline, true)}`, `${clock(deadline, true)} 过期`))].filter(Boolean);
  return notes.length > 0 && h('small.below', {}, notes.join(' · '));
}

/** Stores the displayed topic in the URL, because the default (the busiest topic) may change. */
function pinTopic(effectiveQuery) {
  if (/^#\/messages(\?|$)/.test(location.hash)) history.replaceState(null, '', link('messages', '', effectiveQuery));
}

const changed = (query, changes) => link('messages', '', Object.fromEntries(Object.entries({ ...Object.fromEntries(query), ...changes }).filter(([, value]) => value)));

const liveToggle = query => h('a.button', { href: changed(query, { live: query.get('live') ? '' : '1', from: '', until: '', to: '', skip: '' }) },
  query.get('live') ? L('Stop live tail', '停止实时跟踪') : L('Live tail', '实时跟踪'));

const liveNote = () => h('span', { 'data-live': true }, L(`Shows the newest messages of the last ${LIVE_MINUTES} minutes, and refreshes automatically.`, `显示最近 ${LIVE_MINUTES} 分钟内的最新消息，并自动刷新。`));

const pager = (a, query) => !query.get('live') && (a.older || query.get('to')) && h('div.pager.w12', {}, query.get('to') && h('a', { href: changed(query, { to: '', skip: '' }) }, L('Newest', '最新')), a.older && h('a', { href: changed(query, a.older) }, L('Older', '更早的')));

const skippedOffloadedNote = () => L('Offloaded messages were not searched. To include them, set both ends of the time range.', '未查找已卸载的消息。要包含它们，请同时指定时间范围的起点和终点。');
const partialSearchNote = () => L('The search did not cover the whole log. Narrow the time range.', '尚未查找全部日志：请指定时间以缩小范围。');

routes.messages = (resource, query) => (resource ? historyPage(resource, query.get('topic')) : page('messages', search(query), L('Messages', '消息'), cliArgs(query), a => {
  const topic = a.topic, key = searchedKey(query), live = query.get('live'), list = a.messages || [];
  if (a.foundAsId) return [pageHeader({ title: L('Messages', '消息'), cli: explainArgs(key, topic), sentence: say('A message has the ID {id}.', '有一条消息的 ID 是 {id}。', { id: h('a', { href: link('messages', key, topic ? { topic } : {}) }, h('bdi', {}, key)) }) }), searchForm(query, topic)];
  if (!topic && key) return keySearchPage(a, query);
  if (!topic) return [pageHeader({ title: L('Messages', '消息'), sentence: noTopics(a) })];
  const effectiveQuery = new URLSearchParams(query);
  effectiveQuery.set('topic', topic);
  if (!query.get('topic')) pinTopic(effectiveQuery);
  return [
    pageHeader({
      title: L('Messages', '消息'), cli: cliArgs(effectiveQuery), acts: [liveToggle(effectiveQuery), actionButton(L('Send a message', '发送消息'), () => produce(topic, a.type))],
      sentence: live ? say('Live tail of {t}.', '正在实时跟踪 {t}。', { t: b(topic) }) : key ? (list.length && (a.older || query.get('to')) ? say('Messages of {t} with the key {k}.', '{t} 中键为 {k} 的消息。', { t: topic, k: b(h('bdi', {}, key)) }) : list.length ? say('{n} {m} of {t} {have} the key {k}.', '{t} 中有 {n} 条消息的键为 {k}。', { n: b(n(list.length)), m: one(list.length, 'message', 'messages'), have: one(list.length, 'has', 'have'), t: topic, k: b(h('bdi', {}, key)) }) : a.skippedOffloaded ? say('No message with the key {k} was found.', '未找到键为 {k} 的消息。', { k: b(h('bdi', {}, key)) }) : say('No message of {t} has the key {k}.', '{t} 中没有键为 {k} 的消息。', { t: topic, k: b(h('bdi', {}, key)) }))
        : list.length ? (search(query).get('to') ? say('Messages of {t} in this time range.', '{t} 在此时间范围内的消息。', { t: b(topic) }) : say('Newest messages of {t}.', '{t} 的最新消息。', { t: b(topic) })) : say('{t} has no matching messages.', '{t} 中没有符合条件的消息。', { t: b(topic) }),
      more: live ? liveNote() : a.skippedOffloaded ? skippedOffloadedNote() : a.whole ? key && h('a', { href: changed(effectiveQuery, { topic: '', to: '', skip: '' }) }, L('Search all topics', '在所有主题中查找')) : partialSearchNote(),
    }),
    searchForm(effectiveQuery, topic),
    heldBackQueues(a),
    list.length > 0 && h('div.w12', {}, table([{ en: 'Key or ID', zh: '键或 ID', wide: true }, { en: 'Stored', zh: '写入时间', num: true }, { en: 'Queue/offset', zh: '队列/位点', num: true, less: true }, { en: 'Tag', zh: '标签', less: true }, { en: 'Body', zh: '内容', long: true }],
      list.map(m => [[name(keysOf(m)[0] || m.messageId, messageLink(m)), deliveryNote(m)], clock(Date.parse(m.storedAt), true), position(m), m.tag || '', h('code.body', { dir: 'auto' }, bodyExcerpt(m))]), L('Messages', '消息'))),
    pager(a, effectiveQuery),
  ];
}, null, a => searchForm(query, a.topic)));

// ---------------------------------------------------------------- search for a key in all topics

const GROUPS_SHOWN = 4;

/** Sort rank: states that need attention come first. */
const severityRank = o => ['DEAD_LETTER', 'COMES_AGAIN', 'IN_WORK', 'UNREAD', 'DONE', o.state].indexOf(o.state);

const isDeadLetter = m => m.topic.startsWith('%DLQ%');

const resolveLink = () => h('a', { href: link('transactions') }, L('Commit or roll back', '去提交或回滚'));

function messageStatus(a, m) {
  if (m.parked) return h('div.became', {}, state('late', position(m)), resolveLink());
  if (m.waits) return state('rest', position(m));
  if (isDeadLetter(m)) return [state('wrong', L('dead-lettered', '死信')), failure(m.properties.DLQ_FAILURE)];
  if (!m.outcomes) return state('none', L('unknown', '未知'));
  if (!m.outcomes.length) return state('none', none(a, 'no consumer groups', '没有消费组读取', 'no consumer groups visible to you', '您可以查看的消费组都未读取'));
  // Show the last group instead of "and 1 more", which takes the same space.
  const all = [...m.outcomes].sort((x, y) => severityRank(x) - severityRank(y)), rest = all.length > GROUPS_SHOWN + 1 ? all.length - GROUPS_SHOWN : 0;
  return [all.slice(0, all.length - rest).map(o => h('div', {}, h('div.became', {}, name(o.name, link('groups', o.name)), outcome(o)), failure(o.failure))),
    rest > 0 && h('a.small', { href: messageLink(m) }, L(`and ${rest} more`, `另有 ${rest} 个`))];
}

function keySearchPage(a, query) {
  const list = a.messages, key = searchedKey(query), k = b(h('bdi', {}, key)), topics = new Set(list.map(m => m.topic)).size;
  const dead = list.filter(m => isDeadLetter(m) || m.outcomes?.some(o => o.state === 'DEAD_LETTER')).length, parked = list.filter(m => m.parked).length;
  const where = L(a.user ? 'that you can read' : 'in the cluster', a.user ? '您可以读取的' : '集群的');
  return [
    pageHeader({
      title: L('Messages', '消息'), cli: cliArgs(query),
      sentence: !list.length ? (a.whole && !a.skippedOffloaded ? say('No message has the key {k}.', '没有键为 {k} 的消息。', { k }) : say('No message with the key {k} was found.', '未找到键为 {k} 的消息。', { k }))
        : a.older || query.get('to') ? say('Messages with the key {k}.', '键为 {k} 的消息。', { k })
          : [say('{n} {m} in {t} {topics} {have} the key {k}.', '{t} 个主题中有 {n} 条消息的键为 {k}。', { n: b(n(list.length)), m: one(list.length, 'message', 'messages'), t: n(topics), topics: one(topics, 'topic', 'topics'), have: one(list.length, 'has', 'have'), k }),
            dead > 0 && say(' {n} {are}.', '其中 {n} 条是死信。', { n: b(n(dead)), are: one(dead, 'was dead-lettered', 'were dead-lettered') }),
            parked > 0 && say(' {n} {wait} your decision.', '有 {n} 条等待你来决定。', { n: b(n(parked)), wait: one(parked, 'needs', 'need') })],
      more: a.skippedOffloaded ? skippedOffloadedNote() : a.whole ? L(`All topics ${where} were searched for an exact match.`, `已按完整的键查找${where}所有主题。`) : partialSearchNote(),
    }),
    searchForm(query, ''),
    heldBackQueues(a),
    list.length > 0 && h('div.w12', {}, table([{ en: 'Key', zh: '键', wide: true }, { en: 'Topic', zh: '主题', wide: true }, { en: 'Stored', zh: '写入时间', num: true }, { en: 'Tag', zh: '标签', less: true }, { en: 'Status by consumer group', zh: '各消费组的状态', long: true }],
      list.map(m => [[name(key, messageLink(m)), deliveryNote(m)], name(m.topic, link('topics', m.topic)), clock(Date.parse(m.storedAt), true), m.tag || '', messageStatus(a, m)]), L('Messages', '消息'))),
    pager(a, query),
  ];
}

// ---------------------------------------------------------------- delivery history

const storedText = e => `写入 ${e.topic}${at(e)}${e.reason === 'COMPACTED' ? '，之后被压实移除' : ''}`;

/** Chinese texts by event type. The server sends the English text in `text`. */
const chinese = {
  STORED: e => `${storedText(e)}${replicatedText(e)}`, SENT_AGAIN: () => '客户端重复发送，只保存一次', WAITS_FOR_TIME: e => `等待投递，时间 ${clock(Date.parse(e.until), true)}${replicatedText(e)}`, WAITS_FOR_COMMIT: e => `等待事务结束${replicatedText(e)}`,
  CAME_DUE: e => `到期，${storedText(e)}`, COMMITTED: e => `事务已提交，${storedText(e)}`, WITHDRAWN: () => '已撤回或事务已回滚，不会投递',
  TAKEN: e => `${e.group}：由 ${e.client} 取走，第 ${e.attempt} 次，到 ${clock(Date.parse(e.until), true)} 为止`, EXTENDED: e => `${e.group}：${e.client} 延长到 ${clock(Date.parse(e.until), true)}`, 
  RETURNED: e => `${e.group}：${e.failure ? '失败' : '失败或放回'}，${e.last ? '不再投递' : e.until ? `${clock(Date.parse(e.until), true)} 起再次投递` : '将再次投递'}`,
  ACKNOWLEDGED: e => `${e.group}：已完成`, DEAD_LETTER: e => `${e.group}：成为死信${e.reason ? `，${reasonText(e.reason)}` : ''}`, SENT_BACK: e => `${e.group}：从死信重新投递 ${e.to.topic}${at(e.to)}`, WENT_BACK: e => `${e.group}：位点回退，再次投递`, PASSED_OVER: e => `${e.group}：已跳过`,
  EXPIRED: e => `${e.group}：存活时间已过，已丢弃`,
};
const replicatedText = e => (e.majorityBy ? `；多数副本在 ${clock(Date.parse(e.majorityBy), true)} 前已写入` : '；多数副本已写入');
const at = e => (e.queueOffset === undefined ? '' : `（队列 ${e.queueId}，位点 ${e.queueOffset}）`);

const redeliveryText = () => L('will be redelivered', '将再次收到');

const outcomes = {
  UNREAD: g => state('none', g.again ? redeliveryText() : L('not read yet', '尚未读取')), IN_WORK: () => state('well', L('in flight', '处理中')), COMES_AGAIN: g => state(g.last ? 'wrong' : 'late', g.attempts ? L(`failed ${times(g.attempts)}`, `失败 ${g.attempts} 次`) : L('will be redelivered', '将再次投递')),
  EXPIRED: () => state('none', L('expired and discarded', '已过期并丢弃')), EXPIRED_PENDING: () => state('none', L('expired', '已过期')),
  DONE: () => state('well', L('acknowledged', '已确认')), UNWANTED: () => state('none', L('filtered out', '被过滤')), PASSED_OVER: () => state('none', L('skipped', '被跳过')), DEAD_LETTER: g => state('wrong', g.deadLetters > 1 ? L(`dead-lettered ${times(g.deadLetters)}`, `死信，${g.deadLetters} 次`) : L('dead-lettered', '死信')),
};
const times = count => `${count} ${one(count, 'time', 'times')}`;

/** Renders a message's state in one consumer group, across all redrives. */
const outcome = g => [outcomes[g.state]?.(g) ?? state('none', g.state), [
  g.again && g.state !== 'UNREAD' && redeliveryText(), g.wasDone && L('previously acknowledged', '此前已确认'),
  g.deadLetters > 0 && g.state !== 'DEAD_LETTER' && L(`previously dead-lettered ${times(g.deadLetters)}`, `曾 ${g.deadLetters} 次成为死信`),
].map(besides => besides && h('span.small', {}, besides))];

/** Summaries for a message that is in no queue, and so is invisible to consumer groups. */
const unqueuedTexts = {
  WAITS_FOR_TIME: () => L('This message is scheduled for later delivery.', '正在等待投递。'), WAITS_FOR_COMMIT: () => L('This message is waiting for its transaction to commit.', '正在等待事务结束。'),
  WITHDRAWN: () => L('This message will not be delivered.', '不会投递给任何消费者。'),
};

/** Draws a consumer group's delivery attempts on a timeline. Short attempts get a minimum width. */
function attempts(group, events, from, to) {
  const own = events.filter(e => e.group === group);
  const taken = own.map((e, i) => ({ e, next: own.slice(i + 1).find(x => x.what !== 'EXTENDED') })).filter(x => x.e.what === 'TAKEN');
  if (!taken.length) return null;
  const time = e => Date.parse(e.at), label = L(`${taken.length} ${one(taken.length, 'attempt', 'attempts')}`, `${taken.length} 次投递`);
  return chart(28, JSON.stringify([from, to, own.map(e => [e.at, e.what])]), label, w => {
    const x = millis => 4 + ((millis - from) / Math.max(1, to - from)) * (w - 12);
    return [s('line.grid', { x1: 4, x2: w - 4, y1: 14, y2: 14 }), taken.map(({ e, next }) => s('rect.attempt' + (next && next.what !== 'ACKNOWLEDGED' ? '.failed' : ''), { x: x(time(e)), y: 5, width: Math.max(3, x(next ? time(next) : to) - x(time(e))), height: 18 }))];
  });
}

/** The event text ends with the failure. The page shows the failure on its own line, unless it repeats the group's previous one. */
const eventText = e => (e.failure ? e.text.replace(` (${e.failure})`, '') : e.text);
const newFailure = (e, events) => events.slice(0, events.indexOf(e)).findLast(x => x.group === e.group && x.failure)?.failure !== e.failure && failure(e.failure);

/** Translates the phrases of which the server composes the text of a client trace. */
const tracePhrases = [[/^send /, '发送'], [/^processing started, retry count/, '开始处理，重试次数'], [/^processing /, '处理'], [/^transaction outcome/, '事务结果'], [/^recall /, '撤回'], ['succeeded', '成功'], ['failed', '失败'], [' after', '，耗时']];
const traceText = t => [t.group, t.host && `(${t.host})`].filter(Boolean).join(' ') + L(': ', '：') + L(t.text, tracePhrases.reduce((text, phrase) => text.replace(...phrase), t.text));

const explainArgs = (id, topic) => ['argosy', 'message', 'explain', ...(topic ? option('--topic', topic) : []), ...positional(id)];

const historyPage = (id, topic) => page('messages/' + encodeURIComponent(id), topic && { topic }, id, explainArgs(id, topic), a => {
  const m = a.life, events = m.events, groups = m.outcomes;
  const from = Date.parse(events[0]?.at ?? m.bornAt), to = Math.max(...events.map(e => Date.parse(e.at)), from + 1);
  const open = groups.filter(g => ['UNREAD', 'IN_WORK', 'COMES_AGAIN'].includes(g.state)), dead = new Set(groups.filter(g => g.state === 'DEAD_LETTER').map(g => g.name));
  const pairs = [[L('Topic', '主题'), h('a', { href: link('topics', events[0]?.topic || '') }, events[0]?.topic)], keysOf(m).length > 0 && [L('Keys', '键'), keysOf(m).join(', ')], m.keySchemaId && [L('Key schema ID', '键的 Schema ID'), String(m.keySchemaId)], m.tag && [L('Tag', '标签'), m.tag], m.messageGroup && [L('Message group', '消息组'), m.messageGroup],
    m.priority !== undefined && [L('Priority', '优先级'), String(m.priority)], m.expiresAt && [L('Expires', '过期时间'), clock(Date.parse(m.expiresAt), true)],
    [L('Sent', '发送'), `${clock(Date.parse(m.bornAt), true)}, ${m.bornHost}`], m.traceParent && [L('Trace', '链路'), h('code', {}, m.traceParent)], ...Object.entries(m.properties), ...(m.kafkaHeaders ?? []).map(x => [L('Kafka header', 'Kafka 消息头'), headerText(x)]), ['ID', h('code', {}, m.messageId)]].filter(Boolean);
  return [
    pageHeader({
      up: ['messages', L('Messages', '消息')], title: keysOf(m)[0] || m.messageId, cli: explainArgs(id, topic),
      sentence: m.parked ? L('The transaction of this message is parked and needs your decision.', '它的事务没有结束，等待你来决定。') : dead.size ? say('Moved to the dead-letter queue of {g}.', '已移入 {g} 的死信队列。', { g: b([...dead].join(', ')) })
        : open.length ? say('{n} consumer {groups} {have} not acknowledged this message yet.', '有 {n} 个消费组尚未完成。', { n: b(n(open.length)), groups: one(open.length, 'group', 'groups'), have: one(open.length, 'has', 'have') })
          : groups.length ? none(a, 'All consumer groups have finished with this message.', '所有消费组都已处理。', 'All consumer groups visible to you have finished with this message.', '您可以查看的消费组都已处理。') : (unqueuedTexts[events.at(-1)?.what] || noSubscriber)(a),
      more: m.parked ? resolveLink() : !m.whole && L('The search did not cover the whole log, so events may be missing.', '未能查找全部日志，可能缺少部分步骤。'),
    }),
    heldBackSection(m.heldBackBy && [m.heldBackBy]),
    section(L('Delivery history', '投递历史'), 7, h('ol.steps', {}, events.map(e => h('li', {}, h('time', {}, clock(Date.parse(e.at), true)), h('span', {}, breakable(L(localizeTimes(eventText(e), e.until, e.majorityBy), chinese[e.what]?.(e) || eventText(e))), newFailure(e, events)))))),
    section(L('Message', '消息内容'), 5, contentView(m), h('dl.pairs', {}, pairs.map(([key, value]) => [h('dt', {}, key), h('dd', {}, value)]))),
    m.clientTraces?.length > 0 && section(L('Reported by clients', '客户端上报的轨迹'), 12, h('ol.steps', {}, m.clientTraces.map(t => h('li', {}, h('time', {}, clock(Date.parse(t.at), true)), h('span', {}, breakable(traceText(t))))))),
    groups.length > 0 && section(L('Status by consumer group', '各消费组的状态'), 12, h('ul.lives', {}, groups.map(g => h('li', {}, h('div.who', {}, name(g.name, link('groups', g.name))), h('div.what', {}, h('div.became', {}, outcome(g), g.topic !== events[0]?.topic && name(g.topic),
      g.state === 'DEAD_LETTER' && actionButton(L('Redrive …', '重新投递……'), () => redriveOne(g.name, g.topic, m))), failure(g.failure)), attempts(g.name, events, from, to))))),
  ];
}, a => emptyPage(L('Messages', '消息'), a.user ? L('This message cannot be shown.', '无法显示这条消息。') : L('No message has this ID.', '没有这个 id 的消息。'), a.user ? quoted(a.failed) : L('The message was never stored in this cluster, or it has been deleted.', '它从未写入，或已被删除。'), ['argosy', 'message', 'get', ...positional(id)], ['messages', L('Messages', '消息')]));
