// The calls behind the unsaved changes of one keyspace in a tab. If the keeper moves its work past a forbidden change,
// the front gets a new copy with other dots. It can then make these calls again, so that no keystroke is lost.
import type { Core } from '../core/core.js';
import type { DataCalls } from '../data/calls.js';
import type { Keyspace } from '../data/index.js';
import { share } from '../data/sharing.js';

type Call = (keyspace: number, ...numbers: number[]) => number;

interface Write {
  readonly call: Call;
  readonly input: Uint8Array;
  readonly numbers: readonly number[];
}

const WRITES =
  `erase_key erase_objects counter_change summary_add register_write set_add set_delete map_write map_delete
  list_add list_replace list_reorder list_delete text_replace text_rewrite text_format document_put document_save document_set
  document_set_json document_put_if_absent document_merge document_apply document_erase document_insert
  document_move seal_record`.split(/\s+/);
// These work on the tab's actor or on dots, so a second call would have another effect.
const UNREPEATABLE = ['keyspace_seed', 'rights_move', 'history_revert'];
const BYTES_MAX = 1 << 20;
// So many changes may be with the keeper, although the tab hasn't heard that they are saved.
const UNCONFIRMED_MAX = 64;

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);

/** Returns whether the values are equal, apart from further members of objects, which peers may have added. */
function includes(value: unknown, part: unknown): boolean {
  if (!isRecord(value) || !isRecord(part)) return Object.is(share(part, value), part);
  return Object.keys(part).every((name) => includes(value[name], part[name]));
}

/** Returns the key of a write, which is the first text of its input. */
function keyOf({ input }: Write): string {
  const size = new DataView(input.buffer).getUint32(1, true);
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(input.subarray(5, 5 + size));
}

export class UnsavedWrites {
  /** The changes by their numbers in Progress. One that can't be repeated has no writes. */
  readonly #changes = new Map<number, { writes: readonly Write[] | undefined; bytes: number }>();
  #open: Write[] | undefined = [];
  #bytes = 0;
  #openBytes = 0;

  /** Returns calls of the module that also note each write. */
  record(core: Core): DataCalls {
    const calls = core.calls<Record<string, Call>>();
    const noting = Object.create(calls) as Record<string, Call>;
    for (const name of [...WRITES, ...UNREPEATABLE]) {
      const [call, isRepeatable] = [calls[name] as Call, WRITES.includes(name)];
      const hasHistory = name === 'text_replace' || name === 'text_format';
      noting[name] = (keyspace, ...numbers) => {
        const status = call(keyspace, ...numbers);
        if (hasHistory) numbers[1] = 0; // No history outlives its copy.
        const input = core.lastInput;
        this.#openBytes += input.length;
        if (!isRepeatable || this.#bytes + this.#openBytes > BYTES_MAX) this.#open = undefined;
        this.#open?.push({ call, input: input.slice(), numbers });
        return status;
      };
    }
    return noting as unknown as DataCalls;
  }

  /** Begins a change, and forgets the writes of one that has failed. */
  begin(): void {
    this.#open = [];
    this.#openBytes = 0;
  }

  /** Ends the change with this number. Forgets the changes up to the number `saved`. */
  end(number: number, saved: number): void {
    this.#forget(saved);
    const bytes = this.#open ? this.#openBytes : 0;
    this.#changes.set(number, { writes: this.#open, bytes });
    this.#bytes += bytes;
    this.begin();
  }

  /**
   * Reads the keys of the changes after the number `saved`. Returns a function that makes these changes in the next
   * copy of the keyspace, as one update. It writes nothing and returns false unless the keys then read as now.
   */
  prepare(keyspace: Keyspace, saved: number): () => boolean {
    this.#forget(saved);
    const changes = Array.from(this.#changes.values(), ({ writes }) => writes);
    if (!changes.every((writes) => writes !== undefined)) return () => false;
    const shown = Array.from(new Set(changes.flat().map(keyOf)), (key) => [key, keyspace.get(key)] as const);
    const { binding } = keyspace;
    const repeatFrom = (first: number) => {
      const write = () => {
        for (const { call, input, numbers } of changes.slice(first).flat()) {
          binding.core.input().items(input);
          binding.core.check(call(binding.handle, ...numbers));
        }
        if (!shown.every(([key, value]) => includes(keyspace.get(key), value))) throw new Error();
      };
      try {
        binding.request(write, () => binding.calls.keyspace_update(binding.handle));
        return true;
      } catch {
        return false;
      }
    };
    return () => {
      for (let first = 0; first <= Math.min(changes.length, UNCONFIRMED_MAX); ++first)
        if (repeatFrom(first)) return true;
      return false;
    };
  }

  #forget(saved: number): void {
    for (const [number, { bytes }] of this.#changes) {
      if (number > saved) return;
      this.#changes.delete(number);
      this.#bytes -= bytes;
    }
  }
}
