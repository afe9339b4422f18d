// Pretty-prints JSON message bodies. Only whitespace between tokens changes, so large numbers, escapes, key order and duplicate keys are preserved.

/** Indentation grows with the depth, so a deeply nested body could expand to gigabytes. */
const OUTPUT_MAX = 8 << 20;

/** Returns the indented text, or null if the text is not a JSON object or array, or is too large to indent. */
export function formatJson(text) {
  if (!/^\s*[{[]/.test(text)) return null;
  try { JSON.parse(text); } catch { return null; } // Validation only: the parsed value has rounded numbers.
  let out = '', depth = 0, previous = '';
  for (let at = 0; at < text.length; at++) {
    const c = text[at];
    if (' \t\r\n'.includes(c)) continue;
    const opened = previous === '{' || previous === '[', closes = c === '}' || c === ']';
    if (opened) depth++;
    if (closes) depth--;
    if (opened !== closes || previous === ',') out += '\n' + '  '.repeat(depth);
    const start = at;
    if (c === '"') for (at++; text[at] !== '"'; at++) if (text[at] === '\\') at++;
    out += c === ':' ? ': ' : text.slice(start, at + 1);
    if (out.length > OUTPUT_MAX) return null;
    previous = c;
  }
  return out;
}
