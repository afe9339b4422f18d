// Checks the links of the built pages. VitePress checks neither anchors nor navigation links.
import fs from 'node:fs';
import { base } from './site.js';

const ORIGIN = 'http://site.invalid';
const files = new Set(fs.readdirSync('dist', { recursive: true }));
const pages = new Map([...files].filter((file) => file.endsWith('.html')).map((file) => [file, fs.readFileSync(`dist/${file}`, 'utf8')]));

function exists({ pathname, hash }) {
  const file = decodeURI(pathname).replace(/\/$/, '/index.html').slice(base.length);
  return pathname.startsWith(base) && files.has(file)
    && (!hash || pages.get(file)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`));
}

for (const [page, html] of pages) {
  if (page.startsWith('javadoc/')) continue;
  for (const [, link] of html.matchAll(/<(?:a|img|link|script)\b[^>]* (?:href|src)="([^"]*)"/g)) {
    const url = new URL(link, ORIGIN + base + page);
    if (url.origin === ORIGIN && !exists(url)) {
      console.error(`Dead link in ${page}: ${link}`);
      process.exitCode = 1;
    }
  }
}
