// Shares this editor's selection through presence, and shows those of others.
import { type Extension, type Range, StateEffect } from '@codemirror/state';
import {
  Decoration,
  type DecorationSet,
  EditorView,
  type PluginValue,
  ViewPlugin,
  type ViewUpdate,
  WidgetType,
} from '@codemirror/view';
import { SynclineError } from '../core/errors.js';
import type { Text } from '../data/index.js';
import type { Presence, Visitor } from '../linked/index.js';
import { isInStep, report } from './edits.js';
import { outsideLineEnd } from './line-ends.js';

export interface CursorOptions {
  /** Returns the text beside another user's cursor. The default is the name that the hub has proven. */
  label?: (visitor: Visitor) => string;
  /** Returns the CSS colour of another user's cursor. It should be dark enough for white letters. */
  color?: (visitor: Visitor) => string;
}

/** The member `cursor` of a presence value. `anchor` and `head` are anchors of the text that `text` names. */
type SharedCursor = Record<'text' | 'anchor' | 'head', string>;

const colors = ['#4f46e5', '#c2410c', '#0f766e', '#be185d', '#1d63d1', '#7e22ce'] as const;

function defaultLabel({ name }: Visitor): string {
  return name.replace(/^user:/, '');
}

function defaultColor({ name, id }: Visitor): string {
  let hash = 0;
  for (const letter of name || id) hash = (hash * 31 + letter.charCodeAt(0)) >>> 0;
  return colors[hash % colors.length] ?? colors[0];
}

function membersOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {};
}

class Caret extends WidgetType {
  readonly #label: string;
  readonly #color: string;

  constructor(label: string, color: string) {
    super();
    this.#label = label;
    this.#color = color;
  }

  override eq(other: Caret): boolean {
    return this.#label === other.#label && this.#color === other.#color;
  }

  toDOM(view: EditorView): HTMLElement {
    const caret = view.dom.ownerDocument.createElement('span');
    caret.className = 'cm-syncline-caret';
    caret.ariaHidden = 'true';
    caret.style.color = this.#color;
    // The style sheet shows the label, so it is no part of the text that the browser copies or searches.
    caret.dataset['label'] = this.#label;
    return caret;
  }
}

const redraw = StateEffect.define();

class Cursors implements PluginValue {
  decorations: DecorationSet = Decoration.none;
  readonly #view: EditorView;
  readonly #text: Text;
  readonly #textName: string;
  readonly #presence: Presence;
  readonly #options: CursorOptions;
  readonly #stopWatching: () => void;
  #state: 'idle' | 'queued' | 'destroyed' = 'idle';
  /** What this editor has shared last. */
  #shared: SharedCursor | undefined;

  constructor(view: EditorView, text: Text, presence: Presence, options: CursorOptions) {
    this.#view = view;
    this.#text = text;
    this.#textName = text.key + text.pointer;
    this.#presence = presence;
    this.#options = options;
    this.#stopWatching = presence.watch(() => this.#queue());
    this.#queue();
  }

  update(update: ViewUpdate): void {
    if (update.transactions.some(({ effects }) => effects.some((effect) => effect.is(redraw))))
      this.decorations = this.#draw();
    else this.decorations = this.decorations.map(update.changes);
    if (update.docChanged || update.selectionSet || update.focusChanged) this.#queue();
  }

