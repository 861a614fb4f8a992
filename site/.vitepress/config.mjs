import { PAGES } from '../pages.mjs';
import { sidebar } from '../sidebar.mjs';

/** The pages link to the anchors that GitHub makes. */
const slugify = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

/** Keeps Vue from reading double braces in inline code. */
function keepInlineCode({ renderer, utils }) {
  renderer.rules.code_inline = (tokens, at) =>
    `<code v-pre>${utils.escapeHtml(tokens[at].content)}</code>`;
}

export default {
  title: 'hearsay',
  description: 'A replicated database for TypeScript services, on the gossip architecture',
  lang: 'en-GB',
  srcDir: PAGES,
  cacheDir: 'node_modules/.cache',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    html: false,
    linkify: false,
    attrs: { disable: true },
    anchor: { slugify },
    config: keepInlineCode,
  },
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/' },
      { text: 'Quick start', link: '/docs/start/quick-start' },
      // The playground is a file of its own, which the site's router must not load.
      { text: 'Playground', link: '/playground.html', target: '_blank' },
    ],
    sidebar,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            combineWith: 'AND',
            fuzzy: 0.15,
            // The guides come first. VitePress sends this function to the page as text.
            boostDocument: (id) =>
              /\/(start|concepts|coding|operating)\//.test(id)
                ? 3
                : /\/(reference|course)\//.test(id)
                  ? 1.5
                  : 0.5,
          },
        },
      },
    },
  },
};
