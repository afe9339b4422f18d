// The backup page: the state of the continuous backup of each broker group. It changes nothing.

import { L, b, breakable, clock, command, duration, exactDuration, h, n, noValue, one, quoted, say, shape, size, state, table } from './components.js';
import { figures, page, pageHeader, routes, section } from './layout.js';
import { issueEntry } from './pages.js';

const CLI = ['argosy', 'backup', 'status'];

/** For each state: its status shape, its label, and what the operator should know or do. */
const states = {
  off: () => ['none', L('off', '未启用')],
  starting: () => ['late', L('starting', '正在启动'), L('The newest data is not restorable until the current upload has finished.', '当前的上传完成之前，最新的数据还不能恢复。')],
  archiving: () => ['well', L('archiving', '正在备份')],
  failing: () => ['wrong', L('failing', '上传失败'), L('Uploads are failing. Fix the cause, and the backup continues where it stopped.', '上传失败。排除原因后，备份会从中断处继续。')],
  diverged: () => ['wrong', L('diverged', '已分叉'), L('The store holds another history than the log. Stop the other writer, and run argosy backup reset.', '备份存储中的历史与日志不一致。请停止另一个写入方，再运行 argosy backup reset。')],
  'handing-over': () => ['late', L('handing over', '正在移交'), L('The broker group rejects clients, and is uploading the rest of its log.', '该 Broker 组拒绝客户端请求，正在上传剩余的日志。')],
  'handed-over': () => ['rest', L('handed over', '已移交'), L('The broker group rejects clients. Promote the standby cluster, or run argosy backup hand-over --cancel.', '该 Broker 组拒绝客户端请求。请提升备用集群，或运行 argosy backup hand-over --cancel。')],
  'taken-over': () => ['wrong', L('taken over', '已被接管'), L('Another cluster has taken over. Move the clients there, and stop these brokers.', '另一个集群已经接管。请把客户端切换过去，并停止这些 broker。')],
};

const describe = backup => states[backup.state]?.() ?? ['none', L('unknown', '未知')];

const time = text => (text ? clock(Date.parse(text), true) : noValue());

/** Returns the restorable periods and the gaps between them, oldest first. A gap without an end is still open. */
function periods({ restorableFrom, archivedUntil, gaps }) {
  const all = [];
  let from = restorableFrom;
  for (const gap of gaps) {
    if (from && Date.parse(gap.from) >= Date.parse(from)) all.push({ from, until: gap.from });
    all.push({ ...gap, gap: true });
    // The window may begin after the end of this gap.
    from = from && Date.parse(from) > Date.parse(gap.until) ? from : gap.until;
  }
  if (from && Date.parse(archivedUntil) >= Date.parse(from)) all.push({ from, until: archivedUntil });
  return all;
}

const periodTable = rows => rows.length > 0 && table([{ en: 'Period', zh: '时间段' }, { en: 'From', zh: '开始', num: true }, { en: 'Until', zh: '结束', num: true }],
  rows.map(p => [p.gap ? state('wrong', L('gap', '缺口')) : state('well', L('restorable', '可恢复')), time(p.from), p.until ? time(p.until) : L('ongoing', '尚未结束')]), L('Restorable periods', '可恢复的时间段'));

const problem = (title, text) => text && h('li', {}, shape('wrong'), h('div', {}, h('h3', {}, title), h('p', {}, quoted(text))));

const howToEnable = backup => [
  h('p', {}, backup.url ? say('To start the backup to {url}, run:', '要开始备份到 {url}，请运行：', { url: h('code', {}, backup.url) })
    : say('Set {key} to the same directory or S3 bucket on all brokers, and apply it with {reload}. Then run:', '请在所有 broker 上把 {key} 设为同一个目录或 S3 存储桶，并用 {reload} 应用。然后运行：', { key: h('code', {}, 'backup.url'), reload: h('code', {}, 'argosy raft reload --all') })),
  command('argosy', 'backup', 'enable', '--broker-group', backup.brokerGroup),
];

const offloadingFigures = offloading => figures([
  [L('Offloaded', '已卸载'), size(offloading.offloadedBytes), offloading.enabled ? L('only in the store', '仅存在于备份存储中') : L('moving back to the replicas', '正在迁回副本')],
  [L('Cached', '已缓存'), size(offloading.cachedBytes), L('on the leader', '位于 leader 上')],
  [L('Waiting', '等待卸载'), Number.isFinite(offloading.waitingBytes) ? size(offloading.waitingBytes) : '–'],
  offloading.enabled && [L('Storage limit', '存储上限'), offloading.limitBytes ? size(offloading.limitBytes) : noValue()],
  offloading.enabled && [L('Local log', '本地日志'), size(offloading.localLogBytes)],
]);

const details = (backup, advice) => [
  advice && h('p', {}, advice),
  (backup.problem || backup.damage) && h('ol.reasons', {}, problem(L('Last error', '最近的错误'), backup.problem), problem(L('The daily verification found a problem', '每日校验发现了问题'), backup.damage)),
  figures([
    [L('Lag', '备份延迟'), Number.isFinite(backup.lagMillis) ? duration(backup.lagMillis / 1000) : '–', L('not yet in the backup', '尚未进入备份')],
    [L('Size', '大小'), size(backup.sizeBytes), backup.encrypted ? L('encrypted', '已加密') : L('not encrypted', '未加密')],
    [L('Window', '备份窗口'), exactDuration(backup.windowMillis)],
    [L('Last checkpoint', '最近的检查点'), time(backup.checkpoint)],
    [L('Last verification', '最近的校验'), time(backup.verified)],
  ]),
  backup.offloading && offloadingFigures(backup.offloading),
  periodTable(periods(backup)),
];

function brokerGroupSection(backup) {
  const [kind, label, advice] = describe(backup), off = backup.state === 'off';
  return section(null, 12, h('div.backup', {},
    h('div.bar-head', {}, h('h2', {}, backup.brokerGroup), state(kind, label), !off && backup.url && h('p.small', {}, h('code', {}, breakable(backup.url)))),
    off ? howToEnable(backup) : details(backup, advice)));
}

function summary(all, issues) {
  const off = all.filter(backup => backup.state === 'off').length;
  const unwell = all.filter(backup => backup.state !== 'off' && (!['archiving', 'starting'].includes(backup.state) || backup.problem || backup.damage || backup.gaps.length > 0
    || issues.some(issue => issue.thing === backup.brokerGroup))).length;
  if (unwell) return say('The backup of {n} broker {g} needs attention.', '有 {n} 个 Broker 组的备份需要查看。', { n: b(n(unwell)), g: one(unwell, 'group', 'groups') });
  if (off) return say('{n} broker {g} no backup.', '有 {n} 个 Broker 组没有备份。', { n: b(n(off)), g: one(off, 'group has', 'groups have') });
  return L('The backup is enabled for all broker groups below.', '以下 Broker 组都已启用备份。');
}

routes.backup = () => page('backup', null, L('Backup', '备份'), CLI, a => [
  pageHeader({ title: L('Backup', '备份'), cli: CLI, sentence: summary(a.list.items, a.issues) }),
  a.issues.length > 0 && h('ol.reasons.w12', {}, a.issues.map(issueEntry)),
  a.list.items.map(brokerGroupSection),
]);
