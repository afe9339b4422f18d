import fs from 'node:fs';
import { base } from '../site.js';

/** Turns each section of a documentation index into a group of the sidebar. */
function sidebar(index) {
  return fs.readFileSync(`pages/${index}`, 'utf8').split(/^## /m).slice(1).map((section) => ({
    text: section.split('\n')[0],
    collapsed: true,
    items: [...section.matchAll(/\[([^\]]+)\]\(([^)]+)\)/g)].map(([, text, link]) => ({ text, link })),
  }));
}

// VitePress sends the source text of the next two functions to the browser, so they must be self-contained.

/** Splits Chinese into characters and pairs. Intl.Segmenter would split a word differently in a query and in a sentence. */
function tokenize(text) {
  return [...text.matchAll(/(\p{sc=Han})(?=(\p{sc=Han})?)|(?:(?!\p{sc=Han})[\p{L}\p{N}])+/gu)]
    .flatMap(([word, first, second]) => (second ? [first, first + second] : [word]));
}

/** Ranks pages for users above pages for contributors. */
function boostDocument(id) {
  return /\/(adr|internals|project)\//.test(id) ? 0.3 : 1;
}

function configureMarkdown(markdown) {
  markdown.disable('emoji');
  const { renderer: { rules }, utils } = markdown;
  const fence = rules.fence;
  rules.fence = (tokens, index, ...rest) => (tokens[index].info === 'mermaid'
    ? `<Diagram source="${utils.escapeHtml(tokens[index].content)}" />`
    : fence(tokens, index, ...rest));
  // Vue would evaluate the text between double braces.
  for (const name of ['text', 'code_inline']) {
    const render = rules[name];
    rules[name] = (...args) => render(...args).replaceAll('{{', '&#123;&#123;');
  }
}

// The target keeps the router of VitePress from handling the link.
const javadoc = { text: 'Javadoc', link: '/javadoc/index.html', target: '_self' };

export default {
  title: 'Argosy',
  description: 'A Raft-replicated message broker for Apache Kafka and Apache RocketMQ clients',
  base,
  srcDir: 'pages',
  outDir: 'dist',
  metaChunk: true,
  ignoreDeadLinks: 'localhostLinks',
  router: { prefetchLinks: false },
  // The search indexes are large, but load only when a reader searches.
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  markdown: {
    // Angle brackets and braces are text, and headings have the same anchors as on GitHub.
    html: false,
    attrs: { disable: true },
    anchor: { slugify: (heading) => heading.trim().toLowerCase().replace(/[^\p{L}\p{N}_ -]/gu, '').replaceAll(' ', '-') },
    config: configureMarkdown,
  },
  themeConfig: {
    // Not every page has a translation, so the language menu leads to the index.
    i18nRouting: false,
    search: {
      provider: 'local',
      options: {
        miniSearch: { options: { tokenize }, searchOptions: { boostDocument } },
        locales: {
          zh: {
            translations: {
              button: { buttonText: '搜索', buttonAriaLabel: '搜索' },
              modal: { noResultsText: '没有找到', footer: { selectText: '选择', navigateText: '切换', closeText: '关闭' } },
            },
          },
        },
      },
    },
  },
  locales: {
    root: {
      label: 'English',
      lang: 'en',
      themeConfig: { nav: [{ text: 'Why Argosy', link: '/project/' }, javadoc], sidebar: sidebar('index.md') },
    },
    zh: {
      label: '中文',
      lang: 'zh-CN',
      themeConfig: {
        nav: [{ text: '为什么选择 Argosy', link: '/zh/project/' }, javadoc],
        sidebar: sidebar('zh/index.md'),
        outline: { label: '本页内容' },
        docFooter: { prev: '上一页', next: '下一页' },
        sidebarMenuLabel: '目录',
        returnToTopLabel: '回到顶部',
        darkModeSwitchLabel: '外观',
      },
    },
  },
};
