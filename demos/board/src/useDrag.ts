// Dragging of cards with a mouse, a pen or a finger.
import { useEffect, useState, type PointerEvent as ReactPointerEvent } from 'react';
import { isColumn, type Place } from './cards.js';

export interface Drag {
  readonly key: string;
  /** The box of the card's copy, which follows the pointer. */
  readonly box: { readonly left: number; readonly top: number; readonly width: number };
  /** Where the card would land. It is absent outside the columns. */
  readonly place: Place | undefined;
}

interface Press {
  readonly key: string;
  readonly pointer: number;
  readonly x: number;
  readonly y: number;
  readonly box: DOMRect;
}

const clickDistanceMax = 5;
const scrollMargin = 70;

function placeAt(x: number, y: number, dragged: string): Place | undefined {
  const element = document.elementFromPoint(x, y)?.closest<HTMLElement>('.column');
  const column = element?.dataset['column'];
  if (!element || !isColumn(column)) return undefined;
  const below = Array.from(element.querySelectorAll<HTMLElement>('.card')).find((card) => {
    const { top, height } = card.getBoundingClientRect();
    return card.dataset['key'] !== dragged && y < top + height / 2;
  });
  return { column, before: below?.dataset['key'] };
}

/** Follows the pointer until the user drops the card or presses Escape. Returns a function that stops. */
function follow(press: Press, show: (drag: Drag) => void, end: (place?: Place) => void): () => void {
  let { x, y } = press;
  let frame: number | undefined;
  const draw = () => {
    scrollBy(0, (Math.max(0, y - innerHeight + scrollMargin) - Math.max(0, scrollMargin - y)) / 5);
    const box = {
      left: press.box.left + x - press.x,
      top: press.box.top + y - press.y,
      width: press.box.width,
    };
    show({ key: press.key, box, place: placeAt(x, y, press.key) });
    frame = requestAnimationFrame(draw);
  };
  const move = (event: PointerEvent) => {
    if (event.pointerId !== press.pointer) return;
    ({ clientX: x, clientY: y } = event);
    if (frame === undefined && Math.hypot(x - press.x, y - press.y) > clickDistanceMax) draw();
  };
  const release = (event: PointerEvent) => {
    if (event.pointerId !== press.pointer) return;
    end(frame !== undefined && event.type === 'pointerup' ? placeAt(x, y, press.key) : undefined);
  };
  const escape = (event: KeyboardEvent) => {
    if (event.key === 'Escape') end();
  };
  const listeners = new AbortController();
  addEventListener('pointermove', move, listeners);
  addEventListener('pointerup', release, listeners);
  addEventListener('pointercancel', release, listeners);
  addEventListener('keydown', escape, listeners);
  return () => {
    listeners.abort();
    if (frame !== undefined) cancelAnimationFrame(frame);
  };
}

/** Returns the current drag, and the handler for a card's `onPointerDown`. */
export function useDrag(drop: (key: string, place: Place) => void) {
  const [press, setPress] = useState<Press>();
  const [drag, setDrag] = useState<Drag>();
  useEffect(() => {
    if (!press) return undefined;
    return follow(press, setDrag, (place) => {
      setPress(undefined);
      setDrag(undefined);
      if (place) drop(press.key, place);
    });
  }, [press, drop]);

  const begin = (key: string, event: ReactPointerEvent) => {
    const target = event.target as Element;
    // A finger drags only by the grip, so that it can scroll the page everywhere else.
    const drags = event.pointerType === 'mouse' ? !target.closest('input, select') : target.closest('.grip');
    if (!drags || event.button !== 0 || !event.isPrimary) return;
    const box = event.currentTarget.getBoundingClientRect();
    setPress({ key, pointer: event.pointerId, x: event.clientX, y: event.clientY, box });
  };
  return { drag, begin };
}
