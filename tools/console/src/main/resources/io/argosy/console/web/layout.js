// The route table and the parts that all pages share: header, sections, warning banners, and loading and error states.

import { get } from './api.js';
import { L, b, clock, command, duration, h, one, quoted, say, shape } from './components.js';
import { link, updateNavigation } from './navigation.js';

/** Maps a page name to the function that renders it. Each module with pages adds its routes when it is imported. */
export const routes = {};

export const pageHeader = ({ up, title, sentence, more, cli, acts }) => h('header.head', {},
  h('div.title', {}, up && h('a.up', { href: link(up[0]) }, up[1]), h('h1', {}, h('bdi', {}, title))),
  h('p.sentence', {}, sentence), more && h('p.more', {}, more),
  h('div.under', {}, cli && command(...cli), acts && h('div.acts', {}, acts)));

export const section = (title, wide, ...inside) => h('section.w' + wide, {}, title && h('h2', {}, title), inside);

/** Names the open Kafka transactions that keep messages from consumers. */
export const heldBackSection = (list, note) => list?.length > 0 && section(L('Held back by a Kafka transaction', '被 Kafka 事务阻挡'), 12, list.map(t => h('p', {},
  say('Queue {q} of {t} is held back at offset {o} by {id}, which has been open for {age}.', '{t} 的队列 {q} 在位点 {o} 被 {id} 阻挡，该事务已进行 {age}。', { q: String(t.queueId), t: t.topic, o: String(t.offset), age: duration(t.seconds),
    id: t.transactionalId ? h('a', { href: link('transactions') }, h('bdi', {}, t.transactionalId)) : L('a transaction whose ID you may not see', '您无权查看其 ID 的事务') }))), note && h('p.small', {}, note));

export const figures = list => h('dl.figures.w12', {}, list.filter(Boolean).map(([term, value, under, drawn]) =>
  h('div', {}, h('dt', {}, term), h('dd', {}, h('b', {}, value), under && h('small', {}, under)), drawn && h('dd.drawn', {}, drawn))));

export const emptyPage = (title, sentence, more, cli, up) => h('div.page', {}, pageHeader({ up, title, sentence, more, cli }));

/** Returns the text for an empty result. A logged-in user may not see everything, so the second pair of texts claims less. */
export const none = (a, en, zh, seenEn, seenZh) => (a.user ? L(seenEn, seenZh) : L(en, zh));

export const noTopics = a => none(a, 'There are no topics yet.', '还没有主题。', 'There are no topics that you have permission to view.', '没有您可以查看的主题。');

export const noSubscriber = a => none(a, 'No consumer group subscribes to this topic.', '没有消费组读取它。', 'No consumer group visible to you subscribes to this topic.', '您可以查看的消费组都不读取它。');

routes.waits = () => h('div.page', { 'aria-busy': 'true' }, h('header.head', {}, h('p.sentence.faint', {}, L('Loading …', '正在加载……'))),
  h('div.w12.blank', { 'aria-hidden': 'true' }, Array.from({ length: 8 }, () => h('i'))));

/** Marks an error page for automatic refresh. */
const autoRefresh = shown => { shown.setAttribute('data-again', ''); return shown; };

routes.silent = () => autoRefresh(emptyPage(L('No response', '没有应答'), L('The console server is not responding.', '控制台没有应答。'),
  L('Messaging is not affected. Restart the console at the same address. This page retries every 5 s.', '消息收发不受影响：请在原处重新启动控制台。本页面每 5 秒重试一次。'), ['argosy', 'console']));

routes.unknown = (resource, query, page) => emptyPage(L('Page not found', '不存在'), say('The page {t} does not exist.', '没有 {t} 这个页面。', { t: b(page) }), L('Check the URL.', '地址可能有误。'), ['argosy', 'cluster', 'status']);

const STALE_MILLIS = 30000;

const banner = (title, text) => h('aside.banner', { role: 'alert' }, shape('wrong'), h('div', {}, h('b', {}, title), h('p', {}, text)));

export const noBroker = a => say('No broker has responded since {at}.', '自 {at} 起没有 broker 应答。', { at: clock(a.at) });

const noLeader = a => a.leaderless?.length > 0 && banner(say('{g} {has} no leader.', '{g} 没有主节点。', { g: a.leaderless.join(', '), has: one(a.leaderless.length, 'has', 'have') }),
  L('Values that require a leader are shown as a dash. Other values may be stale.', '只有主节点知道的数据显示为短横线，其余数据可能已过时。'));

/** Returns banners that warn of stale or incomplete data. */
const warnings = a => {
  const at = clock(a.at, true);
  // The overview reports the outage in its summary instead.
  if (a.down) return a.needed ? [] : banner(noBroker(a), L('The values below are from that time.', '以下是当时的数据。'));
  return [
    // Pages that list health issues report the missing leader there.
    !a.troubles && noLeader(a),
    a.problem ? banner(say('These values are from {at}. The last refresh failed:', '以下数据截至 {at}，之后未能更新：', { at }), quoted(a.problem))
      : a.now - a.at > STALE_MILLIS && banner(say('These values are from {at}.', '以下数据截至 {at}。', { at }), L('The cluster is responding slowly. A machine may be down.', '集群应答缓慢：可能有机器停机。')),
    a.lacks && banner(L('Part of the cluster is not responding, so its data is missing from this page:', '集群有一部分没有应答，这里缺少它的数据：'), quoted(a.lacks)),
  ];
};

/**
 * Requests a page's data and renders it with `inside`, or renders the error.
 * `missing` renders the page if the resource does not exist. `form` stays visible if the request is rejected, so that the user can correct it.
 */
export async function page(path, query, title, cli, inside, missing, form) {
  const response = await get(path, query);
  updateNavigation(response);
  if (!response.at && !response.problem) return routes.waits();
  if (response.missing && missing) return response.lacks ? h('div.page', {}, warnings(response), pageHeader({ title, sentence: L('It was not found in the broker groups that respond.', '在有应答的 Broker 组中没有找到。'), more: quoted(response.failed), cli })) : missing(response);
  if (response.refused) return h('div.page', {}, pageHeader({ title, sentence: L('The request was rejected.', '请求被拒绝。'), more: quoted(response.failed), cli }), form?.(response));
  if (!response.at || response.failed) {
    return autoRefresh(h('div.page', {}, response.at > 0 && (response.down ? banner(noBroker(response), L('This page retries every 5 s.', '本页面每 5 秒重试一次。')) : noLeader(response)),
      pageHeader({ title, sentence: L('The cluster did not respond to this request.', '集群没有回答这个请求。'), more: quoted(response.failed || response.problem), cli })));
  }
  return h('div.page', {}, warnings(response), inside(response));
}
