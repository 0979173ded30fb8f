// Type-checks the TypeScript blocks of the manual and the README, and runs them in a page with the real daemon.
// The blocks of a file form one program. In a line `expression; // → value`, the two must be equal.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import ts from 'typescript';
import { build } from 'vite';

import { startDaemon } from '../support/daemon.mjs';
import { policy, rules } from '../support/sharing.mjs';
import { launch } from './harness/chromium.mjs';
import { checkout, scratchFolder } from './harness/programs.mjs';
import { startSite } from './harness/site.mjs';

process.setMaxListeners(30); // Each hub ends with the process.

const library = join(checkout, 'bindings/js');

// What the page runs after the blocks of a file.
const endings = {
  'README.md': '',
  'bindings/js/README.md': `order.get()?.lines; // → ['tea', 'jam']`,
  'docs/web.md': `
    import { renderToStaticMarkup } from 'react-dom/server';
    await db.synced();
    renderToStaticMarkup(<Orders />); // → '<button>Ring twice</button> 0 to sync'
    await logOut(); // → true`,
  'docs/apps/web-sharing.md': `
    import { renderToStaticMarkup } from 'react-dom/server';
    renderToStaticMarkup(<Boards />); // → '<p>' + name + ': owner</p>'
    renderToStaticMarkup(<Photo reference={reference} />); // → '<progress value="10" max="10"></progress>'
    renderToStaticMarkup(<EditButton id="comment/bob/1" />); // → ''`,
  'docs/apps/rich-text.md': `
    import { createRoot } from 'react-dom/client';
    const root = document.body.appendChild(document.createElement('div'));
    createRoot(root).render(<Body id="body/7" />);
    while (!root.textContent) await new Promise(requestAnimationFrame);
    root.querySelector('.tiptap p')?.textContent; // → 'Red wild tulips'`,
  'docs/apps/frameworks.md': `
    import { createApp, h, nextTick, ref } from 'vue';
    const [id, root] = [ref('order/7'), document.createElement('div')];
    const app = createApp({
      setup() {
        const order = useValue<Order>(shop, id);
        return () => h('p', order.value?.status);
      },
    });
    app.mount(root);
    const statuses: unknown[] = [];
    const unsubscribe = valueOf<Order>(shop, 'order/7').subscribe((order) => statuses.push(order?.status));
    root.textContent; // → 'open'
    shop.doc('order/7').mergeExisting({ status: 'paid' });
    await nextTick().then(() => root.textContent); // → 'paid'
    id.value = 'order/8';
    await nextTick().then(() => root.textContent); // → ''
    shop.doc('order/8').put({ status: 'new', total: 1 });
    await nextTick().then(() => root.textContent); // → 'new'
    app.unmount();
    unsubscribe();
    shop.erase('order/7');
    statuses; // → ['open', 'paid']`,
};
// The examples of the last release must keep working, too.
for (const page of ['web', 'rich_text', 'frameworks', 'summary'])
  endings[`tests/releases/79eb2261/js/${page}.txt`] = '';

function programOf(file) {
  const blocks = readFileSync(join(checkout, file), 'utf8').matchAll(/^```tsx?\n(.*?)^```$/gms);
  const code = [...blocks].map(([, block]) => block).join('') + endings[file];
  return `const pairs: unknown[][] = [];
    ${code.replace(/^(.*); \/\/ → (.*)$/gm, 'pairs.push([$1, $2]);')}
    Object.assign(window, { pairs });
    export {};`;
}

/** `hub` is the address of a hub for development. */
function newProject(hub) {
  const root = scratchFolder();
  mkdirSync(join(root, 'node_modules'));
  symlinkSync(library, join(root, 'node_modules/syncline'));
  for (const name of 'react react-dom @types @codemirror @tiptap yjs vue svelte kysely'.split(' '))
    symlinkSync(join(library, 'node_modules', name), join(root, 'node_modules', name));
  const pages = Object.keys(endings).map((file, number) => {
    writeFileSync(join(root, `${number}.tsx`), programOf(file).replace('127.0.0.1:7947', hub));
    writeFileSync(
      join(root, `${number}.html`),
      `<!doctype html><script type="module" src="/${number}.tsx"></script>`,
    );
    return join(root, String(number));
  });
  return { root, pages };
}

test('the examples of the manual have the right types, and do what they say', async (t) => {
  const daemon = await startDaemon('--dev');
  t.after(daemon.stop);
  const { root, pages } = newProject(daemon.address);
  const settings = {
    strict: true,
    target: 'es2022',
    module: 'preserve',
    jsx: 'react-jsx',
    types: [],
    skipLibCheck: true,
  };
  const program = ts.createProgram(
    pages.map((page) => `${page}.tsx`),
    ts.convertCompilerOptionsFromJson(settings, root).options,
  );
  assert.equal(ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), ts.createCompilerHost({})), '');

  await build({
    root,
    logLevel: 'error',
    build: { rolldownOptions: { input: pages.map((page) => `${page}.html`) } },
  });
  const browser = await launch();
  t.after(() => browser.close());
  let compared = 0;
  for (const [number, file] of Object.keys(endings).entries()) {
    const site = await startSite({
      root: join(root, 'dist'),
      ...(file === 'docs/apps/web-sharing.md' && { policy, rules }),
    });
    t.after(() => site.stop());
    const page = await browser.context.newPage();
    const failed = new Promise((_, reject) => page.once('pageerror', reject));
    await page.goto(`${site.url}/${number}.html`);
    const pairs = await (await Promise.race([page.waitForFunction(() => window.pairs), failed])).jsonValue();
    for (const [actual, expected] of pairs) assert.deepEqual(actual, expected);
    compared += pairs.length;
    await browser.closeTabs();
  }
  assert.ok(compared > 2, 'the manual has results to compare');
});
