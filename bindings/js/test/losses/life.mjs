// One life of Bob's device. He loses keyspaces and gets them back, while his tabs open, query and edit them.
import assert from 'node:assert/strict';

import { openTables } from '../../dist/sql/index.js';
import { PATIENCE_MS } from '../browser/harness/until.mjs';
import { Random } from '../support/random.mjs';
import { newBrowser, newProcess, Schedule } from './devices.mjs';

const MOVES = 24;
const STEPS = [0, 0, 1, 2, 3, 5, 8, 20];
const ALL_ROWS = 'SELECT keyspace, key FROM cards ORDER BY keyspace, key';

/** What the life knows about one keyspace. */
class Project {
  /** Bob's role at the hub, or null. */
  role = 'editor';
  /** His role before the last removal. */
  lastRole;
  isDeleted = false;
  /** Whether the device will have it once all is quiet. It is undefined if moves have raced. */
  isKept = true;
  /** The names of the moves that have concerned it since all was quiet. */
  moves = new Set();
  /** The calls of keyspace() and drop() that haven't ended. */
  calls = new Set();
  /** The keys whose change is on Bob's disk. */
  saved = [];

  constructor(adas) {
    this.adas = adas;
    this.name = adas.name;
  }

  get hasRaced() {
    return ['remove', 'readmit', 'drop'].some((move) => this.moves.has(move));
  }
}

/** What an app holds in one tab. */
class App {
  handles = new Map();
  /** The keyspaces that this tab has seen gone since all was quiet. */
  gone = new Set();
  /** The open tables, with the last rows of their live query. */
  screen;

  constructor(db) {
    this.db = db;
  }
}

export class Life {
  /** The moves so far, for the report of a failure. */
  trace = [];
  #random;
  #schedule;
  #ada;
  #user;
  #open;
  #tabs;
  #apps = [];
  #projects = [];
  #pending = new Set();
  #failure;

