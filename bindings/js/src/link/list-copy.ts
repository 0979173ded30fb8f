import { parseJson } from '../core/json.js';
import { Listeners } from './listeners.js';

/** This tab's copy of a list that the keeper has. */
export class ListCopy<Item> {
  readonly #listeners = new Listeners();
  #json = '[]';
  #items: readonly Item[] | undefined;

  list(): readonly Item[] {
    return (this.#items ??= parseJson(this.#json) as readonly Item[]);
  }

  watch(notify: (items: readonly Item[]) => void): () => void {
    return this.#listeners.add(() => notify(this.list()));
  }

  replace(json: string): void {
    if (json === this.#json) return;
    [this.#json, this.#items] = [json, undefined];
    this.#listeners.tell();
  }
}
