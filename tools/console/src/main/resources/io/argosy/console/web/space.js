// The space that topics take, and the space in the log of each broker group.

import { bar } from './charts.js';
import { L, h, noValue, size, state, table } from './components.js';
import { figures, section } from './layout.js';

const measured = (topic, value) => (topic.bytesAreLowerBounds ? '≥ ' : '') + size(value);
const reserve = topic => (topic.reserveBytes ? size(topic.reserveBytes) : noValue());
const protection = topic => (topic.protected === undefined ? '–' : topic.protected ? L('yes', '是') : state('late', L('no', '否')));

export const spaceColumns = [{ en: 'Stored', zh: '存储量', num: true }, { en: 'Unread', zh: '未读量', num: true }, { en: 'Protected', zh: '受保护', less: true }];
export const spaceCells = topic => [measured(topic, topic.storedBytes), measured(topic, topic.unreadBytes), protection(topic)];

/** Renders the sizes of one topic, or nothing if no broker group reports them. */
export const spaceFigures = topic => topic.storedBytes !== undefined && figures([
  [L('Stored', '存储量'), measured(topic, topic.storedBytes), topic.savedBytes > 0 && L(`Saved messages: ${size(topic.savedBytes)}`, `转存的消息：${size(topic.savedBytes)}`)],
  [L('Unread', '未读量'), measured(topic, topic.unreadBytes)],
  [L('Unread protected from a full log', '日志写满时未读消息受保护'), protection(topic), topic.shareBytes !== undefined && L(`Share of the reserve pool: ${size(topic.shareBytes)}`, `在预留池中的份额：${size(topic.shareBytes)}`)],
  [L('Reserve', '预留空间'), reserve(topic), topic.reserveBytes > 0 && L('in each broker group', '每个 Broker 组')],
]);

/** Renders the logs. The list is empty for a user who may not describe the cluster. */
export const logSection = (logs = []) => logs.length > 0 && section(L('Log space', '日志空间'), 12,
  table([{ en: 'Broker group', zh: 'Broker 组', wide: true }, { en: 'Log size', zh: '日志大小', num: true }, { en: 'Free', zh: '剩余', num: true }, { en: 'Limit', zh: '上限', num: true, less: true }, { en: 'Trimming starts at', zh: '开始裁剪的大小', num: true, less: true }, { en: 'Reserve pool used', zh: '预留池用量', num: true }, { en: 'Usage', zh: '使用率', less: true }],
    logs.map(log => [log.brokerGroup, size(log.logBytes), size(log.freeBytes), size(log.limitBytes), size(log.trimBytes), log.poolBytes ? `${size(log.poolUsedBytes)} / ${size(log.poolBytes)}` : noValue(), bar(Math.min(1, log.logBytes / Math.max(1, log.limitBytes)), size(log.logBytes))]), L('Log space', '日志空间')),
  h('p.small', {}, L('All topics of a broker group share its log. A full log does not delete the unread messages of a protected topic, but its retention period still applies.', '同一 Broker 组的所有主题共用一份日志。日志写满时，不会删除受保护主题的未读消息，但保留时间仍然有效。')));
