/** Values under prefixes, found by a key that begins with them. */
export class PrefixTable<T> {
  readonly #values = new Map<string, T>();
  // How many prefixes have each length.
  readonly #lengths = new Map<number, number>();

  get(prefix: string): T | undefined {
    return this.#values.get(prefix);
  }

  set(prefix: string, value: T): void {
    if (!this.#values.has(prefix))
      this.#lengths.set(prefix.length, (this.#lengths.get(prefix.length) ?? 0) + 1);
    this.#values.set(prefix, value);
  }

  delete(prefix: string): void {
    if (!this.#values.delete(prefix)) return;
    const left = (this.#lengths.get(prefix.length) ?? 1) - 1;
    if (left === 0) this.#lengths.delete(prefix.length);
    else this.#lengths.set(prefix.length, left);
  }

  values(): Iterable<T> {
    return this.#values.values();
  }

  /** Calls `visit` with the value of each prefix of `key`. Takes one search for each length of a prefix. */
  forEachOf(key: string, visit: (value: T) => void): void {
    if (this.#lengths.size === 0) return;
    for (const length of this.#lengths.keys()) {
      const value = length <= key.length ? this.#values.get(key.slice(0, length)) : undefined;
      if (value !== undefined) visit(value);
    }
  }
}
