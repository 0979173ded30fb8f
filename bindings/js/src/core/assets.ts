// Finds the files that the package loads while it runs. Bundlers recognise `new URL('...', import.meta.url)`, and
// copy the file.
import { SynclineError } from './errors.js';

export function assetAdvice(option: 'wasmUrl' | 'workerUrl'): string {
  const file = option === 'wasmUrl' ? 'syncline.wasm' : 'worker.js';
  const other = option === 'wasmUrl' ? ', or import it and pass it as `wasmModule`' : '';
  return `serve syncline/${file}, and set the option \`${option}\` to its address${other}`;
}

function locate(option: 'wasmUrl' | 'workerUrl', find: () => URL): string {
  try {
    // Up to version 7, Vite's development server moves our scripts to its cache, and leaves the files behind.
    return String(find()).replace('/node_modules/.vite/', '/node_modules/syncline/dist/');
  } catch {
    throw new SynclineError('network', `the bundle has no import.meta.url: ${assetAdvice(option)}`);
  }
}

export function packagedModule(): string {
  return locate('wasmUrl', () => new URL('../syncline.wasm', import.meta.url));
}

export function packagedWorker(): string {
  return locate('workerUrl', () => new URL('../worker.js', import.meta.url));
}
