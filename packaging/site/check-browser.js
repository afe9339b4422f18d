// Tests the built site in Chromium at the width of a phone, and saves screenshots in screenshots/.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { chromium } from 'playwright-core';
import { serve } from './site.js';

const PHONE = { width: 375, height: 750 };

const server = await serve();
const home = server.resolvedUrls.local[0];
const browser = await chromium.launch({
  executablePath: process.argv[2],
  args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update',
    '--disable-sync', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
});
const page = await browser.newPage({ viewport: PHONE, reducedMotion: 'reduce' });
page.setDefaultTimeout(120_000);
const errors = [];
page.on('pageerror', (error) => errors.push(`${page.url()}: ${error.message}`));
page.on('request', (request) => request.url().startsWith(home) || errors.push(`Request outside the site: ${request.url()}`));

async function open(path) {
  assert.ok((await page.goto(home + path)).ok(), `${path} is missing`);
  await page.waitForFunction(() => document.querySelector('#app').__vue_app__);
}

async function checkLayout(name) {
  await page.screenshot({ path: `screenshots/${name.replaceAll('/', '-')}.png` });
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth) <= PHONE.width, `${name} is wider than a phone`);
}

async function checkSearch(locale, query) {
  const guide = `${locale}guides/retries-and-dlq.html`;
  await open(locale);
  await page.evaluate(() => sessionStorage.clear());
  await page.click('#local-search button');
  await page.fill('#localsearch-input', query);
  const results = page.locator('a.result');
  await results.first().waitFor();
  await checkLayout(`${locale}search`);
  const best = await results.evaluateAll((links) => links.slice(0, 3).map((link) => link.href));
  const rank = best.findIndex((link) => link.startsWith(home + guide));
  assert.ok(rank >= 0, `"${query}" must find ${guide}, but found ${best.join(', ')}`);
  await results.nth(rank).click();
  await page.locator('.vp-doc[class*="retries-and-dlq"]').waitFor();
  await checkLayout(guide);
  console.log(`"${query}" finds ${guide} as result ${rank + 1}.`);
}

async function checkDiagrams() {
  const paths = fs.readdirSync('pages', { recursive: true })
    .filter((file) => file.endsWith('.md') && fs.readFileSync(`pages/${file}`, 'utf8').includes('```mermaid'))
    .map((file) => file.replace(/md$/, 'html'));
  assert.ok(paths.length > 0, 'No page has a diagram');
  for (const path of paths) {
    await open(path);
    await page.locator('.diagram > svg').first().scrollIntoViewIfNeeded();
    await page.waitForFunction(() => !document.querySelector('pre.diagram'));
    await checkLayout(path);
  }
  console.log(`The diagrams of ${paths.length} pages are drawn.`);
}

try {
  await checkSearch('', 'dead letter');
  await checkSearch('zh/', '死信');
  await checkDiagrams();
  for (const path of ['project/index.html', 'reference/alerts.html']) {
    await open(path);
    await checkLayout(path);
  }
  await page.click('.VPNavBarHamburger');
  await page.click('.VPNavScreen a:has-text("Javadoc")');
  await page.getByRole('link', { name: 'io.argosy.client', exact: true }).waitFor();
  assert.deepEqual(errors, []);
} catch (error) {
  console.error(`The check failed on ${page.url()}`);
  throw error;
} finally {
  await browser.close();
  await server.close();
}
