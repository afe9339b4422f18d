// Building blocks of all pages: DOM elements, bilingual text, numbers, times, commands and tables.
// Data is never parsed as markup: strings only become text nodes.

// ---------------------------------------------------------------- preferences

const storage = {
  get(key) { try { return localStorage.getItem('argosy.' + key); } catch { return null; } },
  set(key, value) { try { localStorage.setItem('argosy.' + key, value); } catch { /* storage is unavailable, so the preference lasts until a reload */ } },
};
export let lang = storage.get('lang') || (navigator.language.startsWith('zh') ? 'zh' : 'en');
export let theme = storage.get('theme') || 'system';

export function setPreference(what, value) {
  storage.set(what, value);
  if (what === 'lang') lang = value;
  else theme = value;
}

/** The server's time. The browser's clock may be wrong. */
export let now = Date.now();
export function setServerTime(millis) { now = millis; }

// ---------------------------------------------------------------- elements

const SVG = 'http://www.w3.org/2000/svg';

/** Registers the handler through `node.handlers`, so that a refresh can replace it without replacing the node. */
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

// ---------------------------------------------------------------- text

/** Returns the text in the selected language. */
export const L = (en, zh) => (lang === 'zh' ? zh : en);

/** Fills in placeholders: say('{n} wait', '有 {n} 条在等待', { n: b('12') }). A value may be a node or a string. */
export function say(en, zh, parts = {}) {
  return L(en, zh).split(/(\{\w+\})/).map(piece => {
    const place = /^\{(\w+)\}$/.exec(piece);
    return place ? parts[place[1]] : piece;
  });
}

/** The text for a value that does not exist. A dash is only for an unknown value. */
export const noValue = () => L('none', '无');

export const one = (count, single, several) => (count === 1 ? single : several);
export const b = (...text) => h('b', {}, ...text);

/** Renders a resource name. A long name is truncated in the middle, because names often differ at the end. Copying yields the full name. */
export function name(text, href) {
  const letters = [...text], long = letters.length > 28;
  const cut = letters.length - (/[^\x20-\x7e]/.test(letters.slice(-12).join('')) ? 6 : 12); // Non-ASCII characters are assumed to be twice as wide.
  return h((href ? 'a' : 'span') + '.name' + (long ? '.cut' : ''), { href, title: text },
    long ? [h('span.head', {}, letters.slice(0, cut).join('')), h('span.tail', {}, letters.slice(cut).join(''))] : text);
}

