// Runs the commands of tabs in the keeper. A tab repeats a command on each new line until it has the answer.
import type { Command, GivenUp } from '../core/delivery.js';
import type { Keeper } from '../core/replication.js';
import { type Problem, problemOf } from '../link/problem.js';

const OUTCOMES_MAX = 4_096;

export class Commands {
  readonly #keeper: Keeper;
  readonly #endLines: () => void;
  readonly #outcomes = new Map<string, Problem | undefined>();
  readonly #givenUp = new Map<string, GivenUp['kind']>();

  /** `endLines` runs when a keyspace was given up. Each front then learns of that by its next loan. */
  constructor(keeper: Keeper, endLines: () => void) {
    this.#keeper = keeper;
    this.#endLines = endLines;
  }

  /** Returns how this keeper has last given up the keyspace, if it has. */
  givenUp(keyspace: string): GivenUp['kind'] | undefined {
    return this.#givenUp.get(keyspace);
  }

  /** Finds the keyspaces that the keeper has given up by itself, because of roles, rules or a recovery. */
  followRoles(): void {
    const all = this.#keeper.takeGivenUp();
    for (const { keyspace, kind } of all) if (kind !== 'lock') this.#givenUp.set(keyspace, kind);
    if (all.length > 0) this.#endLines();
  }

  /** Runs the command once for each token. Returns why it failed, if it did. */
  run(token: string, command: Command): Problem | undefined {
    if (this.#outcomes.has(token)) return this.#outcomes.get(token);
    let problem: Problem | undefined;
    try {
      this.#keeper.run(command);
    } catch (thrown) {
      if (this.#keeper.replica.core.failure) throw thrown;
      problem = problemOf(thrown, 'invalid_argument');
    }
    const [oldest = token] = this.#outcomes.keys();
    if (this.#outcomes.set(token, problem).size > OUTCOMES_MAX) this.#outcomes.delete(oldest);
    if (problem || !('keyspace' in command)) return problem;
    this.#givenUp.set(command.keyspace, command.kind);
    this.#endLines();
    return undefined;
  }
}
