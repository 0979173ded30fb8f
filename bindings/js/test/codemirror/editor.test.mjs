import '../support/dom.mjs';

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { openInMemory } from '../../dist/core/replica.js';
import { SynclineError, text } from '../../dist/data/index.js';
import { Keyspace } from '../../dist/data/keyspace.js';
import { startSite } from '../browser/harness/site.mjs';
import { until } from '../browser/harness/until.mjs';
import { openShop } from '../support/database.mjs';
import { newCore, newKeyspace } from '../support/module.mjs';
import { Random } from '../support/random.mjs';

// CodeMirror looks at the page when it is loaded.
const { deleteCharBackward, deleteCharForward } = await import('@codemirror/commands');
const { EditorState, Transaction } = await import('@codemirror/state');
const { EditorView } = await import('@codemirror/view');
const { redo, sharedText, undo } = await import('../../dist/codemirror/index.js');

const settled = () => new Promise(setImmediate);
const shown = (view) => view.state.doc.toString();

function edit(t, note, { doc = note.toString(), extensions = [], ...options } = {}) {
  const errors = [];
  const shared = sharedText(note, { onError: (error) => errors.push(error.code ?? error), ...options });
  const view = new EditorView({ parent: document.body, doc, extensions: [shared, extensions] });
  t.after(() => view.destroy());
  return Object.assign(view, { errors });
}

async function noteWith(content, host) {
  const shop = await newKeyspace(host);
  shop.text('note').assign(content);
  return { shop, note: shop.text('note') };
}

function type(view, from, insert, time = 1) {
  const selection = { anchor: from + insert.length };
  view.dispatch({
    changes: { from, insert },
    selection,
    userEvent: 'input.type',
    annotations: Transaction.time.of(time),
  });
}

test('a transaction is one change, in positions of UTF-16', async (t) => {
  const { shop, note } = await noteWith('🍎 and 🍐');
  const view = edit(t, note);
  let changes = 0;
  shop.watch('', () => ++changes);
  view.dispatch({
    changes: [
      { from: 0, to: 2, insert: 'tea' },
      { from: 9, insert: '🍵' },
    ],
  });
  assert.deepEqual([note.toString(), changes], ['tea and 🍐🍵', 1]);
  note.splice(8, 2, '👩‍🍳');
  assert.equal(shown(view), 'tea and 👩‍🍳🍵');
});

test('CRLF stays, and acts as one line end', async (t) => {
  const { note } = await noteWith('one\r\ntwo\r\nthree\rfour');
  const view = edit(t, note);
  assert.equal(view.contentDOM.firstChild.textContent, 'one');
  view.dispatch({ selection: { anchor: view.state.doc.line(2).to } });
  view.dispatch(view.state.replaceSelection('!'));
  assert.equal(note.toString(), 'one\r\ntwo!\r\nthree\rfour');
  view.dispatch({ selection: { anchor: 5 } });
  deleteCharBackward(view);
  assert.equal(note.toString(), 'onetwo!\r\nthree\rfour');
  view.dispatch({ selection: { anchor: 7 } });
  deleteCharForward(view);
  assert.equal(note.toString(), 'onetwo!three\rfour');
});

test('undo takes back a step of this editor, and nothing of others', async (t) => {
  const { note } = await noteWith('Buy');
  const view = edit(t, note);
  type(view, 3, ' t', 1000);
  type(view, 5, 'ea', 1100);
  type(view, 7, ' now', 9000);
  note.insert(0, '🛒 ');
  view.dispatch({ changes: { from: 0, insert: '#' }, annotations: Transaction.addToHistory.of(false) });
  const states = [undo, undo, undo, redo].map((command) => (command(view), shown(view)));
  assert.deepEqual(states, ['#🛒 Buy tea', '#🛒 Buy', '#🛒 Buy', '#🛒 Buy tea']);
  assert.equal(note.toString(), '#🛒 Buy tea');
  assert.equal(view.state.selection.main.head, 11);
});

test("the key and the browser's menu undo, but not in a read-only editor", async (t) => {
  const { note } = await noteWith('');
  const view = edit(t, note);
  type(view, 0, 'a', 1000);
  type(view, 1, 'b', 9000);
  view.contentDOM.dispatchEvent(new KeyboardEvent('keydown', { key: 'z', ctrlKey: true, metaKey: false }));
  assert.equal(note.toString(), 'a');
  view.contentDOM.dispatchEvent(new InputEvent('beforeinput', { inputType: 'historyUndo' }));
  assert.equal(note.toString(), '');
  assert.equal(undo(edit(t, note, { extensions: EditorState.readOnly.of(true) })), false);
});

test('the editor takes back an edit that fails', async (t) => {
  let isDenied = false;
  const checkWritable = () => {
    if (isDenied) throw new SynclineError('denied', 'read only');
  };
  const { note } = await noteWith('🍎', { checkWritable, wrote: () => undefined });
  const view = edit(t, note);
  type(view, 1, 'x');
  await settled();
  isDenied = true;
  type(view, 2, 'y');
  await settled();
  assert.deepEqual([shown(view), note.toString(), view.errors], ['🍎', '🍎', ['invalid_argument', 'denied']]);
});

