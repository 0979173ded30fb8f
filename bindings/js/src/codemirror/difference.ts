import { ChangeSet, Text } from '@codemirror/state';

/** Returns an editor's document with exactly these characters. Only a line feed ends a line. */
export function documentOf(text: string): Text {
  return Text.of(text.split('\n'));
}

function isSecondHalf(text: string, at: number): boolean {
  const unit = text.charCodeAt(at);
  return unit >= 0xdc00 && unit <= 0xdfff;
}

/** Returns one replacement that turns `before` into `after`, and that splits no surrogate pair. */
export function difference(before: string, after: string): ChangeSet {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  if (head > 0 && (isSecondHalf(before, head) || isSecondHalf(after, head))) head--;
  let tail = 0;
  while (tail < shorter - head && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++;
  if (tail > 0 && isSecondHalf(before, before.length - tail)) tail--;
  const insert = documentOf(after.slice(head, after.length - tail));
  return ChangeSet.of({ from: head, to: before.length - tail, insert }, before.length);
}
