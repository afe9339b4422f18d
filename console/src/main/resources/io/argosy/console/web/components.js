// What all pages are made of: text in two languages, figures, commands, tables.
// Nothing here reads markup from data: strings only ever become text nodes.

// ---------------------------------------------------------------- remembered choices

const storage = {
  get(key) { try { return localStorage.getItem('argosy.' + key); } catch { return null; } },
  set(key, value) { try { localStorage.setItem('argosy.' + key, value); } catch { /* private window: forgets at its end */ } },
};
export let lang = storage.get('lang') || (navigator.language.startsWith('zh') ? 'zh' : 'en');
export let theme = storage.get('theme') || 'system';

export function setPreference(what, value) {
  storage.set(what, value);
  if (what === 'lang') lang = value;
  else theme = value;
}

/** What time it is at the server: browsers' clocks are wrong, too. */
export let now = Date.now();
export function setServerTime(millis) { now = millis; }

// ---------------------------------------------------------------- elements

const SVG = 'http://www.w3.org/2000/svg';

/** What a node does can be exchanged later (`node.row-actions`), when the page shows something else in its place. */
function listen(node, type, handler) {
  node.handlers = { ...node.handlers, [type]: handler };
  node.addEventListener(type, event => node.handlers[type](event));
}

export function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith('on')) listen(node, name.slice(2), value);
    else node.setAttribute(name, value === true ? '' : String(value));
  }
  node.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false));
  return node;
}

/** h('td.num', { title: '…' }, 'text', node) */
export function h(what, attributes, ...children) {
  const [tag, ...classes] = what.split('.');
  const node = document.createElement(tag || 'div');
  if (classes.length) node.className = classes.join(' ');
  return fill(node, attributes, children);
}

export function s(what, attributes, ...children) {
  const [tag, ...classes] = what.split('.');
  const node = document.createElementNS(SVG, tag);
  if (classes.length) node.setAttribute('class', classes.join(' '));
  return fill(node, attributes, children);
}

// ---------------------------------------------------------------- words

/** One string in the language of the page. */
export const L = (en, zh) => (lang === 'zh' ? zh : en);

/** A sentence with places: say('{n} wait', '有 {n} 条在等待', { n: b('12') }). What is put in stays a node or text. */
export function say(en, zh, parts = {}) {
  return L(en, zh).split(/(\{\w+\})/).map(piece => {
    const place = /^\{(\w+)\}$/.exec(piece);
    return place ? parts[place[1]] : piece;
  });
}

export const one = (count, single, several) => (count === 1 ? single : several);
export const b = (...text) => h('b', {}, ...text);

/** A name from data. Its end stays visible when room is short: that is where long names differ. Copied, it is the name. */
export function name(text, href) {
  const letters = [...text], long = letters.length > 28;
  const cut = letters.length - (/[^\x20-\x7e]/.test(letters.slice(-12).join('')) ? 6 : 12); // Those of other scripts are twice as wide.
  return h((href ? 'a' : 'span') + '.name' + (long ? '.cut' : ''), { href, title: text },
    long ? [h('span.head', {}, letters.slice(0, cut).join('')), h('span.tail', {}, letters.slice(cut).join(''))] : text);
}