test('half of a surrogate pair becomes a replacement character', async (t) => {
  const { note } = await noteWith('');
  const view = edit(t, note);
  type(view, 0, 'a\ud83cb');
  await settled();
  assert.deepEqual([shown(view), note.toString()], ['a\ufffdb', 'a\ufffdb']);
});

test('an editor that starts with another document gets the text', async (t) => {
  const { note } = await noteWith('shared');
  const view = edit(t, note, { doc: 'stale' });
  await settled();
  assert.deepEqual([shown(view), note.toString()], ['shared', 'shared']);
});

test('after a reset, the editor has the new text and keeps its cursor', async (t) => {
  const { shop, note } = await noteWith('one two');
  const view = edit(t, note);
  type(view, 7, ' unsaved');
  view.dispatch({ selection: { anchor: 3 } });
  const replica = openInMemory(await newCore());
  new Keyspace(replica, 'shop').text('note').assign('one two 🍵');
  shop.rebind(replica);
  assert.deepEqual([shown(view), view.state.selection.main.head], ['one two 🍵', 3]);
  undo(view);
  type(view, 3, ',');
  assert.deepEqual([shown(view), note.toString(), view.errors], ['one, two 🍵', 'one, two 🍵', []]);
});

test('after the database is closed, only an edit is an error', async (t) => {
  const { db, shop } = await openShop(t);
  shop.text('note').assign('tea');
  const view = edit(t, shop.text('note'), { presence: shop.presence });
  view.focus();
  await db.close();
  view.dispatch({ selection: { anchor: 2 } });
  await settled();
  assert.deepEqual(view.errors, []);
  type(view, 3, 's');
  await settled();
  assert.deepEqual([shown(view), view.errors], ['tea', ['closed']]);
});

test('edits inside updates and watchers arrive once', async (t) => {
  const { shop, note } = await noteWith('');
  const view = edit(t, note);
  shop.update(() => {
    type(view, 0, 'a');
    note.insert(0, '>');
    type(view, 1, 'b');
  });
  shop.watch('note', () => note.toString().endsWith('c') && note.insert(note.length, '.'));
  await settled();
  type(view, 3, 'c');
  await settled();
  assert.deepEqual([shown(view), note.toString(), view.errors], ['>abc.', '>abc.', []]);
});

for (const place of ['under a key', 'in a document']) {
  test(`two editors and a program stay equal on a text ${place}`, async (t) => {
    const random = new Random(place);
    const shop = await newKeyspace();
    shop.doc('post').put({ body: text('') });
    const note = place === 'under a key' ? shop.text('note') : shop.doc('post').at('/body').text();
    const views = [edit(t, note), edit(t, note)];
    for (let step = 0; step < 300; ++step) {
      const before = note.toString();
      const [from, erased, letters] = random.spliceOf(before);
      const insert = letters + random.pick(['', '', '\n', '\r', '\r\n']);
      const action = random.below(6);
      if (action === 0) random.pick([undo, redo])(random.pick(views));
      else if (action === 1) note.splice(from, erased, insert);
      else random.pick(views).dispatch({ changes: { from, to: from + erased, insert } });
      const expected =
        action === 0 ? note.toString() : before.slice(0, from) + insert + before.slice(from + erased);
      assert.deepEqual(
        [note.toString(), ...views.map(shown)],
        [expected, expected, expected],
        `step ${step}`,
      );
    }
    await settled();
    assert.deepEqual(
      views.flatMap(({ errors }) => errors),
      [],
    );
  });
}

test("another user's selection follows its characters, and ends with its editor", async (t) => {
  const site = await startSite();
  t.after(() => site.stop());
  const user = '<img>';
  const [{ shop: here }, { shop: there }] = [await openShop(t, { site }), await openShop(t, { site, user })];
  there.text('note').assign('🍎 tea and jam');
  there.presence.set({ mood: 'calm' });
  const ours = edit(t, here.text('note'), { presence: here.presence, color: () => 'red; position: fixed' });
  const theirs = edit(t, there.text('note'), { presence: there.presence });
  theirs.focus();
  theirs.dispatch({ selection: { anchor: 3, head: 6 } });
  const all = (selector) => [...ours.dom.querySelectorAll(selector)];
  const carets = () => all('.cm-syncline-caret').map((caret) => [caret.dataset.label, ours.posAtDOM(caret)]);
  await until(carets, [[user, 6]]);
  assert.deepEqual(here.presence.others[0].value.mood, 'calm');

  type(ours, 3, 'iced ');
  await settled();
  assert.deepEqual(carets(), [[user, 11]]);
  assert.deepEqual(
    all('.cm-syncline-selection').map((span) => span.textContent),
    ['tea'],
  );
  assert.doesNotMatch(ours.contentDOM.innerHTML, /fixed/);

  theirs.destroy();
  await until(carets, []);
  assert.deepEqual(there.presence.value, { mood: 'calm' });

  // Values that aren't cursors of this text show nothing.
  const anchor = there.text('note').anchor(0);
  for (const cursor of [
    7,
    null,
    { text: 'note', anchor: '?', head: {} },
    { text: 'other', anchor, head: anchor },
  ]) {
    there.presence.set({ cursor });
    await until(() => here.presence.others[0].value, { cursor });
    assert.deepEqual([carets(), ours.errors], [[], []]);
  }
});
