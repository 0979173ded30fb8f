// A front's end of the line to one keeper. It belongs to the first keeper that answers.
import type { Front, Link } from '../core/replication.js';
import { Channel, type OnLine, type ToFront, type ToKeeper, type Wish } from './messages.js';

const UNANSWERED_NEWS_MAX = 16;

export class KeeperLine {
  readonly name = `syncline-line/${crypto.randomUUID()}`;
  readonly #channel: Channel<OnLine<ToKeeper>, OnLine<ToFront>>;
  #keeper: string | undefined;
  #link: Link | undefined;
  // Messages wait here until a keeper has answered.
  readonly #early: ToKeeper[] = [];
  #newsSeen = 0;
  #newsAnswered = 0;

  constructor(receive: (message: ToFront) => void) {
    this.#channel = new Channel(this.name, ({ keeper, message }) => {
      if (this.#keeper === undefined && message.type === 'news') {
        this.#keeper = keeper;
        for (const early of this.#early.splice(0)) this.post(early);
      }
      if (keeper === (this.#keeper ?? keeper)) receive(message);
    });
  }

  get keeper(): string | undefined {
    return this.#keeper;
  }

  post(message: ToKeeper): void {
    if (this.#keeper === undefined) this.#early.push(message);
    else this.#channel.post({ keeper: this.#keeper, message });
  }

  /** Takes the frames of one piece of news. The front must have its loans before. */
  receive(front: Front, frames: readonly Uint8Array[]): void {
    ++this.#newsSeen;
    this.#link ??= front.connect();
    for (const frame of frames) this.#link.receive(frame);
  }

  /** Sends all frames. Returns the milliseconds until the next call is due, or undefined if the link has ended. */
  flush(wish: Wish): number | undefined {
    const link = this.#link;
    if (!link) return Infinity;
    for (;;) {
      const frames = link.takeFrames();
      if (frames.length === 0 && this.#newsSeen - this.#newsAnswered < UNANSWERED_NEWS_MAX) break;
      this.#newsAnswered = this.#newsSeen;
      this.post({ type: 'frames', frames, newsSeen: this.#newsSeen, wish });
    }
    return link.error ? undefined : link.dueIn();
  }

  keeperHas(keyspace: string, version: Uint8Array): boolean {
    return this.#link?.peerHas(keyspace, version) ?? false;
  }

  close(): void {
    this.#channel.close();
    this.#link?.close();
  }
}
