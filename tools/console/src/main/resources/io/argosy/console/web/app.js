// The entry point: page frame, search box, keyboard shortcuts and the periodic refresh of the current page.

import { get } from './api.js';
import { L, fill, h, lang, name, s, setPreference, theme, zone } from './components.js';
import { CLUSTER_CHANGED } from './dialog.js';
import { routes } from './layout.js';
import { currentRoute, link, menuLabel, navList, personPanel, userPanel } from './navigation.js';
import { startSession } from './session.js';
import './backup.js';
import './messages.js';
import './pages.js';

const REFRESH_MILLIS = 5000, LIVE_MILLIS = 2000;

// ---------------------------------------------------------------- incremental rendering

/** Patches `old` to match `fresh`, including its event handlers. The focus, typed text and scroll positions are preserved. */
function morph(old, fresh) {
  const key = old.dataset?.key;
  if (old.nodeType !== fresh.nodeType || old.nodeName !== fresh.nodeName || key !== fresh.dataset?.key || !old.handlers !== !fresh.handlers) {
    old.replaceWith(fresh);
    return;
  }
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    return;
  }
  if (old.handlers) Object.assign(old.handlers, fresh.handlers);
  if (key !== undefined) return; // An equal key means a chart with the same data, or a form that the user may be filling in.
  for (const { name: attribute } of [...old.attributes]) if (!fresh.hasAttribute(attribute)) old.removeAttribute(attribute);
  for (const { name: attribute, value } of fresh.attributes) if (old.getAttribute(attribute) !== value) old.setAttribute(attribute, value);
  const before = [...old.childNodes], after = [...fresh.childNodes];
  after.forEach((child, i) => (i < before.length ? morph(before[i], child) : old.append(child)));
  before.slice(after.length).forEach(child => child.remove());
}

// ---------------------------------------------------------------- search: topics and groups by part of a name, messages by id or key

function search() {
  let found = [], foundFor = '', at = -1, latestRequest = 0;
  const list = h('ul.found', { id: 'found', role: 'listbox', hidden: true });
  const input = h('input', {
    type: 'search', id: 'search', role: 'combobox', 'aria-controls': 'found', 'aria-expanded': 'false', 'aria-autocomplete': 'list', autocomplete: 'off', spellcheck: 'false',
    placeholder: L('Topic, consumer group, message ID or key', '主题、消费组、消息 ID 或键'), 'aria-label': L('Search', '搜索'),
    oninput: suggest, onfocus: suggest, onblur: () => setTimeout(close, 150),
    onkeydown: event => {
      if (event.key === 'ArrowDown' || event.key === 'ArrowUp') { event.preventDefault(); select(at + (event.key === 'ArrowDown' ? 1 : -1)); }
      else if (event.key === 'Enter' && !event.isComposing) go();
      else if (event.key === 'Escape') input.blur();
    },
  });
  /** Opens the selected result. Searches first if the user pressed Enter before the results arrived. */
  async function go() {
    const text = input.value.trim();
    if (text !== foundFor) await suggest();
    if (!text || text !== foundFor) return;
    location.hash = found[Math.max(0, at)].href;
    input.blur();
  }
  function close() { list.hidden = true; input.setAttribute('aria-expanded', 'false'); }
  function select(to) {
    at = Math.max(0, Math.min(found.length - 1, to));
    [...list.children].forEach((each, i) => each.setAttribute('aria-selected', String(i === at)));
    input.setAttribute('aria-activedescendant', 'found-' + at);
  }
  async function suggest() {
    const text = input.value.trim(), request = ++latestRequest;
    if (!text) return close();
    const response = await get('find', { text }).catch(() => ({}));
    if (request !== latestRequest) return;
    // Any text can be a message key, even a name or an ID. Message IDs of remoting clients look like typical keys.
    const id = { page: 'messages', name: text }, named = each => ({ ...each, href: link(each.page, each.name) }), isMessageId = /^01[0-9A-F]{32}$/i.test(text);
    found = [...(isMessageId ? [named(id)] : []), ...(response.found || []).map(named), { ...id, href: link('messages', '', { key: text }), key: true }, ...(!isMessageId && /^[0-9A-F]{32,}$/i.test(text) ? [named(id)] : [])];
    foundFor = text;
    list.replaceChildren(...found.map((f, i) => h('li', { id: 'found-' + i, role: 'option', onmousedown: () => { location.hash = f.href; } }, name(f.name), h('small', {}, f.key ? L('search all topics for this key or ID', '在所有主题中查找这个键或 ID') : f.page === 'groups' ? L('consumer group', '消费组') : f.page === 'messages' ? L('message', '消息') : L('topic', '主题')))));
    at = -1;
    list.hidden = false;
    input.setAttribute('aria-expanded', 'true');
  }
  return h('div.search', { role: 'search' }, input, h('kbd', { 'aria-hidden': 'true' }, '/'), list);
}

/** The logo: a ship's load line mark. */
const logo = () => s('svg.sign', { viewBox: '0 0 24 24', 'aria-hidden': 'true' }, s('circle', { cx: 12, cy: 12, r: 7 }), s('path', { d: 'M1 12h22' }));

