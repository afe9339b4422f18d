// Copies the manual, and every file that it links to, into pages/, and rewrites the links for the site.
import fs from 'node:fs';
import path from 'node:path';

const IMAGE = /\.(png|jpg|svg)$/;
// Code comes first, so that comments and links inside code stay unchanged.
const CODE_COMMENT_OR_LINK = /(^ *```.*?^ *```|`[^`]*`)|<!--.*?-->|\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)/gms;
const NOT_SEARCHED = '---\nsearch: false\n---\n';

const root = process.argv[2];
const read = (source) => fs.readFileSync(path.join(root, source), 'utf8');
const isDirectory = (source) => fs.statSync(path.join(root, source)).isDirectory();

/** Maps a path in the repository to a path in pages/. */
function destination(source) {
  if (source === 'README_zh.md') return 'zh/project/index.md';
  const file = source.startsWith('docs/') ? source.slice('docs/'.length) : `project/${source}`;
  if (isDirectory(source)) return `${file}/index.md`;
  if (IMAGE.test(file)) return file;
  return file.endsWith('.md') ? file.replace(/README\.md$/, 'index.md') : `${file.replaceAll('.', '-')}.md`;
}

/** Returns the link's address on the site, and adds its target to the sources. */
function follow(source, link) {
  let target = path.join(path.dirname(source), decodeURI(link)).replace(/\/$/, '');
  if (target.startsWith('..') || !fs.existsSync(path.join(root, target))) {
    console.error(`Dead link in ${source}: ${link}`);
    process.exitCode = 1;
    return link;
  }
  if (fs.existsSync(path.join(root, target, 'README.md'))) target = path.join(target, 'README.md');
  sources.add(target);
  return encodeURI(`/${destination(target)}`);
}

function listing(directory) {
  const items = fs.readdirSync(path.join(root, directory))
    .filter((name) => !/^(\..*|target|node_modules)$/.test(name))
    .map((name) => {
      const heading = name.endsWith('.md') ? read(`${directory}/${name}`).match(/^# (.*)/m)?.[1] : undefined;
      return `- [${heading ?? name}](${follow(`${directory}/README.md`, name)})\n`;
    });
  return `${NOT_SEARCHED}# ${directory}\n\n${items.join('')}`;
}

function content(source) {
  if (isDirectory(source)) return listing(source);
  if (IMAGE.test(source)) return fs.readFileSync(path.join(root, source));
  if (source.endsWith('.md')) {
    return read(source).replace(CODE_COMMENT_OR_LINK, (match, code, link, anchor = '') =>
      link ? `](${follow(source, link)}${anchor})` : code ?? '');
  }
  const language = source.match(/\.(java|go|py|js|sh|xml|yaml)$/)?.[1] ?? 'text';
  return `${NOT_SEARCHED}# ${path.basename(source)}\n\n\`${source}\`\n\n~~~~${language}\n${read(source).trimEnd()}\n~~~~\n`;
}

const manual = fs.readdirSync(path.join(root, 'docs'), { recursive: true }).filter((name) => name.endsWith('.md'));
const sources = new Set(['README.md', 'README_zh.md', ...manual.map((name) => `docs/${name}`)]);
// The loop also visits the sources that follow() adds.
for (const source of sources) {
  const file = path.join('pages', destination(source));
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, content(source));
}
fs.cpSync('node_modules/mermaid/dist/mermaid.min.js', 'pages/public/mermaid.min.js');
