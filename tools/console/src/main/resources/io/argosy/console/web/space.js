// The space that topics take, and the storage of each broker group.

import { bar } from './charts.js';
import { L, clock, h, noValue, size, state, table } from './components.js';
import { figures, section } from './layout.js';

const measured = (topic, value) => (topic.bytesAreLowerBounds ? '≥ ' : '') + size(value);
const oldest = topic => (topic.oldestMessageAt ? clock(Date.parse(topic.oldestMessageAt)) : topic.retainedBytes === 0 ? noValue() : '–');
const reserve = topic => (topic.reserveBytes ? size(topic.reserveBytes) : noValue());
const protection = topic => (topic.recentLossAt ? state('late', L('recent loss', '近期有丢失')) : topic.protected === undefined ? '–' : topic.protected ? L('yes', '是') : state('late', L('no', '否')));

export const spaceColumns = [{ en: 'Stored', zh: '存储量', num: true }, { en: 'Unread', zh: '未读量', num: true }, { en: 'Protected', zh: '受保护', less: true }, { en: 'Oldest message', zh: '最早的消息', num: true, less: true }];
export const spaceCells = topic => [measured(topic, topic.storedBytes), measured(topic, topic.unreadBytes), protection(topic), oldest(topic)];

/** Renders the sizes of one topic, or nothing if no broker group reports them. */
export const spaceFigures = topic => topic.storedBytes !== undefined && figures([
  [L('Stored', '存储量'), measured(topic, topic.storedBytes), topic.savedBytes > 0 && L(`In history files: ${size(topic.savedBytes)}`, `历史文件中：${size(topic.savedBytes)}`)],
  topic.offloadedBytes > 0 && [L('Offloaded', '已卸载'), size(topic.offloadedBytes), L('The part of the history files that is only in the store', '历史文件中仅存在于备份存储的部分')],
  [L('Retained', '保留量'), measured(topic, topic.retainedBytes), topic.oldestMessageAt && L(`Oldest message: ${oldest(topic)}`, `最早的消息：${oldest(topic)}`)],
  [L('Unread', '未读量'), measured(topic, topic.unreadBytes)],
  [L('Unread protected from full storage', '存储写满时未读消息受保护'), protection(topic), topic.shareBytes !== undefined && L(`Only up to its share of ${size(topic.shareBytes)}`, `仅限份额 ${size(topic.shareBytes)} 以内`)],
  topic.recentLossAt && [L('Unread messages last deleted', '最近一次删除未读消息'), clock(Date.parse(topic.recentLossAt))],
  [L('Reserve', '预留空间'), reserve(topic), topic.reserveBytes > 0 && L('in each broker group', '每个 Broker 组')],
]);

/** Renders the storage of the broker groups. The list is empty for a user who may not describe the cluster. */
export const logSection = (logs = []) => logs.length > 0 && section(L('Storage', '存储'), 12,
  table([{ en: 'Broker group', zh: 'Broker 组', wide: true }, { en: 'Log size', zh: '日志大小', num: true }, { en: 'History files', zh: '历史文件', num: true }, { en: 'Retained', zh: '保留量', num: true }, { en: 'Free', zh: '剩余', num: true }, { en: 'Limit', zh: '上限', num: true, less: true }, { en: 'Reserves used', zh: '预留空间用量', num: true, less: true }, { en: 'Usage', zh: '使用率', less: true }],
    logs.map(log => [log.brokerGroup, size(log.logBytes), [size(log.historyBytes), log.offloadedBytes > 0 && h('small.line', {}, L(`and ${size(log.offloadedBytes)} offloaded`, `另有 ${size(log.offloadedBytes)} 已卸载`))], size(log.retainedBytes), size(log.freeBytes), size(log.limitBytes), log.poolBytes ? `${size(log.poolUsedBytes)} / ${size(log.poolBytes)}` : noValue(), bar(Math.min(1, (log.logBytes + log.historyBytes) / Math.max(1, log.limitBytes)), size(log.logBytes + log.historyBytes))]), L('Storage', '存储')),
  h('p.small', {}, L('The limit covers the log and the history files. While the retained messages fit 75% of it, no topic affects the retention of another. Beyond that, read messages are deleted first, and unread messages of the largest topics last.', '上限涵盖日志和历史文件。保留的消息不超过上限的 75% 时，各主题的保留互不影响；超过后，先删除已读消息，最后才删除最大主题的未读消息。'),
    logs.some(log => log.offloadedBytes > 0) && L(' With offloading, that rule applies to the storage limit on the backup page, and the limit above covers only local files.', '启用卸载后，该规则适用于备份页面上的存储上限，上表的上限只涵盖本地文件。')));

const limit = bytes => (bytes ? size(bytes) : noValue());
const fullest = namespace => namespace.brokerGroups.reduce((most, use) => (use.retainedBytes > most.retainedBytes ? use : most));
const fullestBar = (use, limitBytes) => [bar(Math.min(1, use.retainedBytes / limitBytes), size(use.retainedBytes)), h('small.line', {}, `${use.name}: ${size(use.retainedBytes)}`)];

/** Renders the limits of the isolated namespaces, and their use. */
export const namespaceSection = namespaces => namespaces.length > 0 && section(L('Namespaces', '命名空间'), 12,
  table([{ en: 'Namespace', zh: '命名空间', wide: true }, { en: 'Limit per broker group', zh: '每个 Broker 组的上限', num: true }, { en: 'Total limit', zh: '上限合计', num: true }, { en: 'Retained', zh: '保留量', num: true }, { en: 'Reserves used', zh: '预留空间用量', num: true, less: true }, { en: 'Fullest broker group', zh: '最满的 Broker 组', less: true }],
    namespaces.map(each => [each.name, limit(each.storageLimitBytes), limit(each.totalStorageLimitBytes), measured(each, each.retainedBytes), each.totalReserveBytes ? `${size(each.reservedBytes)} / ${size(each.totalReserveBytes)}` : limit(each.reservedBytes),
      each.storageLimitBytes && each.brokerGroups.length ? fullestBar(fullest(each), each.storageLimitBytes) : noValue()]), L('Namespaces', '命名空间')),
  h('p.small', {}, L('Each broker group enforces the limits and quotas separately, so a topic on one broker group cannot use the total.', '每个 Broker 组分别执行上限和配额，因此只位于一个 Broker 组的主题用不到合计值。')));
