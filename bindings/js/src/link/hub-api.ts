// Calls the hub's HTTP API with the user's token.
import { type ErrorCode, SynclineError } from '../core/errors.js';
import type { HubAccess } from './hub-socket.js';
import { errorOf, messageOf, NO_HUB } from './problem.js';
import { untilAborted } from './until.js';

export type HubLogin = Pick<HubAccess, 'identity' | 'fetchToken'>;

export interface HubRequest {
  readonly method?: string;
  /** What follows `/v1/`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
  readonly signal: AbortSignal | undefined;
  /** The hub's codes that the caller gets as they are. Others become `denied` or `network`. */
  readonly codes?: readonly ErrorCode[];
}

// No answer, and a proxy's answers without its hub. Users meet these daily, so only the cause has the details.
const UNREACHABLE = new Set([0, 502, 503, 504]);

export async function askHub(
  { identity: { hub, name: own }, fetchToken }: HubLogin,
  request: HubRequest,
): Promise<unknown> {
  if (hub === undefined) throw errorOf(NO_HUB);
  const { method, path, query = {}, body, signal, codes } = request;
  const url = new URL(hub.replace('ws', 'http'));
  url.pathname = url.pathname.replace(/peer$/, path);
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
  let refusal: SynclineError;
  let status = 0;
  try {
    const token = await untilAborted(signal, fetchToken);
    const headers: Record<string, string> = token ? { authorization: `Bearer ${token}` } : {};
    // The hub then refuses the token of another user, who may have logged in on this computer meanwhile.
    if (token && own) headers['syncline-name'] = encodeURIComponent(own);
    const answer = await fetch(url.href, { method, signal, headers, body: JSON.stringify(body) });
    ({ status } = answer);
    if (answer.ok) return await answer.json();
    const { error, detail = '' } = (await answer.json().catch(() => ({}))) as Partial<Record<string, string>>;
    const code = codes?.find((each) => each === error);
    if (!code) throw new Error(`the server answered ${status} ${detail}`.trim());
    refusal = new SynclineError(code, detail);
  } catch (cause) {
    signal?.throwIfAborted();
    const failure = `${url.origin}${url.pathname} can't be loaded: ${messageOf(cause)}`;
    if (UNREACHABLE.has(status))
      throw new SynclineError('network', "the server can't be reached: check the connection, and try again", {
        cause: new Error(failure, { cause }),
      });
    throw new SynclineError(status === 401 || status === 403 ? 'denied' : 'network', failure, { cause });
  }
  throw refusal;
}

interface Page {
  readonly keyspaces: readonly { readonly name: string }[];
  readonly next: string | null;
}

/** Returns the keyspaces that the user may read. */
export async function listAtHub(
  login: HubLogin,
  prefix: string,
  signal: AbortSignal | undefined,
): Promise<string[]> {
  const names: string[] = [];
  for (let query: Record<string, string> = { prefix }; ;) {
    const { keyspaces, next } = (await askHub(login, { path: 'keyspaces', query, signal })) as Page;
    for (const { name } of keyspaces) names.push(name);
    if (!next) return names;
    query = { prefix, after: next };
  }
}
