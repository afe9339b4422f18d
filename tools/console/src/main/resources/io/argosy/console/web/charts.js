// SVG charts that adapt to the available width. `data-key` is a hash of the data, so a refresh keeps an unchanged chart.

import { L, clock, h, lang, n, now, one, s, short, tick, zoneOffsetMillis } from './components.js';

const keyOf = values => {
  let hash = 0;
  for (const c of JSON.stringify(values)) hash = (Math.imul(hash, 31) + c.codePointAt(0)) | 0;
  return String(hash);
};

export function chart(height, key, label, paint) {
  const box = h('div.chart', { role: 'img', 'aria-label': label, 'data-key': key }, s('svg', { height }));
  let width = 0;
  new ResizeObserver(() => {
    const room = Math.floor(box.clientWidth);
    if (!room || room === width) return;
    width = room;
    box.replaceChildren(s('svg', { width, height, viewBox: `0 0 ${width} ${height}` }, paint(width, height)));
  }).observe(box);
  return box;
}

const path = points => 'M' + points.map(([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`).join('L');

/** Returns the path of a series. A single point between two gaps is drawn as a short line. */
const stroke = run => path(run.length > 1 ? run : [run[0], [run[0][0] + 0.6, run[0][1]]]);

/** Splits a series at null values, which mean that nothing was measured. */
function runs(values, place) {
  const all = [];
  let run = [];
  values.forEach((value, i) => {
    if (value === null) {
      if (run.length) all.push(run);
      run = [];
    } else run.push(place(value, i));
  });
  return run.length ? [...all, run] : all;
}

/**
 * Sparklines for up to a day of values. All share the shortest time range that covers the measurements, because a console that has just started
 * has only a few minutes of data. `en` and `zh` are the labels of that range.
 */
export function sparklines(days) {
  const measured = Math.max(0, ...days.map(day => (day.some(v => v !== null) ? 1 - day.findIndex(v => v !== null) / day.length : 0)));
  const hours = [1, 3, 6, 12].find(each => measured <= each / 24) || 24, en = `${hours} ${one(hours, 'hour', 'hours')}`, zh = `${hours} 小时`;
  return { en, zh, draw: day => spark(day.slice(-day.length * hours / 24), L(`Rate over the last ${en}`, `最近 ${zh}的速率`)) };
}

/** Draws each value one step wide. Periods without measurements are dotted. */
function spark(values, label) {
  const top = Math.max(...values, 1), w = 96, t = 24, step = w / values.length;
  const lines = runs(values, (v, i) => [(i + 1) * step, t - 1 - (v / top) * (t - 3)]).map(run => [[run[0][0] - step, run[0][1]], ...run]);
  return s('svg.spark', { viewBox: `0 0 ${w} ${t}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label, 'data-key': keyOf(values) },
    s('title', {}, label), s('line.unmeasured', { x1: 0, x2: w, y1: t - 1, y2: t - 1 }),
    lines.map(run => [s('path.area', { d: `${path(run)}L${run.at(-1)[0]} ${t}L${run[0][0]} ${t}Z` }), s('path.line', { d: path(run) })]));
}

/** A horizontal bar for a fraction between 0 and 1. `kind` is an optional CSS class. */
export const bar = (share, label, kind = '') => s('svg.bar', { viewBox: '0 0 100 8', preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
  s('rect.rail', { width: 100, height: 8 }), s('rect.part' + (kind && '.' + kind), { width: Math.max(share > 0 ? 1 : 0, Math.min(1, share) * 100), height: 8 }));

/** Returns axis ticks at round hours or minutes of local time. */
function ticks(from, to, most) {
  const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720].map(m => m * 6e4);
  const step = steps.find(each => (to - from) / each <= most) || 864e5;
  const list = [];
  for (let at = Math.ceil((from + zoneOffsetMillis(from)) / step) * step; at <= to + zoneOffsetMillis(to); at += step) list.push(at - zoneOffsetMillis(at - zoneOffsetMillis(from)));
  return list;
}

/** The share of the measured time span that the forecast may add to the chart. */
const FORECAST_SHARE = 0.25;

/** Drops the time before the first measurement, but keeps at least 10 steps. */
function measuredPart(values) {
  const first = values.findIndex(v => v !== null);
  return values.slice(-Math.max(first < 0 ? 0 : values.length - first, 11));
}

/** The visible part of the forecast, as { millis, value }: it ends at the right or the upper edge of the chart. */
function clipForecast(future, last, mostMillis, highest) {
  const rise = future.value - last, share = Math.min(1, mostMillis / (future.seconds * 1000), rise > 0 ? (highest - last) / rise : 1);
  return { millis: share * future.seconds * 1000, value: last + share * rise };
}

