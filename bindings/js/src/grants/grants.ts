// Roles and invitations. The keeper stores the user's own roles, and all else is a request to the hub.
import { invalidArgument } from '../core/errors.js';
import { keepRaw } from '../core/kinds.js';
import { checked } from '../core/options.js';
import type { Grant, Grantees, Invitation, OpenInvitations } from '../core/records.js';
import { askHub, type HubLogin, type HubRequest } from '../link/hub-api.js';
import { until } from '../link/until.js';
import type { Workspace } from '../link/workspace.js';

export type { Grant };

/** A user with a role in a keyspace. */
export interface Member {
  readonly user: string;
  readonly role: string;
  /** Begins each id under which the user writes, such as the `origin` of a batch. */
  readonly writesAs: string;
}

/** An invitation that can still be accepted. */
export interface OpenInvitation extends Omit<OpenInvitations['invitations'][number], 'expires_ms'> {
  readonly expires: Date;
}

export interface GrantOptions {
  /** Ends the wait early. The change may still take effect. */
  signal?: AbortSignal | undefined;
}

const CODES = [
  'denied',
  'invalid_argument',
  'aborted',
  'limit',
  'too_large',
  'no_peer',
  'timeout',
  'disk_full',
  'unsupported',
] as const;
// accept() waits so long for the new role to reach this device.
const ARRIVAL_MS = 10_000;
const WRITERS_MAX = 4_096;

/**
 * The roles of users in keyspaces.
 *
 * Calls that return a promise ask the hub by HTTP, also after setOnline(false). They reject with `denied` if the
 * user lacks the right, with `invalid_argument` for a role that the rules don't have, with `aborted` if no user who
 * may manage would remain, with `limit`, and with `no_peer` without a hub or a majority. After `network` or
 * `timeout`, the change may still take effect.
 */
export class Grants {
  static {
    keepRaw(this);
  }

  readonly #workspace: Workspace;
  readonly #login: HubLogin;
  readonly #users = new Map<string, Promise<string | undefined>>();

  /** @internal */
  constructor(workspace: Workspace, login: HubLogin) {
    this.#workspace = workspace;
    this.#login = login;
  }

  /** Returns the user's roles, sorted by keyspace. Works offline. The list is the same object until it changes. */
  mine(): readonly Grant[] {
    return this.#workspace.grants.list();
  }

  /** Calls `notify` after mine() has changed. Returns a function that stops the calls. */
  watch(notify: (grants: readonly Grant[]) => void): () => void {
    return this.#workspace.grants.watch(notify);
  }

  /** Gives a user a role. With null, removes the user, whose devices then evict the keyspace. Each user may leave. */
  async set(keyspace: string, user: string, role: string | null, options: GrantOptions = {}): Promise<void> {
    const { signal } = checked(options, ['signal']);
    if (role === null)
      await this.#ask({ method: 'DELETE', path: 'grants', query: { keyspace, user }, signal });
    else await this.#ask({ method: 'PUT', path: 'grants', query: { keyspace, user, role }, signal });
  }