/** Allows line breaks after commas and brackets without changing the text that is copied. */
export const breakable = text => text.split(/(?<=[,;&{[])/).flatMap((piece, i) => (i ? [h('wbr'), piece] : [piece]));

// ---------------------------------------------------------------- numbers

const integerFormat = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
/** Formats an integer. An unknown value is shown as a dash. */
export const n = value => (value === null || value === undefined ? '–' : integerFormat.format(value));

export const rate = value => (value === null || value === undefined ? '–' : value > 0 && value < 10 ? value.toFixed(value < 0.1 ? 2 : 1) : n(value));

/** Formats a large number for a sentence: 2.4 million, 241.8万. */
export function big(value) {
  if (value < (lang === 'zh' ? 1e4 : 1e6)) return n(value);
  return new Intl.NumberFormat(lang === 'zh' ? 'zh-CN' : 'en-US', { notation: 'compact', compactDisplay: 'long', maximumSignificantDigits: lang === 'zh' ? 4 : 3 }).format(value);
}

/** Formats a number for a chart axis. */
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

/** Formats a configured duration as the CLI does: in the largest unit that divides it evenly. */
export function exactDuration(millis) {
  const [unit, length] = [['d', 864e5], ['h', 36e5], ['m', 6e4], ['s', 1000]].find(([, each]) => millis % each === 0) ?? ['ms', 1];
  return millis / length + unit;
}

/** Formats a size with a binary unit, as the CLI does. */
export function size(value) {
  if (value === undefined) return '–';
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10)), scaled = value / 1024 ** power;
  return `${scaled.toFixed(power > 0 && scaled < 10 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

// ---------------------------------------------------------------- times, displayed and entered in the browser's time zone

const two = value => String(Math.floor(value)).padStart(2, '0');
const day = at => `${two(at.getMonth() + 1)}-${two(at.getDate())}`;
const hour = (at, withSeconds) => `${two(at.getHours())}:${two(at.getMinutes())}${withSeconds ? ':' + two(at.getSeconds()) : ''}`;

/** The offset of the browser's time zone from UTC at the given time. */
export const zoneOffsetMillis = millis => -new Date(millis).getTimezoneOffset() * 6e4;

function offset(millis) {
  const minutes = zoneOffsetMillis(millis) / 6e4;
  return `${minutes < 0 ? '-' : '+'}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`;
}

/** Europe/Berlin, UTC+01:00 */
export const zone = () => [...new Set([Intl.DateTimeFormat().resolvedOptions().timeZone, 'UTC' + (zoneOffsetMillis(now) ? offset(now) : '')])].filter(Boolean).join(', ');

/** Formats a time as 14:20, preceded by the date if it is not today, and by the year if it is not this year. */
export function clock(millis, withSeconds = false) {
  const at = new Date(millis), today = new Date(now);
  const date = at.getFullYear() !== today.getFullYear() ? `${at.getFullYear()}-${day(at)} ` : day(at) !== day(today) ? `${day(at)} ` : '';
  return date + hour(at, withSeconds);
}

/** Formats an axis label: the time, or the date at midnight. */
export const tick = millis => (hour(new Date(millis)) === '00:00' ? day(new Date(millis)) : hour(new Date(millis)));

const TIME = /(?<!--[\w-]+[ =])\b\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const second = time => Math.floor(Date.parse(time) / 1000);

/** Converts the given timestamps in a server text to local time, each once. Other timestamps may be user data and stay unchanged. */
export function localizeTimes(text, ...times) {
  const own = times.filter(Boolean).map(second);
  return text.replace(TIME, at => (own.includes(second(at)) ? clock(own.splice(own.indexOf(second(at)), 1)[0] * 1000, true) : at));
}

/** Converts the timestamps in a command's output to local time, except for echoed arguments and option values. */
export const localizeOutput = (args, text) => localizeTimes(text, ...(text.match(TIME) || []).filter(at => !args.some(each => each.includes(at))));

/** The inverse of `clock`: converts a typed local time to ISO 8601 with an offset. Other text, such as 1h, is returned unchanged. */
export function parseLocalTime(text) {
  const today = new Date(now), back = ['today', 'yesterday'].indexOf(text);
  const typed = back >= 0 ? [] : text && /^(?:(?:(\d{4})-)?(\d\d)-(\d\d)(?:[ T]+|$))?(?:(\d\d?):(\d\d)(?::(\d\d)(\.\d+)?)?)?$/.exec(text);
  if (!typed) return text;
  const [, year = today.getFullYear(), month = today.getMonth() + 1, date = today.getDate(), hours = 0, minutes = 0, seconds = 0, fraction = ''] = typed;
  // The server reports invalid values such as 02-30 or 25:00.
  if (new Date(year, month - 1, date).getMonth() !== month - 1 || hours > 23 || minutes > 59 || seconds > 59) return text;
  const at = new Date(year, month - 1, date - Math.max(0, back), hours, minutes, seconds);
  return `${at.getFullYear()}-${day(at)}T${hour(at, true)}${fraction}${offset(at)}`;
}

// ---------------------------------------------------------------- status indicators: shape, label and colour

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

/** Quotes an argument for the shell, including quotes, line breaks and terminal control characters. */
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

/** Returns an option with a user-supplied value. A value that begins with '-' must not be parsed as the next option. */
export const option = (key, value) => (value.startsWith('-') ? [`${key}=${value}`] : [key, value]);

/** Returns positional arguments, preceded by '--' if one of them begins with '-'. */
export const positional = (...texts) => (texts.some(text => text.startsWith('-')) ? ['--', ...texts] : texts);

export const commandLine = args => args.map(shellQuote).join(' ');

export function copyButton(text) {
  return h('button.copy', { type: 'button', onclick: async event => {
    const button = event.currentTarget; // Use the button in the document: a refresh may have moved this handler to it from a discarded node.
    try { await navigator.clipboard.writeText(text()); button.textContent = L('Copied', '已复制'); }
    catch { getSelection().selectAllChildren(button.previousElementSibling); button.textContent = L('Selected', '已选中'); }
    setTimeout(() => { button.textContent = L('Copy', '复制'); }, 1600);
  } }, L('Copy', '复制'));
}

/** Server texts are in English. A Chinese page marks them as quotations below its own sentence. */
export const quoted = text => text && L(text, h('span.quoted', {}, '命令的原话：', h('code', { lang: 'en' }, text)));

/** Renders the CLI command that prints the same information as the page. */
export const command = (...args) => h('p.command', {}, h('code', {}, commandLine(args)), copyButton(() => commandLine(args)));

// ---------------------------------------------------------------- tables

/**
 * columns: { en, zh, num, less, wide, long, acts }. A row is a list of cells. Narrow tables hide the `less` columns. On a phone, a row with four or
 * more columns, or with a `long` column, becomes a block: its name, then three values per line. If one line suffices, the headers appear once.
 */
export function table(columns, rows, label) {
  const title = c => L(c.en, c.zh), shown = columns.slice(1).filter(c => !c.less && !c.wide && !c.long && !c.acts);
  const kind = c => (c.num ? '.num' : '') + (c.less ? '.less' : '') + (c.wide || c.long ? '.wide' : '') + (c.long ? '.long' : '') + (c.acts ? '.row-actions' : '') + (shown.indexOf(c) % 3 === 0 ? '.first' : '');
  return h('div.scroll', {}, h('table' + (columns.length < 5 ? '.few' : '') + (columns.length > 3 || columns.some(c => c.long) ? '.broad' : '') + (shown.length <= 3 ? '.brief' : '') + (shown.length === 1 && !columns.some(c => c.acts) ? '.single' : ''), { role: 'table', 'aria-label': label },
    h('thead', { role: 'rowgroup' }, h('tr', { role: 'row' }, columns.map(c => h('th' + kind(c), { role: 'columnheader', scope: 'col' }, title(c))))),
    h('tbody', { role: 'rowgroup' }, rows.map(row => h('tr', { role: 'row' }, row.map((cell, i) =>
      h('td' + kind(columns[i]), { role: 'cell', 'data-title': i ? title(columns[i]) : null }, cell)))))));
}