  /** Two of three seeds have two tabs. The others have the one replica of Node. */
  constructor(seed, hub, ada) {
    this.#random = new Random(seed);
    this.#schedule = new Schedule(new Random(`steps ${seed}`));
    this.#ada = ada;
    this.#user = `bob${seed}`;
    this.#tabs = seed % 3 === 0 ? 1 : 2;
    const options = { user: this.#user, hub: `http://${hub.address}`, token: hub.token(this.#user) };
    this.#open = (this.#tabs === 1 ? newProcess : newBrowser)(this.#schedule, options);
  }

  async play() {
    try {
      await this.#begin();
      for (let count = 0; count < MOVES; ++count) {
        await this.#move();
        for (let steps = this.#random.pick(STEPS); steps > 0; --steps) await this.#step();
      }
      await this.#settle();
      await this.#until(() => this.#checkNoWorkIsLost());
    } finally {
      for (const { db } of this.#apps) await db.close({ discard: true });
      for (const { name } of this.#projects) await this.#ada.drop(name);
    }
  }

  async #begin() {
    for (const letter of 'abc') {
      const project = new Project(await this.#ada.keyspace(`team/ada/${this.#user}-${letter}`));
      await project.adas.doc('card/0').put({ title: 'Plan' }).synced();
      await this.#ada.grants.set(project.name, this.#user, project.role);
      this.#projects.push(project);
    }
    while (this.#apps.length < this.#tabs) this.#apps.push(await this.#openApp());
    for (const project of this.#projects) this.#moves.open(this.#random.pick(this.#apps), project);
    for (const app of this.#apps) if (this.#random.below(2)) this.#moves.query(app);
    await this.#settle();
  }

  async #move() {
    const name = this.#random.pick([
      ...['open', 'open', 'edit', 'edit', 'edit', 'query', 'query', 'close', 'reload', 'offline', 'online'],
      ...['remove', 'remove', 'readmit', 'readmit', 'drop', 'drop', 'delete', 'settle'],
    ]);
    const [tab, project] = [this.#random.below(this.#tabs), this.#random.pick(this.#projects)];
    this.trace.push(`${name} ${project.name.at(-1)} in tab ${tab}`);
    await this.#moves[name](this.#apps[tab], project);
  }

  #moves = {
    open: (app, project) => {
      const isAllowed = project.role !== null && !project.hasRaced;
      project.isKept = isAllowed || undefined;
      project.moves.add('open');
      const opened = app.db.keyspace(project.name).then((handle) => app.handles.set(project.name, handle));
      const mayFail = (code) => (code === 'denied' || code === 'closed') && (!isAllowed || project.hasRaced);
      this.#track(app, project, 'open', opened, mayFail);
    },

    edit: (app, project) => {
      const handle = app.handles.get(project.name);
      if (!handle || handle.binding.ending) return;
      const key = `card/${this.trace.length}`;
      const edit = async () => {
        await handle.doc(key).put({ title: 'Mine' }).saved();
        project.saved.push(key);
      };
      this.#expect(app, edit(), (code) => this.#isGivenUp(code));
    },

    query: (app) => {
      app.screen?.tables?.close();
      const screen = (app.screen = {});
      const declaration = { keyspaces: 'team/*', tables: { cards: { prefix: 'card/', columns: ['title'] } } };
      const show = (tables) => {
        if (app.screen !== screen) return tables.close();
        screen.tables = tables;
        tables.watch(ALL_ROWS, [], ({ result, error }) => (screen.rows = error?.message ?? result.rows));
      };
      this.#expect(app, openTables(app.db, declaration).then(show));
    },

    close: (app, project) => {
      app.screen?.tables?.close();
      app.screen = undefined;
      app.handles.delete(project.name);
      // Tables that are still opening cover the keyspace.
      const mayFail = (code) => code === 'invalid_argument' || this.#isGivenUp(code);
      this.#expect(app, app.db.closeKeyspace(project.name), mayFail);
    },

    reload: async (app) => {
      for (const project of this.#projects)
        if (project.calls.size > 0 || project.moves.has('open')) project.isKept = undefined;
      await app.db.close({ discard: true });
      const next = await this.#openApp();
      this.#apps[this.#apps.indexOf(app)] = next;
      this.#moves.query(next);
    },

    offline: ({ db }) => db.setOnline(false),
    online: ({ db }) => db.setOnline(true),

    remove: async (_, project) => {
      if (project.role !== null) await this.#lose(project, () => this.#setRole(project, null));
    },

    delete: async (_, project) => {
      if (project.isDeleted || project !== this.#projects[0]) return;
      await this.#lose(project, () => this.#ada.grants.deleteKeyspace(project.name));
      project.isDeleted = true;
    },

    // The role differs from the last one, so that mine() shows when the device has heard of it.
    readmit: async (_, project) => {
      if (project.role !== null || project.isDeleted) return;
      project.moves.add('readmit');
      await this.#setRole(project, project.lastRole === 'editor' ? 'owner' : 'editor');
    },

    drop: (app, project) => {
      const isOvertaken = [...project.calls].some((call) => call.name === 'open' && call.app !== app);
      project.isKept = isOvertaken ? undefined : false;
      project.moves.add('drop');
      const dropped = app.db.drop(project.name);
      // The drop waits for the changes in all keyspaces, and fails if some of them are given up.
      dropped.catch(() => (project.isKept = undefined));
      this.#track(app, project, 'drop', dropped, (code) => this.#isGivenUp(code));
    },

    settle: () => this.#settle(),
  };

  async #lose(project, tellHub) {
    if (project.moves.has('readmit')) await this.#settle();
    project.moves.add('remove');
    if (project.isKept) project.isKept = undefined;
    [project.lastRole, project.role] = [project.role, null];
    await tellHub();
  }

  #setRole(project, role) {
    project.role = role;
    return this.#ada.grants.set(project.name, this.#user, role);
  }

  /** Returns whether a wait for unsaved changes may end with this code, because a loss has overtaken them. */
  #isGivenUp(code) {
    return ['denied', 'storage'].includes(code) && this.#projects.some((project) => project.hasRaced);
  }

  // ---- waiting ----

  /** Lets a call run beside the later moves. It must end before all is quiet, and may fail only as allowed. */
  #expect(app, call, mayFail = () => false) {
    const ended = call.catch((error) => {
      if (app.db.status.storage !== 'closed' && !mayFail(error.code)) this.#failure ??= error;
    });
    this.#pending.add(ended);
    return ended.then(() => this.#pending.delete(ended));
  }

  #track(app, project, name, call, mayFail) {
    const entry = { app, name };
    project.calls.add(entry);
    this.#expect(app, call, mayFail).then(() => project.calls.delete(entry));
  }

  async #step() {
    const wasBusy = await this.#schedule.step();
    if (this.#failure) throw this.#failure;
    for (const app of this.#apps) if (app.db.status.storage !== 'closed') this.#checkAtOnce(app);
    return wasBusy;
  }

  // A failed check mustn't end this wait, because the opening tab would keep the process running.
  async #openApp() {
    let hasEnded = false;
    const opened = this.#open().finally(() => (hasEnded = true));
    const deadline = performance.now() + PATIENCE_MS;
    while (!hasEnded && performance.now() < deadline) await this.#schedule.step();
    assert.ok(hasEnded, 'a tab never opens');
    return new App(await opened);
  }

  /** Takes steps until no event waits and `check` passes. */
  async #until(check) {
    for (const deadline = performance.now() + PATIENCE_MS; ;) {
      const isLate = performance.now() > deadline;
      if ((await this.#step()) && !isLate) continue;
      try {
        return check();
      } catch (error) {
        if (isLate) throw error;
      }
    }
  }

  async #settle() {
    for (const { db } of this.#apps) db.setOnline(true);
    await this.#until(() => this.#checkQuiet());
    for (const project of this.#projects) {
      project.isKept = this.#apps[0].db.keyspaces().includes(project.name);
      project.moves.clear();
    }
    for (const app of this.#apps) app.gone.clear();
  }

  // ---- checks ----

  /** Holds after each step: a tab loses a keyspace everywhere at once, and only keyspace() brings it back. */
  #checkAtOnce({ db, handles, gone, screen }) {
    const { keyspaces, deliveries, storage, error } = db.status;
    assert.notEqual(storage, 'failed', error?.message);
    // A denial may arrive before the removal, and lock the keyspace until then.
    const isShown = (name) => !db.workspace.board.workIn(name)?.isLocked;
    const delivered = deliveries.map(({ keyspace }) => keyspace).filter(isShown);
    assert.deepEqual(delivered, keyspaces, 'the deliveries are those of other keyspaces');
    for (const { name, moves } of this.#projects) {
      const ending = handles.get(name)?.binding.ending;
      if (ending) handles.delete(name);
      if (moves.has('open')) continue;
      const isListed = db.keyspaces().includes(name);
      const hasGone = gone.has(name) || /dropped|removed/.test(ending?.message);
      assert.ok(!(isListed && hasGone), `${name} is listed after it has gone`);
      if (isListed || gone.has(name)) continue;
      gone.add(name);
      const rows = screen?.tables?.query('SELECT key FROM cards WHERE keyspace = ?', [name]).rows;
      assert.deepEqual(rows ?? [], [], `${name} has rows after it has gone`);
    }
  }

  /** Holds in the end: all tabs show the same keyspaces, with all their rows. */
  #checkQuiet() {
    if (this.#pending.size > 0) throw new Error('a call never ends');
    const listed = this.#apps[0].db.keyspaces();
    const isKept = ({ name, role, isKept }) => role !== null && (isKept ?? listed.includes(name));
    const kept = this.#projects.filter(isKept);
    const roles = this.#projects.flatMap(({ name, role }) => (role ? [[name, role]] : []));
    const rows = kept.flatMap(({ name, adas }) => adas.keys('card/').map((key) => [name, key]));
    for (const { db, screen } of this.#apps) {
      assert.deepEqual(
        {
          roles: db.grants.mine().map(({ keyspace, role }) => [keyspace, role]),
          keyspaces: db.keyspaces(),
          states: db.status.deliveries.map(({ keyspace, state }) => [keyspace, state]),
          rows: screen ? screen.rows : rows,
          connection: db.status.connection,
        },
        {
          roles,
          keyspaces: kept.map(({ name }) => name),
          states: kept.map(({ name }) => [name, 'synced']),
          rows,
          connection: 'connected',
        },
      );
    }
  }

  #checkNoWorkIsLost() {
    const items = this.#apps[0].db.setAside.list();
    for (const { name, adas, saved } of this.#projects.filter(({ isDeleted }) => !isDeleted)) {
      const isAside = (key) => items.some(({ keyspace, values }) => keyspace === name && key in values);
      const lost = saved.filter((key) => !adas.has(key) && !isAside(key));
      assert.deepEqual(lost, [], `saved changes of ${name} are neither at the hub nor set aside`);
    }
  }
}
