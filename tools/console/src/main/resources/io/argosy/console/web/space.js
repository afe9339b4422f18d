// The space that topics take, and the space in the log of each broker group.

import { bar } from './charts.js';
import { L, h, state, table } from './components.js';
import { figures, section } from './layout.js';

/** Formats a size with a binary unit, as the CLI does. */
function bytes(value) {
  if (value === undefined) return '–';
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10)), scaled = value / 1024 ** power;
  return `${scaled.toFixed(power > 0 && scaled < 10 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

const measured = (topic, value) => (topic.bytesAreLowerBounds ? '≥ ' : '') + bytes(value);
const reserve = topic => (topic.reserveBytes ? bytes(topic.reserveBytes) : '–');
const protection = topic => (topic.protected === undefined ? '–' : topic.protected ? L('yes', '是') : state('late', L('no', '否')));

export const spaceColumns = [{ en: 'Stored', zh: '存储量', num: true }, { en: 'Unread', zh: '未读量', num: true }, { en: 'Protected', zh: '受保护', less: true }, { en: 'Reserve', zh: '预留空间', num: true, less: true }];
export const spaceCells = topic => [measured(topic, topic.storedBytes), measured(topic, topic.unreadBytes), protection(topic), reserve(topic)];

/** Renders the sizes of one topic, or nothing if no broker group reports them. */
export const spaceFigures = topic => topic.storedBytes !== undefined && figures([
  [L('Stored', '存储量'), measured(topic, topic.storedBytes), topic.savedBytes > 0 && L(`Saved messages: ${bytes(topic.savedBytes)}`, `转存的消息：${bytes(topic.savedBytes)}`)],
  [L('Unread', '未读量'), measured(topic, topic.unreadBytes)],
  [L('Protected', '受保护'), protection(topic), topic.shareBytes !== undefined && L(`Share of the reserve pool: ${bytes(topic.shareBytes)}`, `在预留池中的份额：${bytes(topic.shareBytes)}`)],
  [L('Reserve', '预留空间'), reserve(topic), topic.reserveBytes > 0 && L('in each broker group', '每个 Broker 组')],
]);

/** Renders the logs. The list is empty for a user who may not describe the cluster. */
export const logSection = (logs = []) => logs.length > 0 && section(L('Log space', '日志空间'), 12,
  table([{ en: 'Broker group', zh: 'Broker 组', wide: true }, { en: 'Log size', zh: '日志大小', num: true }, { en: 'Free', zh: '剩余', num: true }, { en: 'Limit', zh: '上限', num: true, less: true }, { en: 'Trimmed from', zh: '开始裁剪的大小', num: true, less: true }, { en: 'Reserve pool used', zh: '预留池用量', num: true }, { en: 'Usage', zh: '使用率', less: true }],
    logs.map(log => [log.brokerGroup, bytes(log.logBytes), bytes(log.freeBytes), bytes(log.limitBytes), bytes(log.trimBytes), log.poolBytes ? `${bytes(log.poolUsedBytes)} / ${bytes(log.poolBytes)}` : '–', bar(Math.min(1, log.logBytes / Math.max(1, log.limitBytes)), bytes(log.logBytes))]), L('Log space', '日志空间')),
  h('p.small', {}, L('All topics of a broker group share its log. A full log does not delete the unread messages of a protected topic.', '同一 Broker 组的所有主题共用一份日志。日志写满时，不会删除受保护主题的未读消息。')));
