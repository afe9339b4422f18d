// URLs of pages (#/groups/billing?hours=24) and the navigation menu, with its health badges and the logged-in user.

import { L, h, name, shape } from './components.js';
import { logOut, switchUser } from './session.js';

const menuItems = [
  ['', 'Overview', '概览'], ['topics', 'Topics', '主题'], ['groups', 'Consumer groups', '消费组'], ['messages', 'Messages', '消息'], ['dead', 'Dead letters', '死信'],
  ['timers', 'Delayed', '延时消息'], ['transactions', 'Transactions', '事务'], ['cluster', 'Cluster', '集群'], ['backup', 'Backup', '备份'], ['clients', 'Clients', '客户端'], ['users', 'Users', '用户'],
];

export function currentRoute() {
  const [at, query] = (location.hash.replace(/^#\/?/, '') || '').split('?');
  const parts = at.split('/').map(part => { try { return decodeURIComponent(part); } catch { return part; } });
  return { page: parts[0], thing: parts.slice(1).join('/'), query: new URLSearchParams(query) };
}

export const link = (page, thing, query) => `#/${page}${thing ? '/' + encodeURIComponent(thing) : ''}${query ? '?' + new URLSearchParams(query) : ''}`;

/** Returns the query that names the topic to which a message was sent, because several topics can have the same ID. */
export function originQuery(m) {
  const topic = m.topic?.startsWith('%') ? m.properties?.DLQ_ORIGIN_TOPIC : m.topic;
  return topic && !topic.startsWith('%') ? { topic } : null;
}

export const messageLink = m => link('messages', m.messageId, originQuery(m));

const badges = {};
let user = '', superuser = false, person = '', choices = [];

/** The person of a company login, and a menu of the users as whom the person can act. */
export const personPanel = () => h('div.person', { 'data-key': JSON.stringify([person, user, choices]) }, person && name(person),
  choices.length > 1 && h('select', { 'aria-label': L('User', '用户'), onchange: event => switchUser(event.target.value).then(() => location.reload()) },
    choices.map(each => h('option', { value: each, selected: each === user }, each))));

/** The logged-in user and the logout button, if the cluster has access control. */
export const userPanel = () => user && [h('span', {}, name(user)), h('button.quiet', { type: 'button', onclick: logOut }, L('Log out', '退出'))];

const count = mark => mark && h('span.count.' + mark.kind, { 'aria-label': L(`Health issues: ${mark.count}`, `${mark.count} 项需要查看`) }, shape(mark.kind), String(mark.count));

/** The label of the menu button on narrow screens. Its badge sums the badges of all pages. */
export function menuLabel() {
  const all = Object.values(badges), kind = all.some(each => each.kind === 'wrong') ? 'wrong' : 'late';
  return h('span', {}, L('Menu', '菜单'), count(all.length > 0 && { kind, count: all.reduce((sum, each) => sum + each.count, 0) }));
}

export const navList = page => h('ul', {}, menuItems.filter(([key]) => key !== 'users' || superuser).map(([key, en, zh]) => h('li', {}, h('a', { href: link(key), 'aria-current': key === page ? 'page' : null }, h('span', {}, L(en, zh)), count(badges[key])))));

/** Updates the user name and each page's count of health issues from an API response. */
export function updateNavigation(response) {
  ({ superuser = false, person = '', choices = [] } = response);
  if (user !== (response.user || '')) {
    user = response.user || '';
    document.getElementById('guest')?.replaceChildren(...[userPanel()].flat().filter(Boolean));
  }
  if (!response.marks) return;
  Object.keys(badges).forEach(key => delete badges[key]);
  Object.assign(badges, response.marks);
}
