import { useLayoutEffect, useRef } from 'react';

/**
 * Lets the elements with a `data-key` glide to their new places when `content` changes, so that the eye can
 * follow what other users do. Returns the ref for their container.
 */
export function useGlide<Container extends HTMLElement>(content: unknown) {
  const container = useRef<Container>(null);
  const last = useRef({ width: 0, places: new Map<string | undefined, readonly [number, number]>() });
  useLayoutEffect(() => {
    const root = container.current;
    if (!root) return;
    const before = last.current;
    const glides =
      before.width === root.offsetWidth && !matchMedia('(prefers-reduced-motion: reduce)').matches;
    last.current = { width: root.offsetWidth, places: new Map() };
    for (const element of root.querySelectorAll<HTMLElement>('[data-key]')) {
      // Offsets ignore scrolling and running animations.
      const [x, y] = [element.offsetLeft - root.offsetLeft, element.offsetTop - root.offsetTop];
      const [fromX, fromY] = before.places.get(element.dataset['key']) ?? [x, y];
      last.current.places.set(element.dataset['key'], [x, y]);
      if (!glides || (fromX === x && fromY === y)) continue;
      const from = { translate: `${String(fromX - x)}px ${String(fromY - y)}px`, zIndex: 1 };
      element.animate([from, { translate: '0 0', zIndex: 1 }], { duration: 220, easing: 'ease-out' });
    }
  }, [content]);
  return container;
}