/**
 * Lag over time. Both axes follow the measured values; the forecast only adds a margin.
 * future: { seconds, value, text, kind } is the forecast, if there is one. `text` returns the label for the visible end of its line.
 */
export function lagChart(history, stepMillis, future, late, label) {
  const values = measuredPart(history);
  return chart(264, keyOf([values, future, lang, Math.floor(now / 6e4)]), label, (w, height) => {
    const end = now, from = end - (values.length - 1) * stepMillis, past = end - from, ahead = past * (future ? FORECAST_SHARE : 0.04);
    const known = values.filter(v => v !== null), last = known.length ? known.at(-1) : 0;
    const base = height - 28, top = 40, highest = Math.max(...known, 10) * (future?.value > last ? 1 + FORECAST_SHARE : 1);
    const forecast = future && clipForecast(future, last, ahead, highest);
    const x = millis => ((millis - from) / (past + ahead)) * w, y = value => base - (value / highest) * (base - top);
    const lines = runs(values, (v, i) => [x(from + i * stepMillis), y(v)]), here = [x(end), y(last)];
    const kind = late ? '.late' : '', right = w - here[0] > 110 && !(future?.value > last);
    return [
      ticks(from, end + ahead, w / (w < 560 ? 84 : 112)).map(at => x(at) > 18 && x(at) < w - 18 && [
        s('line.grid', { x1: x(at), x2: x(at), y1: top, y2: base }), s('text.axis', { x: x(at), y: height - 8, 'text-anchor': 'middle' }, tick(at))]),
      s('text.axis', { x: 4, y: top - 8 }, short(highest)),
      lines.map(run => s('path.area', { d: `${path(run)}L${run.at(-1)[0]} ${base}L${run[0][0]} ${base}Z` })),
      s('line.base', { x1: 0, x2: w, y1: base, y2: base }),
      lines.map(run => s('path.line' + kind, { d: stroke(run) })),
      future && [
        s('path.future' + (future.kind ? '.' + future.kind : ''), { d: `M${here[0]} ${here[1]}L${x(end + forecast.millis)} ${y(forecast.value)}` }),
        s('text.note' + (future.kind ? '.' + future.kind : ''), { x: w - 2, y: top - 24, 'text-anchor': 'end' }, future.text(forecast))],
      s('circle.end' + kind, { cx: here[0], cy: here[1], r: 4 }),
      right
        ? s('text.note.strong', { x: here[0] + 10, y: Math.max(here[1] - 8, 14) }, n(last))
        : s('text.note.strong', { x: here[0] - 10, y: Math.max(here[1] - 8, 14), 'text-anchor': 'end' }, n(last)),
    ];
  });
}

/** Sums 15-minute buckets into local hours. Some time zones are offset by 30 or 45 minutes. */
export function byHour(quarters) {
  const hours = new Map();
  for (const { from, messages } of quarters) {
    const at = Date.parse(from), full = at - ((at + zoneOffsetMillis(at)) % 36e5);
    hours.set(full, (hours.get(full) || 0) + messages);
  }
  return [...hours].map(([from, messages]) => ({ from, messages }));
}

/** counts: { from, messages } */
export function histogram(counts, label) {
  return chart(200, keyOf(counts), label, (w, height) => {
    const base = height - 24, top = 22, highest = Math.max(...counts.map(c => c.messages), 1), step = w / counts.length;
    const peak = counts.findIndex(c => c.messages === highest), every = Math.ceil(counts.length / (w / 72));
    return [
      counts.map((c, i) => {
        const tall = c.messages ? Math.max(2, (c.messages / highest) * (base - top)) : 0;
        return [s('rect.column' + (i === peak ? '.peak' : ''), { x: i * step + 1, y: base - tall, width: step - 2, height: tall }, s('title', {}, `${clock(c.from)}  ${n(c.messages)}`)),
          i % every === 0 && s('text.axis', { x: i * step + 1, y: height - 6 }, tick(c.from))];
      }),
      s('line.base', { x1: 0, x2: w, y1: base, y2: base }),
      peak >= 0 && s('text.note.strong', { x: Math.max(160, Math.min(w - 2, peak * step + step)), y: top - 8, 'text-anchor': 'end' }, `${n(highest)} ${L('at', '条，')}${lang === 'zh' ? '' : ' '}${clock(counts[peak].from)}`),
    ];
  });
}
