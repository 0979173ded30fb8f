import { createHash } from 'node:crypto';

/** Random choices that are the same for the same seed. */
export class Random {
  #seed;
  #count = 0;

  constructor(seed) {
    this.#seed = seed;
  }

  below(limit) {
    return createHash('sha256').update(`${this.#seed} ${++this.#count}`).digest().readUInt32LE() % limit;
  }

  pick(choices) {
    return choices[this.below(choices.length)];
  }

  /** Returns up to `lengthMax` characters, which take 1 to 4 bytes in UTF-8. */
  text(lengthMax) {
    return Array.from({ length: this.below(lengthMax + 1) }, () => this.pick([...'abc äß€🍎🍐'])).join('');
  }

  /** Returns a position in the text that splits no surrogate pair. */
  positionIn(text) {
    const characters = [...text];
    return characters.slice(0, this.below(characters.length + 1)).join('').length;
  }

  /** Returns the arguments of a splice() that fits the text. */
  spliceOf(text) {
    const at = this.positionIn(text);
    return [at, this.positionIn([...text.slice(at)].slice(0, 3).join('')), this.text(4)];
  }
}
