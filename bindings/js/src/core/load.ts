// Compiles the module, and starts instances of it with the few services that it needs from its host.
import { assetAdvice, packagedModule } from './assets.js';
import { Core } from './core.js';
import { textAt } from './decoder.js';
import { invalidArgument, reportUncaught, SynclineError } from './errors.js';
import { Heap } from './items.js';

const logLevels = ['debug', 'info', 'warning', 'error'] as const;
export type LogLevel = (typeof logLevels)[number];

export interface CoreOptions {
  /** Gets the log of all replicas, and must not call them. By default, warnings and errors go to the console. */
  log?: (level: LogLevel, text: string) => void;
  /** Returns the milliseconds since 1970. */
  wallClock?: () => number;
  /** Returns the milliseconds of a clock that never goes back. */
  monotonicClock?: () => number;
}

/** Returns the address of the page, or undefined on a server. */
export function pageUrl(): string | undefined {
  return (globalThis as { location?: { href: string } }).location?.href;
}

/** Returns the address of the packaged module. */
export function moduleUrl(): URL {
  return new URL(packagedModule(), pageUrl());
}

/** Returns the option `wasmModule`. Throws `invalid_argument` unless it is a compiled module. */
export function checkedModule(given: unknown): WebAssembly.Module {
  if (given instanceof WebAssembly.Module) return given;
  throw invalidArgument('a WebAssembly.Module as the option `wasmModule`', given);
}

/** Compiles the module from its bytes or its address. Fails with `network` or `unsupported`. */
export async function compile(
  source: string | URL | BufferSource = moduleUrl(),
): Promise<WebAssembly.Module> {
  const content = typeof source === 'string' || source instanceof URL ? await download(source) : source;
  try {
    if (!('headers' in content)) return await WebAssembly.compile(content);
    // Only this type may be compiled while it arrives, and some servers don't know it.
    if (content.headers.get('content-type') === 'application/wasm') {
      return await WebAssembly.compileStreaming(content);
    }
    return await WebAssembly.compile(await content.arrayBuffer());
  } catch (cause) {
    throw new SynclineError(
      cause instanceof TypeError ? 'network' : 'unsupported', // A download that breaks off gives a TypeError.
      `syncline.wasm can't be compiled (${String(cause)}): check that the server sends this file, and that ` +
        `a Content Security Policy allows 'wasm-unsafe-eval'`,
      { cause },
    );
  }
}

async function download(url: string | URL): Promise<Response> {
  const failure = (reason: string, cause?: unknown) =>
    new SynclineError('network', `${String(url)} can't be loaded (${reason}): ${assetAdvice('wasmUrl')}`, {
      cause,
    });
  const response = await fetch(url).catch((cause: unknown) => {
    throw failure(String(cause), cause);
  });
  if (!response.ok) throw failure(`the server answered ${response.status}`);
  // The server of a single-page app answers each unknown path with the page.
  if (response.headers.get('content-type')?.startsWith('text/html'))
    throw failure('the server answered HTML');
  return response;
}

/** Starts an instance with its own memory. */
export async function instantiate(module: WebAssembly.Module, options: CoreOptions = {}): Promise<Core> {
  const host = new Host(options);
  return host.start(await WebAssembly.instantiate(module, host.imports()));
}

function logToConsole(level: LogLevel, text: string): void {
  if (level === 'warning') console.warn(`syncline: ${text}`);
  if (level === 'error') console.error(`syncline: ${text}`);
}

// The result of a system call for a file that doesn't exist.
const badFile = 8;

class Host {
  readonly #options: CoreOptions;
  #heap!: Heap;
  #core!: Core;
  // What the module has printed. It does so only before it aborts.
  #printed = '';

  constructor(options: CoreOptions) {
    this.#options = options;
  }

  start({ exports }: WebAssembly.Instance): Core {
    this.#heap = new Heap(exports.memory as WebAssembly.Memory);
    (exports._initialize as () => void)();
    return (this.#core = new Core(exports, this.#heap));
  }

  imports(): WebAssembly.Imports {
    const { wallClock = () => Date.now(), monotonicClock = () => performance.now() } = this.#options;
    return {
      host: {
        now: (isWallTime: number) => (isWallTime ? wallClock() : monotonicClock()),
        log: (level: number, at: number, size: number) => {
          this.#log(logLevels[level] ?? 'error', textAt(this.#heap.bytes, at, at + size));
        },
        parse_double: (at: number, size: number) => Number(textAt(this.#heap.bytes, at, at + size)),
        write: () => this.#core.runWriter(),
        events_queued: () => this.#core.events?.queued(),
      },
      env: { emscripten_notify_memory_growth: () => this.#heap.follow() },
      wasi_snapshot_preview1: {
        random_get: (at: number, size: number) => {
          crypto.getRandomValues(this.#heap.bytes.subarray(at, at + size));
          return 0;
        },
        environ_sizes_get: (count: number, size: number) => {
          this.#heap.view.setUint32(count, 0);
          this.#heap.view.setUint32(size, 0);
          return 0;
        },
        environ_get: () => 0,
        fd_write: (_file: number, pieces: number, count: number, written: number) => {
          this.#heap.view.setUint32(written, this.#print(pieces, count), true);
          return 0;
        },
        fd_read: () => badFile,
        fd_seek: () => badFile,
        fd_close: () => badFile,
        proc_exit: () => {
          throw new Error('it has exited');
        },
      },
    };
  }

  // Logs each complete line, and returns the size of all pieces.
  #print(pieces: number, count: number): number {
    const { bytes, view } = this.#heap;
    let total = 0;
    for (let piece = pieces; piece < pieces + 8 * count; piece += 8) {
      const at = view.getUint32(piece, true);
      const size = view.getUint32(piece + 4, true);
      this.#printed += textAt(bytes, at, at + size);
      total += size;
    }
    const lines = this.#printed.split('\n');
    this.#printed = lines.pop() ?? '';
    for (const line of lines) this.#log('error', line);
    return total;
  }

  #log(level: LogLevel, text: string): void {
    try {
      (this.#options.log ?? logToConsole)(level, text);
    } catch (thrown) {
      reportUncaught(thrown); // It must not pass through the module.
    }
  }
}
