// Gets tokens for the keeper. The application's token function lives in the tabs.
import { Deferred } from '../link/deferred.js';
import { errorOf } from '../link/problem.js';
import type { Channel, LobbyMessage } from './messages.js';

// Questions to a tab that has closed are never answered, so only the newest are kept.
const QUESTIONS_MAX = 16;

export class TokenRelay {
  readonly #lobby: Channel<LobbyMessage>;
  readonly #questions = new Map<string, Deferred<string | undefined>>();
  #tab: string | undefined;

  constructor(lobby: Channel<LobbyMessage>) {
    this.#lobby = lobby;
  }

  /** Asks the same tab as before. After a failure it asks the next, which may have a newer login. */
  fetch(tabs: readonly string[], hasFailed: boolean): Promise<string | undefined> {
    const at = tabs.indexOf(this.#tab ?? '');
    this.#tab = tabs[at < 0 ? 0 : (at + Number(hasFailed)) % tabs.length] ?? '';
    const [id, answer] = [crypto.randomUUID(), new Deferred<string | undefined>()];
    this.#questions.set(id, answer);
    for (const old of [...this.#questions.keys()].slice(0, -QUESTIONS_MAX)) this.#questions.delete(old);
    this.#lobby.post({ type: 'want-token', id, tab: this.#tab });
    return answer.promise;
  }

  handleToken({ id, token, problem }: Extract<LobbyMessage, { type: 'token' }>): void {
    const answer = this.#questions.get(id);
    this.#questions.delete(id);
    if (problem) answer?.reject(errorOf(problem));
    else answer?.resolve(token);
  }
}