function frame(page) {
  const themes = [['system', L('System', '跟随系统')], ['light', L('Light', '浅色')], ['dark', L('Dark', '深色')]];
  const nav = h('nav', { id: 'nav', 'aria-label': L('Pages', '页面') },
    navList(page),
    h('div.guest', { id: 'guest' }, userPanel()),
    h('div.choices', {},
      h('button.quiet', { type: 'button', lang: lang === 'zh' ? 'en' : 'zh-CN', onclick: () => { setPreference('lang', lang === 'zh' ? 'en' : 'zh'); draw(); } }, lang === 'zh' ? 'English' : '中文'),
      h('label.pick', {}, h('span.unseen', {}, L('Theme', '主题外观')), h('select', { onchange: event => { setPreference('theme', event.target.value); applyPreferences(); } }, themes.map(([value, text]) => h('option', { value, selected: value === theme }, text))))));
  const menu = h('button.menu', { type: 'button', 'aria-expanded': 'false', 'aria-controls': 'nav', onclick: () => {
    menu.setAttribute('aria-expanded', String(document.body.classList.toggle('open')));
  } }, menuLabel());
  return [
    h('a.skip', { href: '#main', onclick: event => { event.preventDefault(); document.querySelector('main').focus(); } }, L('Skip to content', '跳到正文')),
    h('header.top', {}, h('a.home', { href: '#/' }, logo(), h('b', {}, 'Argosy')), search(), personPanel(), menu),
    nav,
    h('main', { id: 'main', tabindex: '-1' }),
    h('footer', {}, h('span', {}, L(`Times are in the browser time zone: ${zone()}. Press / to search, and ↑ or ↓ to move through a list.`, `时间按本浏览器的时区显示：${zone()}。/ 搜索，↑ ↓ 浏览列表。`))),
  ];
}

function applyPreferences() {
  document.documentElement.lang = lang === 'zh' ? 'zh-CN' : 'en';
  document.documentElement.dataset.theme = theme;
}

// ---------------------------------------------------------------- drawing

let latestRefresh = 0, timer;

/** Loads and renders the current page. The old content stays visible until the response arrives. */
async function refresh(focus) {
  const request = ++latestRefresh, { page, thing: resource, query } = currentRoute(), route = routes[page] || routes.unknown;
  clearTimeout(timer);
  let fresh;
  try { fresh = await route(resource, query, page); }
  catch { fresh = routes.silent(); }
  if (request !== latestRefresh || document.querySelector('main.login')) return;
  const main = document.querySelector('main'), next = h('main', { id: 'main', tabindex: '-1' }, fresh);
  // A list may have been reordered, so the focus follows the link's target, not its position.
  const at = main.contains(document.activeElement) && document.activeElement.getAttribute('href');
  morph(main, next);
  if (at && document.activeElement.getAttribute('href') !== at) [...document.querySelectorAll('main a')].find(a => a.getAttribute('href') === at)?.focus({ preventScroll: true });
  const shown = document.querySelector('main'), title = shown.querySelector('h1');
  document.title = `${title ? title.textContent : ''} · Argosy`;
  morph(document.querySelector('nav ul'), navList(page));
  morph(document.querySelector('.person'), personPanel());
  morph(document.querySelector('.menu > span'), menuLabel());
  if (focus) document.querySelector('main').focus({ preventScroll: true });
  // Searching the log is expensive, so the messages page does not refresh by default.
  const once = page === 'messages';
  if (shown.querySelector('[data-live]')) timer = setTimeout(refresh, LIVE_MILLIS);
  else if (!once || shown.querySelector('[aria-busy], [data-again]')) timer = setTimeout(refresh, REFRESH_MILLIS);
}

function draw(event) {
  const { page } = currentRoute();
  applyPreferences();
  document.body.classList.remove('open');
  document.body.replaceChildren(...frame(page));
  fill(document.querySelector('main'), {}, [routes.waits()]);
  scrollTo(0, 0);
  refresh(event?.type === 'hashchange');
}

addEventListener('keydown', event => {
  const typing = event.target.closest?.('input:not([type=radio]), textarea, select, dialog');
  if (event.key === '/' && !typing && !event.ctrlKey && !event.metaKey) {
    event.preventDefault();
    document.getElementById('search')?.focus();
  }
  if ((event.key === 'ArrowDown' || event.key === 'ArrowUp') && !typing) {
    const rows = [...document.querySelectorAll('main td:first-child > a, main .problem h2 > a')];
    const at = rows.indexOf(document.activeElement);
    if (!rows.length || (at < 0 && document.activeElement !== document.body && document.activeElement !== document.querySelector('main'))) return;
    event.preventDefault();
    rows[Math.max(0, Math.min(rows.length - 1, at + (event.key === 'ArrowDown' ? 1 : -1)))].focus();
  }
});
addEventListener(CLUSTER_CHANGED, () => refresh());
applyPreferences();
startSession(draw);
