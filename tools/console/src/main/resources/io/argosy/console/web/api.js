// Requests to the console server.

import { L, localizeOutput, setServerTime } from './components.js';
import { call } from './session.js';

export async function get(path, query) {
  const text = query && String(new URLSearchParams(query));
  const json = await call(path + (text ? '?' + text : ''));
  if (json.now) setServerTime(json.now);
  return json;
}

export async function runCommand(words) {
  try {
    const json = await call('run', { method: 'POST', body: JSON.stringify({ words: words.slice(1) }) });
    return json.error ? { exitCode: 1, out: '', err: json.error } : json.running ? json : { ...json, out: localizeOutput(words, json.out), err: localizeOutput(words, json.err) };
  } catch {
    return { exitCode: 1, out: '', err: L('The console server is not responding. Check whether the command took effect before you retry.', '控制台没有应答。重试之前请先确认是否已经执行。') };
  }
}