/** Text that may break after a comma or a bracket; copied, it is what was stored. */
export const breakable = text => text.split(/(?<=[,;&{[])/).flatMap((piece, i) => (i ? [h('wbr'), piece] : [piece]));

// ---------------------------------------------------------------- figures

const integerFormat = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
/** What is not known is a dash. */
export const n = value => (value === null || value === undefined ? '–' : integerFormat.format(value));

export const rate = value => (value === null || value === undefined ? '–' : value > 0 && value < 10 ? value.toFixed(value < 0.1 ? 2 : 1) : n(value));

/** For sentences: 2.4 million, 241.8万. */
export function big(value) {
  if (value < (lang === 'zh' ? 1e4 : 1e6)) return n(value);
  return new Intl.NumberFormat(lang === 'zh' ? 'zh-CN' : 'en-US', { notation: 'compact', compactDisplay: 'long', maximumSignificantDigits: lang === 'zh' ? 4 : 3 }).format(value);
}

/** For the axis of a chart. */
export const short = value => new Intl.NumberFormat(lang === 'zh' ? 'zh-CN' : 'en-US', { notation: 'compact', maximumSignificantDigits: 3 }).format(value);

export function duration(seconds) {
  if (seconds < 1) return L(`${Math.round(seconds * 1000)} ms`, `${Math.round(seconds * 1000)} 毫秒`);
  if (seconds < 100) return L(`${Math.round(seconds)} s`, `${Math.round(seconds)} 秒`);
  const minutes = Math.round(seconds / 60);
  if (minutes < 60) return L(`${minutes} min`, `${minutes} 分钟`);
  const hours = Math.floor(minutes / 60), rest = minutes % 60;
  if (hours < 24) return L(`${hours} h${rest ? ` ${rest} min` : ''}`, `${hours} 小时${rest ? ` ${rest} 分` : ''}`);
  const days = Math.round(hours / 24);
  return L(`${days} ${one(days, 'day', 'days')}`, `${days} 天`);
}

export const gigabytes = bytes => `${n(bytes / 1e9)} GB`;

// ---------------------------------------------------------------- times, shown and typed in the zone of the reader

const two = value => String(Math.floor(value)).padStart(2, '0');
const day = at => `${two(at.getMonth() + 1)}-${two(at.getDate())}`;
const hour = (at, withSeconds) => `${two(at.getHours())}:${two(at.getMinutes())}${withSeconds ? ':' + two(at.getSeconds()) : ''}`;

/** How far the reader's clock is ahead of UTC at that time. */
export const zoneOffsetMillis = millis => -new Date(millis).getTimezoneOffset() * 6e4;

function offset(millis) {
  const minutes = zoneOffsetMillis(millis) / 6e4;
  return `${minutes < 0 ? '-' : '+'}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`;
}

/** Europe/Berlin, UTC+01:00 */
export const zone = () => [...new Set([Intl.DateTimeFormat().resolvedOptions().timeZone, 'UTC' + (zoneOffsetMillis(now) ? offset(now) : '')])].filter(Boolean).join(', ');

/** 14:20, with the day before it if that is another one, and so with the year. */
export function clock(millis, withSeconds = false) {
  const at = new Date(millis), today = new Date(now);
  const date = at.getFullYear() !== today.getFullYear() ? `${at.getFullYear()}-${day(at)} ` : day(at) !== day(today) ? `${day(at)} ` : '';
  return date + hour(at, withSeconds);
}

/** For an axis: the time, and at midnight the day. */
export const tick = millis => (hour(new Date(millis)) === '00:00' ? day(new Date(millis)) : hour(new Date(millis)));

const TIME = /(?<!--[\w-]+[ =])\b\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const second = time => Math.floor(Date.parse(time) / 1000);

/** A sentence of a command, with these of its times as pages show them, each once. Other times in it may be what a user wrote. */
export function localizeTimes(text, ...times) {
  const own = times.filter(Boolean).map(second);
  return text.replace(TIME, at => (own.includes(second(at)) ? clock(own.splice(own.indexOf(second(at)), 1)[0] * 1000, true) : at));
}

/** What a command printed, with its times as pages show them; not those that it repeats of its words, or gives to an option. */
export const localizeOutput = (args, text) => localizeTimes(text, ...(text.match(TIME) || []).filter(at => !args.some(each => each.includes(at))));

/** The opposite of `clock`: a time that somebody typed, with its zone, so that it is the same for each server and terminal. Other text stays, such as 1h. */
export function parseLocalTime(text) {
  const today = new Date(now), back = ['today', 'yesterday'].indexOf(text);
  const typed = back >= 0 ? [] : text && /^(?:(?:(\d{4})-)?(\d\d)-(\d\d)(?:[ T]+|$))?(?:(\d\d?):(\d\d)(?::(\d\d)(\.\d+)?)?)?$/.exec(text);
  if (!typed) return text;
  const [, year = today.getFullYear(), month = today.getMonth() + 1, date = today.getDate(), hours = 0, minutes = 0, seconds = 0, fraction = ''] = typed;
  // The command says what is wrong with 02-30 or 25:00.
  if (new Date(year, month - 1, date).getMonth() !== month - 1 || hours > 23 || minutes > 59 || seconds > 59) return text;
  const at = new Date(year, month - 1, date - Math.max(0, back), hours, minutes, seconds);
  return `${at.getFullYear()}-${day(at)}T${hour(at, true)}${fraction}${offset(at)}`;
}

// ---------------------------------------------------------------- how something is: a shape, a word, then a colour

const shapes = {
  wrong: () => s('path', { d: 'M4 1h4l3 3v4l-3 3H4L1 8V4z' }),
  late: () => s('path', { d: 'M6 1.2 11.4 11H.6z' }),
  rest: () => [s('rect', { x: 2, y: 1.5, width: 3, height: 9 }), s('rect', { x: 7, y: 1.5, width: 3, height: 9 })],
  well: () => s('circle', { cx: 6, cy: 6, r: 3.25 }),
  none: () => s('rect', { x: 1, y: 5.25, width: 10, height: 1.5 }),
};
export const shape = kind => s('svg.shape.' + kind, { viewBox: '0 0 12 12', 'aria-hidden': 'true' }, shapes[kind]());
export const state = (kind, ...args) => h('span.state.' + kind, {}, shape(kind), h('span', {}, ...args));

// ---------------------------------------------------------------- commands

/** A word as a shell takes it, also with quotes, line breaks and characters that a terminal would obey. */
function shellQuote(text) {
  if (/^[\w@%+=:,./-]+$/.test(text)) return text;
  if (/^[\x20-\x7e]+$/.test(text) && text.includes("'") && !/["$`\\!]/.test(text)) return `"${text}"`;
  if (!/[\u0000-\u001f\u007f-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/.test(text)) return `'${text.replaceAll("'", `'\\''`)}'`;
  const escaped = [...text].map(c => {
    if (c === '\\' || c === "'") return '\\' + c;
    const code = c.codePointAt(0);
    if (code < 32 || code === 127) return '\\x' + code.toString(16).padStart(2, '0');
    return /[\u0080-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/.test(c) ? '\\u' + code.toString(16).padStart(4, '0') : c;
  });
  return `$'${escaped.join('')}'`;
}

/** An option with what somebody typed: a value that begins with '-' must not be read as the next option. */
export const option = (key, value) => (value.startsWith('-') ? [`${key}=${value}`] : [key, value]);

/** What a user named, as the last words: if one begins with '-', they come after what says that no options follow. */
export const positional = (...texts) => (texts.some(text => text.startsWith('-')) ? ['--', ...texts] : texts);

export const commandLine = args => args.map(shellQuote).join(' ');

export function copyButton(text) {
  return h('button.copy', { type: 'button', onclick: async event => {
    const button = event.currentTarget; // The one on the page: a refresh gives it the deed of another one.
    try { await navigator.clipboard.writeText(text()); button.textContent = L('Copied', '已复制'); }
    catch { getSelection().selectAllChildren(button.previousElementSibling); button.textContent = L('Selected', '已选中'); }
    setTimeout(() => { button.textContent = L('Copy', '复制'); }, 1600);
  } }, L('Copy', '复制'));
}

/** Commands speak English. On a Chinese page what one said is marked as that, below the page's own sentence. */
export const quoted = text => text && L(text, h('span.quoted', {}, '命令的原话：', h('code', { lang: 'en' }, text)));

/** The command that prints what is on the page. */
export const command = (...args) => h('p.command', {}, h('code', {}, commandLine(args)), copyButton(() => commandLine(args)));

// ---------------------------------------------------------------- tables

/**
 * columns: { en, zh, num, less, wide, long, acts }. A row is a list of cells. Where room is short `less` ones are left out. On a phone a row of
 * four or more, or with a `long` one, is its name and below it the figures, three to a line; where one line is enough, the titles stand once, above.
 */
export function table(columns, rows, label) {
  const title = c => L(c.en, c.zh), shown = columns.slice(1).filter(c => !c.less && !c.wide && !c.long && !c.acts);
  const kind = c => (c.num ? '.num' : '') + (c.less ? '.less' : '') + (c.wide || c.long ? '.wide' : '') + (c.long ? '.long' : '') + (c.acts ? '.row-actions' : '') + (shown.indexOf(c) % 3 === 0 ? '.first' : '');
  return h('div.scroll', {}, h('table' + (columns.length < 5 ? '.few' : '') + (columns.length > 3 || columns.some(c => c.long) ? '.broad' : '') + (shown.length <= 3 ? '.brief' : '') + (shown.length === 1 && !columns.some(c => c.acts) ? '.single' : ''), { role: 'table', 'aria-label': label },
    h('thead', { role: 'rowgroup' }, h('tr', { role: 'row' }, columns.map(c => h('th' + kind(c), { role: 'columnheader', scope: 'col' }, title(c))))),
    h('tbody', { role: 'rowgroup' }, rows.map(row => h('tr', { role: 'row' }, row.map((cell, i) =>
      h('td' + kind(columns[i]), { role: 'cell', 'data-title': i ? title(columns[i]) : null }, cell)))))));
}
