// Measures what a page downloads to use the package without SQL.
import { fileURLToPath } from 'node:url';
import { brotliCompressSync } from 'node:zlib';

import { build } from 'vite';

// bindings/js/module/README.md says how to make room.
export const downloadBytesMax = 900_000;

/** Returns the bytes with brotli: of the module, of the scripts for page and worker, and their total. */
export async function downloadBytes() {
  const input = fileURLToPath(new URL('../dist/index.js', import.meta.url));
  const { output } = await build({
    configFile: false,
    logLevel: 'error',
    build: { write: false, rollupOptions: { input, preserveEntrySignatures: 'strict' } },
  });
  const sizes = { module: 0, scripts: 0 };
  for (const { fileName, code, source } of output) {
    sizes[fileName.endsWith('.wasm') ? 'module' : 'scripts'] += brotliCompressSync(code ?? source).length;
  }
  if (sizes.module === 0) throw new Error("the bundle lacks syncline.wasm, so its size can't be right");
  return { ...sizes, total: sizes.module + sizes.scripts };
}
