// Parses the JSON of documents, whose integers may have any number of digits.

// An integer beyond 2^53 has at least 16 digits.
const mayHaveLargeInteger = /(?:^|[:,[])-?\d{16}/;
// Finds the next string, number, literal, bracket or separator of JSON without white space.
const token = /"|[^"[\]{},:]+|[^]/y;

/** Like JSON.parse(), but returns frozen data, and a bigint for each integer that a number would round. */
export function parseJson(json: string): unknown {
  return mayHaveLargeInteger.test(json) ? new ExactParser(json).value() : freeze(JSON.parse(json));
}

/** Adds a member to a plain object, even if its name is `__proto__`. */
export function setMember(object: Record<string, unknown>, name: string, value: unknown): void {
  if (name === '__proto__') {
    Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
  } else {
    object[name] = value;
  }
}

function freeze(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  for (const inner of Array.isArray(value) ? value : Object.values(value)) freeze(inner);
  return Object.freeze(value);
}

// Reads what the module wrote, so it checks nothing. JSON.parse() shows the digits only from Node 21 on.
class ExactParser {
  readonly #json: string;
  #at = 0;

  constructor(json: string) {
    this.#json = json;
  }

  value(): unknown {
    const first = this.#next();
    if (first === '"') return this.#string();
    if (first === '[') {
      const array: unknown[] = [];
      this.#each(']', () => array.push(this.value()));
      return Object.freeze(array);
    }
    if (first === '{') {
      const object = {};
      this.#each('}', () => {
        const name = this.value() as string;
        ++this.#at; // The colon.
        setMember(object, name, this.value());
      });
      return Object.freeze(object);
    }
    return /^-?\d+$/.test(first) && !Number.isSafeInteger(Number(first)) ? BigInt(first) : JSON.parse(first);
  }

  #each(closing: string, read: () => void): void {
    if (this.#json[this.#at] === closing) ++this.#at;
    else
      do read();
      while (this.#next() === ',');
  }

  #string(): unknown {
    const begin = this.#at - 1;
    while (this.#json[this.#at] !== '"') this.#at += this.#json[this.#at] === '\\' ? 2 : 1;
    return JSON.parse(this.#json.slice(begin, ++this.#at));
  }

  #next(): string {
    token.lastIndex = this.#at;
    const found = token.exec(this.#json)?.[0] ?? '';
    this.#at += found.length;
    return found;
  }
}