  /** Returns a code that gives the role to the first user who accepts it. The default of `days` is 7. */
  async invite(
    keyspace: string,
    role: string,
    options: GrantOptions & { days?: number } = {},
  ): Promise<string> {
    const { days = 7, signal } = checked(options, ['days', 'signal']);
    if (!Number.isFinite(days) || days <= 0) throw invalidArgument('a number of days above 0', days);
    const query = { keyspace, role, ttl: `${Math.ceil(days * 86_400)}s` };
    return ((await this.#ask({ method: 'POST', path: 'grants/invite', query, signal })) as Invitation).code;
  }

  /**
   * Takes the role of an invitation. Unless the database is offline, waits up to 10 s for mine() to have it, and for
   * the open keyspace to take writes if the role allows them.
   */
  async accept(code: string, options: GrantOptions = {}): Promise<Pick<Grant, 'keyspace' | 'role'>> {
    const { signal } = checked(options, ['signal']);
    const request = { method: 'POST', path: 'grants/accept', body: { code }, signal };
    const { keyspace, role } = (await this.#ask(request)) as Grant;
    const { board, keyspaces } = this.#workspace;
    const isLocked = () => {
      const work = keyspaces.has(keyspace) ? board.workIn(keyspace) : undefined;
      return work?.delivery.access === 'none' || (work?.access === 'read' && !work.missingOption);
    };
    const hasArrived = (each: Grant) =>
      each.keyspace === keyspace && each.role === role && !(each.access === 'write' && isLocked());
    const arrival = {
      isMet: () => board.status.connection === 'offline' || this.mine().some(hasArrived),
      watch: (check: () => void) => {
        const stops = [this.watch(check), board.watch(check)];
        return () => stops.forEach((stop) => stop());
      },
      late: String,
    };
    await until(arrival, { timeout: ARRIVAL_MS, signal }).catch(() => undefined); // The user has the role anyway.
    return { keyspace, role };
  }

  /** Returns the open invitations, sorted by their end. Needs the right to manage. */
  async invitations(keyspace: string, options: GrantOptions = {}): Promise<OpenInvitation[]> {
    const { signal } = checked(options, ['signal']);
    const request = { path: 'grants/invitations', query: { keyspace }, signal };
    const { invitations } = (await this.#ask(request)) as OpenInvitations;
    return invitations.map(({ expires_ms: end, ...rest }) => ({ ...rest, expires: new Date(end) }));
  }

  /** Ends an invitation, given its id or its code. Rejects with `invalid_argument` unless it is open. */
  async revoke(keyspace: string, id: string, options: GrantOptions = {}): Promise<void> {
    const { signal } = checked(options, ['signal']);
    await this.#ask({ method: 'DELETE', path: 'grants/invitations', query: { keyspace, id }, signal });
  }

  /** Returns the users with a role in the keyspace, sorted by name. */
  async of(keyspace: string, options: GrantOptions = {}): Promise<Member[]> {
    const { signal } = checked(options, ['signal']);
    const { members } = await this.#entries(keyspace, signal);
    return members.map(({ user, role, writes_as: writesAs }) => ({ user, role: role ?? '', writesAs }));
  }

  /**
   * Returns the user behind the `origin` of a batch, or the `writer` of a conflict. Other
   * writers, such as hubs, give undefined. Asks the hub only once for each writer.
   */
  async userOf(keyspace: string, writer: string): Promise<string | undefined> {
    if (typeof writer !== 'string') throw invalidArgument('the id of a writer', writer);
    const key = `${writer}/${keyspace}`;
    let user = this.#users.get(key);
    if (!user) {
      user = this.#entries(keyspace).then(
        ({ members, former }) =>
          [...members, ...former].find((each) => writer.startsWith(each.writes_as))?.user,
      );
      user.catch(() => this.#users.delete(key));
      if (this.#users.size >= WRITERS_MAX) this.#users.clear();
      this.#users.set(key, user);
    }
    return user;
  }

  /** Makes all hubs and devices drop the keyspace, and refuse its name for ever. */
  async deleteKeyspace(keyspace: string, options: GrantOptions = {}): Promise<void> {
    const { signal } = checked(options, ['signal']);
    await this.#ask({ method: 'DELETE', path: 'grants/keyspace', query: { keyspace }, signal });
  }

  #entries(keyspace: string, signal?: AbortSignal): Promise<Grantees> {
    return this.#ask({ path: 'grants', query: { keyspace }, signal }) as Promise<Grantees>;
  }

  async #ask(request: HubRequest): Promise<unknown> {
    if (this.#workspace.ending) throw this.#workspace.ending;
    for (const [name, value] of Object.entries<unknown>({ ...request.query, ...request.body }))
      if (typeof value !== 'string' || value === '') throw invalidArgument(`a ${name}`, value);
    return askHub(this.#login, { ...request, codes: CODES });
  }
}