  destroy(): void {
    this.#state = 'destroyed';
    this.#stopWatching();
    try {
      const { cursor, ...rest } = membersOf(this.#presence.value);
      if (this.#isOurs(cursor)) this.#presence.set(rest);
    } catch {
      // The database is closed, so the cursor is gone already.
    }
  }

  /** Shares and draws after the running update, when the editor and the text are equal again. */
  #queue(): void {
    if (this.#state !== 'idle') return;
    this.#state = 'queued';
    queueMicrotask(() => {
      if (this.#state === 'destroyed') return;
      this.#state = 'idle';
      if (!isInStep(this.#view)) return;
      try {
        this.#share();
        if (this.decorations.size > 0 || this.#presence.others.length > 0)
          this.#view.dispatch({ effects: redraw.of(null) });
      } catch (error) {
        // An editor may outlive its database, and has no cursors then.
        if (error instanceof SynclineError && error.code === 'closed') return;
        report(this.#view, error);
      }
    });
  }

  /** A tab has one cursor. It stays in the editor that had the focus last. */
  #share(): void {
    const members = membersOf(this.#presence.value);
    if (!this.#view.hasFocus && !this.#isOurs(members['cursor'])) return;
    const { anchor, head, from, empty } = this.#view.state.selection.main;
    // A selection doesn't grow by what others type at its edges.
    const anchorAt = (at: number) => this.#text.anchor(at, at === from && !empty ? 'right' : 'left');
    const wasOurs = this.#isOurs(members['cursor']);
    const former = this.#shared;
    const cursor = { text: this.#textName, anchor: anchorAt(anchor), head: anchorAt(head) };
    if (wasOurs && former?.anchor === cursor.anchor && former.head === cursor.head) return;
    this.#shared = cursor;
    this.#presence.set({ ...members, cursor });
  }

  #isOurs(cursor: unknown): boolean {
    const { text, anchor, head } = membersOf(cursor);
    return text === this.#textName && anchor === this.#shared?.anchor && head === this.#shared?.head;
  }

  #draw(): DecorationSet {
    const { label = defaultLabel, color = defaultColor } = this.#options;
    const ranges: Range<Decoration>[] = [];
    for (const visitor of this.#presence.others) {
      const cursor = membersOf(membersOf(visitor.value)['cursor']);
      if (cursor['text'] !== this.#textName) continue;
      const [anchor, head] = [this.#find(cursor['anchor']), this.#find(cursor['head'])];
      if (anchor === undefined || head === undefined) continue;
      const tint = this.#plainColor(color(visitor));
      ranges.push(Decoration.widget({ widget: new Caret(label(visitor), tint), side: 1 }).range(head));
      if (anchor === head) continue;
      const style = `background-color: color-mix(in srgb, ${tint} 28%, transparent)`;
      const selection = Decoration.mark({ class: 'cm-syncline-selection', attributes: { style } });
      ranges.push(selection.range(Math.min(anchor, head), Math.max(anchor, head)));
    }
    return Decoration.set(ranges, true);
  }

  #find(anchor: unknown): number | undefined {
    const { doc } = this.#view.state;
    const at = typeof anchor === 'string' ? this.#text.find(anchor) : undefined;
    return at === undefined ? undefined : outsideLineEnd(doc, Math.min(at, doc.length));
  }

  /** The app may take the colour from another user's value. So let the browser parse it as a colour alone. */
  #plainColor(color: string): string {
    const { style } = this.#view.dom.ownerDocument.createElement('span');
    style.color = color;
    return style.color || colors[0];
  }
}

const theme = EditorView.baseTheme({
  '.cm-syncline-caret': {
    position: 'relative',
    margin: '0 -1px',
    borderLeft: '2px solid',
    pointerEvents: 'none',
  },
  '.cm-syncline-caret::after': {
    content: 'attr(data-label)',
    position: 'absolute',
    bottom: 'calc(100% - 1px)',
    left: '-2px',
    maxWidth: '12em',
    padding: '0 4px',
    overflow: 'hidden',
    borderRadius: '4px 4px 4px 0',
    backgroundColor: 'currentColor',
    WebkitTextFillColor: 'white',
    fontSize: '10.5px',
    fontWeight: '600',
    lineHeight: '14px',
    textOverflow: 'ellipsis',
    whiteSpace: 'nowrap',
  },
});

export function cursors(text: Text, presence: Presence, options: CursorOptions): Extension {
  const create = (view: EditorView) => new Cursors(view, text, presence, options);
  return [ViewPlugin.define(create, { decorations: (plugin) => plugin.decorations }), theme];
}
