// Shows a document as a tree. Only open branches become elements, so a large document costs little.

import { isContainer, keepsDigits } from './daemon.js';
import { download, downloadButton } from './files_view.js';
import { chosenPlace, count, element, fill } from './page.js';

const CHILDREN_PER_STEP = 100;
const CHARACTERS_SHOWN = 2000;
const ROWS_OPENED = 60; // Branches open by themselves until the tree has about so many rows.

const pointerTo = (parent, name) => `${parent}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;

function scalar(value) {
  const text = JSON.stringify(value);
  const shown = text.length > CHARACTERS_SHOWN ? `${text.slice(0, CHARACTERS_SHOWN)}…` : text;
  return element('code', { class: typeof value === 'string' ? 'string' : 'literal' }, shown);
}

export class DocumentTree {
  #parent;
  #value = null;
  #isOpen = new Map(); // By pointer. It outlives changes of the document.
  #shown = new Map(); // By pointer: how many children the reader has asked for.
  #rows = 0;

  constructor(parent) {
    this.#parent = parent;
    parent.onclick = (event) => {
      if (event.target.dataset.file) download(chosenPlace().keyspace, event.target);
      const { branch, more } = event.target.closest('summary, button')?.dataset ?? {};
      if (branch === undefined && more === undefined) return;
      event.preventDefault();
      if (branch !== undefined) this.#isOpen.set(branch, !this.#isOpen.get(branch));
      else this.#shown.set(more, (this.#shown.get(more) ?? CHILDREN_PER_STEP) + CHILDREN_PER_STEP);
      this.show(this.#value);
      const isClicked = (summary) => summary.dataset.branch === branch;
      [...parent.querySelectorAll('summary')].find(isClicked)?.focus();
    };
  }

  // Forgets which branches are open, before another document is shown.
  reset() {
    this.#isOpen.clear();
    this.#shown.clear();
  }

  show(value) {
    this.#value = value;
    this.#rows = 0;
    const warning = keepsDigits ? [] : [element('p', { class: 'hint' }, 'This browser rounds long numbers here, but not in the editor.')];
    fill(this.#parent, [...this.#node(value, '', []), ...warning]);
  }

  #node(value, pointer, label) {
    const names = isContainer(value) ? Object.keys(value) : [];
    if (names.length === 0) return [...label, scalar(value), ...downloadButton(value)];
    const shown = names.slice(0, this.#shown.get(pointer) ?? CHILDREN_PER_STEP);
    if (!this.#isOpen.has(pointer)) this.#isOpen.set(pointer, pointer === '' || this.#rows + shown.length <= ROWS_OPENED);
    const isArray = Array.isArray(value);
    const size = element('span', { class: 'hint' }, count(names.length, isArray ? 'element' : 'member'));
    const summary = element('summary', { 'data-branch': pointer }, label, size);
    if (!this.#isOpen.get(pointer)) return [element('details', {}, summary)];
    this.#rows += shown.length;
    const labelOf = (name) => [element('code', {}, isArray ? name : JSON.stringify(name)), ': '];
    const items = shown.map((name) => element('li', {}, this.#node(value[name], pointerTo(pointer, name), labelOf(name))));
    const rest = names.length - shown.length;
    if (rest > 0) items.push(element('li', {}, element('button', { 'data-more': pointer }, `Show more of the other ${rest}`)));
    return [element('details', { open: '' }, summary, element('ul', {}, items))];
  }
}
