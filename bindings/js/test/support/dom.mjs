// Gives Node a page without a layout. Import it before React or CodeMirror.
import { JSDOM } from 'jsdom';

const { window } = new JSDOM('<!doctype html>', { pretendToBeVisual: true });
Object.assign(window.Range.prototype, {
  getClientRects: () => [],
  getBoundingClientRect: () => window.document.body.getBoundingClientRect(),
});
for (const name of [
  'window',
  'document',
  'navigator',
  'Window',
  'MutationObserver',
  'KeyboardEvent',
  'InputEvent',
])
  Object.defineProperty(globalThis, name, { value: window[name], configurable: true });
