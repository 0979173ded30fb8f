// The options of open(), and their checks.
import { SynclineError } from '../core/errors.js';
import { checked } from '../core/options.js';

/** Returns the user's token. It is called for each connection, and before the token expires. */
export type TokenSource = () => string | Promise<string>;

/** All tabs of a database share one connection, so give them the same `hub` and `cluster`. */
export interface OpenOptions {
  /** The `sub` of the user's tokens. Each user has separate data on the device. Required with `token`. */
  user?: string | undefined;
  /** The daemon's address, such as `wss://hub.example`. In a page it may be relative. */
  hub?: string | URL | undefined;
  token?: string | TokenSource | undefined;
  /** The daemon's `--cluster`. The default is `default`. */
  cluster?: string | undefined;
  /**
   * The prefixes of the keyspaces whose edits a database judges, such as `['customer/']`. Give all tabs the same. The
   * hub lets a device without them only read there.
   */
  judged?: readonly string[] | undefined;
  /** Has the effect of setOnline() before the first connection. */
  online?: boolean | undefined;
  /** With `memory`, nothing is stored or shared between tabs. Only synced changes outlive the database. */
  storage?: 'disk' | 'memory' | undefined;
  /** Opens damaged data with the part that is intact, and gives up the rest. `status.lost` then says so. */
  recover?: boolean | undefined;
  /** In browsers: whether to ask for protection from eviction, which Firefox asks the user. Default true. */
  persist?: boolean | undefined;
  /** In Node: the folder for the data. The default is `syncline-data`. */
  directory?: string | undefined;
  /** The address of `syncline.wasm`, if your bundler doesn't find it. */
  wasmUrl?: string | URL | undefined;
  /** `syncline.wasm` as a `WebAssembly.Module`, for hosts that forbid compiling it. Replaces `wasmUrl`. */
  wasmModule?: object | undefined;
  /** The address of `syncline/worker.js`, if your bundler doesn't find it. */
  workerUrl?: string | URL | undefined;
  /** In browsers: whether the browser asks before it leaves a page with unsaved changes. Default true. */
  askBeforeLeaving?: boolean | undefined;
  /**
   * The milliseconds between two messages while nothing changes, from 1,000 to 3,600,000. Keep it below the timeout of
   * your proxy. The default is 50,000.
   */
  idleInterval?: number | undefined;
}

const OPTION_NAMES = [
  'user',
  'hub',
  'token',
  'cluster',
  'judged',
  'storage',
  'directory',
  'wasmUrl',
  'wasmModule',
  'workerUrl',
  'idleInterval',
] as const;

/** Who connects to which hub. It is plain data, so that a worker can receive it. */
export interface Identity {
  readonly hub: string | undefined;
  readonly cluster: string;
  /** The name that the hub derives from the token. */
  readonly name: string;
  /** The option `judged`. */
  readonly judged?: readonly string[];
  /** The option `idleInterval`. */
  readonly idleMs?: number;
}

const NAME_BYTES_MAX = 255;
const PEER_PATH = '/v1/peer';

function invalid(message: string): SynclineError {
  return new SynclineError('invalid_argument', message);
}

function checkName(what: string, value: unknown): void {
  // Half a surrogate pair has no UTF-8, so two such names could share their data.
  if (typeof value !== 'string' || value === '' || /\p{Surrogate}/u.test(value))
    throw invalid(`${what} must be a well-formed string that isn't empty`);
  if (new TextEncoder().encode(value).length > NAME_BYTES_MAX)
    throw invalid(`${what} has more than ${String(NAME_BYTES_MAX)} bytes: choose a shorter one`);
}

function peerUrl(hub: string | URL, base: string | undefined): string {
  const advice = `the hub's address "${String(hub)}" isn't valid: write it like wss://hub.example`;
  let url: URL;
  try {
    url = new URL(hub, base);
  } catch {
    throw invalid(advice);
  }
  if (hub === '' || !/^(ws|http)s?:$/.test(url.protocol)) throw invalid(advice);
  const path = url.pathname.replace(/\/+$/, '');
  const scheme = url.protocol.replace('http', 'ws');
  return `${scheme}//${url.host}${path.endsWith(PEER_PATH) ? path : path + PEER_PATH}${url.search}`;
}

/** Throws `invalid_argument` for an unknown name, and for a switch that is no boolean. */
export function checkOptions(options: OpenOptions): void {
  checked(options, OPTION_NAMES, ['online', 'recover', 'persist', 'askBeforeLeaving']);
}

/** Returns a text that differs for each database and user. Throws `invalid_argument` for a bad name. */
export function storageKey(name: string, user: string | undefined): string {
  checkName('the name of the database', name);
  if (user !== undefined) checkName('the option `user`', user);
  return `syncline/${encodeURIComponent(name)}/${encodeURIComponent(user ?? '')}`;
}

function idlePaceOf({ idleInterval: idleMs }: OpenOptions): Pick<Identity, 'idleMs'> {
  if (idleMs === undefined) return {};
  if (Number.isFinite(idleMs) && idleMs >= 1_000 && idleMs <= 3_600_000) return { idleMs };
  throw invalid('the option `idleInterval` must be a number of milliseconds from 1,000 to 3,600,000');
}

/** Checks the options. `base` resolves a relative address of the hub. Throws `invalid_argument`. */
export function identityOf(options: OpenOptions, base?: string): Identity {
  const { user, hub, token, cluster = 'default' } = options;
  checkName('the option `cluster`', cluster);
  if (![undefined, 'disk', 'memory'].includes(options.storage))
    throw invalid(`the option \`storage\` is "${String(options.storage)}": choose "disk" or "memory"`);
  if (!['undefined', 'string', 'function'].includes(typeof token))
    throw invalid('the option `token` must be a string, or a function that returns one');
  if (token !== undefined && user === undefined)
    throw invalid('the option `token` needs the option `user`: set it to the `sub` of the token');
  const judged: unknown = options.judged ?? [];
  if (!Array.isArray(judged) || !judged.every((prefix) => typeof prefix === 'string'))
    throw invalid("the option `judged` must be an array of prefixes, such as ['customer/']");
  // The daemon's own tokens name a caller directly. Users with a JWT have a namespace of their own.
  const isDaemonToken = typeof token === 'string' && token.startsWith('syncline_');
  return {
    hub: hub === undefined ? undefined : peerUrl(hub, base),
    cluster,
    name: user === undefined ? '' : isDaemonToken ? user : `user:${user}`,
    judged: [...judged],
    ...idlePaceOf(options),
  };
}

/** Returns a function that gets the token of the options, or undefined if they have none. */
export function tokenFetcher({ token }: OpenOptions): () => Promise<string | undefined> {
  return async () => {
    if (token === undefined) return undefined;
    const fetched: unknown = typeof token === 'function' ? await token() : token;
    if (typeof fetched !== 'string')
      throw invalid(`the token function returned ${typeof fetched}, not a string`);
    return fetched.trim();
  };
}
