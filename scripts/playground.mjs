/** Bundles the playground into one HTML file, which works without a server. */

import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

const hashOf = (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/** Writes playground.html into `folder`. `licensesOf` returns the licences of the packages among some files. */
export async function bundlePlayground(root, folder, licensesOf) {
  const view = join(root, 'lab/playground/view');
  const { outputFiles, metafile } = await build({
    entryPoints: [join(view, 'main.tsx'), join(view, 'playground.css')],
    outdir: folder,
    absWorkingDir: root,
    tsconfig: join(view, 'tsconfig.json'),
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    logLevel: 'warning',
    metafile: true,
    write: false,
  });
  const textOf = (ending) => outputFiles.find(({ path }) => path.endsWith(ending)).text;
  // esbuild escapes `</script` and `</style` in both texts.
  const [script, style] = [textOf('.js'), textOf('.css')];
  const policy = `default-src 'none'; script-src ${hashOf(script)}; style-src ${hashOf(style)}; img-src data:; base-uri 'none'; form-action 'none'`;
  const head = `<meta http-equiv="Content-Security-Policy" content="${policy}" />
<style>${style}</style>
<script type="module">${script}</script>
</head>`;
  const licenses = [
    readFileSync(join(root, 'LICENSE'), 'utf8'),
    licensesOf(Object.keys(metafile.inputs)),
  ];
  const page = readFileSync(join(view, 'playground.html'), 'utf8').replace('</head>', () => head);
  writeFileSync(join(folder, 'playground.html'), `${page}<!--\n${licenses.join('\n')}-->\n`);
}
