// CodeMirror counts each line end as one position, but a shared text may have CRLF. So the editor keeps a
// carriage return as a character, which it hides before a line feed. Both then have the same positions.
//
// An atomic range over the CRLF wouldn't do: it moves a click behind the line's end to the next line.
import {
  type ChangeSpec,
  EditorSelection,
  EditorState,
  type Extension,
  type Text,
  Transaction,
} from '@codemirror/state';
import { Decoration, type DecorationSet, Direction, EditorView } from '@codemirror/view';

const hidden = Decoration.replace({});

function hiddenReturns({ state: { doc }, viewport }: EditorView): DecorationSet {
  const ranges = [];
  const last = Math.min(doc.lineAt(viewport.to).number, doc.lines - 1);
  for (let number = doc.lineAt(viewport.from).number; number <= last; number++) {
    const { text, to } = doc.line(number);
    if (text.endsWith('\r')) ranges.push(hidden.range(to - 1, to));
  }
  return Decoration.set(ranges);
}

function isInsideLineEnd(doc: Text, at: number): boolean {
  return at > 0 && doc.sliceString(at - 1, at + 1) === '\r\n';
}

/** Returns the position, or the one before it if it is in the middle of a CRLF. */
export function outsideLineEnd(doc: Text, at: number): number {
  return isInsideLineEnd(doc, at) ? at - 1 : at;
}

const cursorOutsideLineEnds = EditorState.transactionFilter.of((transaction) => {
  if (!transaction.selection) return transaction;
  const { newDoc, newSelection } = transaction;
  const ranges = newSelection.ranges.map((range) => {
    const [anchor, head] = [outsideLineEnd(newDoc, range.anchor), outsideLineEnd(newDoc, range.head)];
    if (anchor === range.anchor && head === range.head) return range;
    return EditorSelection.range(anchor, head, range.goalColumn);
  });
  const selection = EditorSelection.create(ranges, newSelection.mainIndex);
  return selection.eq(newSelection) ? transaction : [transaction, { selection, sequential: true }];
});

/** If the user deletes one half of a CRLF, the other half goes, too. */
const deleteWholeLineEnds = EditorState.transactionFilter.of((transaction) => {
  if (transaction.annotation(Transaction.userEvent) === undefined) return transaction;
  const { doc } = transaction.startState;
  const changes: ChangeSpec[] = [];
  transaction.changes.iterChangedRanges((from, to) => {
    if (to > from && isInsideLineEnd(doc, from)) changes.push({ from: from - 1, to: from });
    if (to === from + 1 && isInsideLineEnd(doc, to)) changes.push({ from: to, to: to + 1 });
  });
  return changes.length === 0 ? transaction : [transaction, { changes }];
});

/** Lets a step forward begin behind the carriage return. Otherwise it would end there, and be taken back. */
const stepOverLineEnds = EditorView.domEventHandlers({
  keydown({ key, shiftKey, metaKey }, view) {
    if (metaKey || key !== (view.textDirection === Direction.LTR ? 'ArrowRight' : 'ArrowLeft')) return false;
    const { doc, selection: before } = view.state;
    const ranges = before.ranges.map((range) => {
      if (!isInsideLineEnd(doc, range.head + 1) || !(shiftKey || range.empty)) return range;
      return EditorSelection.range(shiftKey ? range.anchor : range.head + 1, range.head + 1);
    });
    const selection = EditorSelection.create(ranges, before.mainIndex);
    if (!selection.eq(before)) view.dispatch({ selection, filter: false });
    return false;
  },
});

export const lineEnds: Extension = [
  EditorState.lineSeparator.of('\n'),
  EditorView.clipboardInputFilter.of((text) => text.replace(/\r\n?/g, '\n')),
  EditorView.decorations.of(hiddenReturns),
  cursorOutsideLineEnds,
  deleteWholeLineEnds,
  stepOverLineEnds,
];
