/** Functions that hear of a change. Each runs in a microtask of its own, so its exception stops no other. */
export class Listeners {
  readonly #all = new Set<{ notify: () => void }>();

  get size(): number {
    return this.#all.size;
  }

  /** Returns a function that stops the calls. */
  add(notify: () => void): () => void {
    const listener = { notify };
    this.#all.add(listener);
    return () => void this.#all.delete(listener);
  }

  tell(): void {
    for (const listener of this.#all)
      queueMicrotask(() => {
        if (this.#all.has(listener)) listener.notify();
      });
  }
}
