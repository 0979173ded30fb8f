// Takes batches of events from the module, and hands them to their keyspaces. module/data/watch.cc writes them.
import type { Core, EventSink } from '../core/core.js';
import type { Decoder } from '../core/decoder.js';
import type { Value } from '../core/items.js';
import type { DataCalls } from './calls.js';
import {
  type Batch,
  type KeyEvent,
  type ListEdit,
  type PatchOperation,
  type TextEdit,
  typeNamed,
} from './types.js';

/** A keyspace that gets batches in two steps, so that no watcher reads a value from before a queued change. */
export interface Receiver {
  /** Notes that data has changed. It runs no code of the app. */
  note(batch: Batch): void;
  /** Calls the watchers. Batches are numbered in their order. */
  tell(batch: Batch, number: number): void;
}

const noPath: readonly string[] = Object.freeze([]);
export const resetBatch: Batch = Object.freeze({ local: false, reset: true, events: Object.freeze([]) });

export class EventQueue implements EventSink {
  readonly #core: Core;
  readonly #receivers = new Map<number, Receiver>();
  #lastId = 0;
  #due: { receiver: Receiver; batch: Batch; number: number }[] = [];
  #count = 0;
  #moduleHasEvents = false;
  #isScheduled = false;
  #isDelivering = false;

  static of(core: Core): EventQueue {
    return core.events instanceof EventQueue ? core.events : (core.events = new EventQueue(core));
  }

  private constructor(core: Core) {
    this.#core = core;
  }

  /** Returns the id by which the module names the receiver. */
  add(receiver: Receiver): number {
    this.#receivers.set(++this.#lastId, receiver);
    return this.#lastId;
  }

  remove(id: number): void {
    this.#receivers.delete(id);
  }

  queued(): void {
    this.#moduleHasEvents = true;
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.deliver();
    });
  }

  /** Lets receivers note all that has happened. Returns the number of the newest batch. */
  collect(): number {
    if (!this.#moduleHasEvents || this.#core.failure) return this.#count;
    this.#moduleHasEvents = false;
    this.#core.calls<DataCalls>().events_take();
    for (const items = this.#core.answer(); !items.atEnd();) {
      const receiver = this.#receivers.get(items.number());
      const batch = readBatch(items);
      if (receiver) this.push(receiver, batch);
    }
    return this.#count;
  }

  push(receiver: Receiver, batch: Batch): void {
    receiver.note(batch);
    this.#due.push({ receiver, batch, number: ++this.#count });
  }

  /** The batches of a watcher's own writes come after those that were due before. */
  deliver(): void {
    if (this.#isDelivering || this.#core.isUpdating) return;
    this.#isDelivering = true;
    try {
      for (this.collect(); this.#due.length > 0; this.collect()) {
        const due = this.#due;
        this.#due = [];
        for (const { receiver, batch, number } of due) receiver.tell(batch, number);
      }
    } finally {
      this.#isDelivering = false;
    }
  }
}

function readBatch(items: Decoder): Batch {
  if (items.flag()) return resetBatch;
  const local = items.flag();
  const origin = items.read() as string | undefined;
  const time = items.read() as number | undefined;
  const events = [];
  for (let count = items.number(); count > 0; --count) events.push(readEvent(items));
  return { local, reset: false, origin, time, events };
}

function readEvent(items: Decoder): KeyEvent {
  const key = items.text();
  const type = typeNamed(items.number());
  if (!items.flag()) return { key, type, path: noPath };
  const path = (items.read() as string[] | undefined) ?? noPath;
  switch (type) {
    case 'text':
      return { key, type, path, edits: readEdits(items), spansChanged: items.flag() };
    case 'list':
      return { key, type, path, listEdits: items.read() as ListEdit[] };
    case 'document': {
      const event = { key, type, path, patch: items.read() as PatchOperation[] };
      return items.flag() ? { ...event, onlyConflicts: true } : event;
    }
    default: {
      const field = items.read() as string | undefined;
      return { key, type, path, field, before: items.read() as Value, after: items.read() as Value };
    }
  }
}

function readEdits(items: Decoder): TextEdit[] {
  const edits = [];
  for (let count = items.number(); count > 0; --count) {
    edits.push({ at: items.number(), erased: items.number(), inserted: items.text() });
  }
  return edits;
}
