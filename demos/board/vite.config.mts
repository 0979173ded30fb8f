// Your own app needs none of this. The example has no packages of its own: it takes `syncline`, and all that it
// imports besides, from bindings/js.
import { fileURLToPath } from 'node:url';
import type { UserConfig } from 'vite';

const here = fileURLToPath(new URL('.', import.meta.url));
const library = fileURLToPath(new URL('../../bindings/js/package.json', import.meta.url));

export default {
  cacheDir: '../../build/web-demo/cache',
  build: { outDir: '../../build/web-demo/site', emptyOutDir: true, chunkSizeWarningLimit: 1000 },
  plugins: [
    {
      name: 'packages-of-the-library',
      enforce: 'pre',
      resolveId(id, importer, options) {
        return importer?.startsWith(here) && /^[@a-z][^:]*$/.test(id)
          ? this.resolve(id, library, options)
          : null;
      },
    },
  ],
} satisfies UserConfig;
