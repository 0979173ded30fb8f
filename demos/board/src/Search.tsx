// A filtered list that SQL keeps current, in the browser and also offline.
import { useEffect, useState } from 'react';
import { useQuery } from 'syncline/react';
import { openTables, type Tables } from 'syncline/sql';
import { columnNames, isColumn, tags } from './cards.js';
import { Icon } from './Icon.js';
import { messageOf } from './Problem.js';
import type { Session } from './session.js';
import { useGlide } from './useGlide.js';

const cards = { prefix: 'card/', columns: ['title', 'tag', 'votes', { name: 'stage', path: '/column' }] };

const sql = `SELECT key, title, tag, votes, stage
FROM cards
WHERE :tag IN (tag, 'all')
  AND instr(fold(title), fold(:text))
ORDER BY votes DESC, key`;

// The odd parts are the keywords.
const highlighted = sql
  .split(/\b([A-Z]+)\b/)
  .map((part, index) => (index % 2 ? <b key={index}>{part}</b> : part));

function Results({ tables, tag, text }: { tables: Tables; tag: string; text: string }) {
  const { rows, error } = useQuery(tables, sql, { tag, text });
  const list = useGlide<HTMLUListElement>(rows);
  return (
    <ul ref={list} className="results" aria-label="Results" tabIndex={0}>
      {rows.map(({ key, title, tag, votes, stage }) => (
        <li key={String(key)} data-key={String(key)} data-testid="result">
          {isColumn(stage) && <i className="dot" data-column={stage} title={columnNames[stage]} />}
          <span className="title">{String(title)}</span>
          {tags.some((known) => known === tag) && (
            <span className="tag" data-tag={tag}>
              {String(tag)}
            </span>
          )}
          <span className="votes">
            <Icon name="up" />
            {typeof votes === 'number' ? votes : 0}
          </span>
        </li>
      ))}
      {rows.length === 0 && <li className="muted">{error?.message ?? 'No card matches.'}</li>}
    </ul>
  );
}

export default function Search({ session: { db, board } }: { session: Session }) {
  const [tables, setTables] = useState<Tables>();
  const [notice, setNotice] = useState('Loading SQLite…');
  useEffect(() => {
    const opening = openTables(db, { keyspaces: board.name, tables: { cards } });
    let isCurrent = true;
    opening.then(
      (opened) => {
        if (isCurrent) setTables(opened);
      },
      (error: unknown) => {
        setNotice(messageOf(error));
      },
    );
    return () => {
      isCurrent = false;
      opening.then(
        (opened) => {
          opened.close();
        },
        () => undefined,
      );
    };
  }, [db, board]);

  const [tag, setTag] = useState('all');
  const [text, setText] = useState('');
  return (
    <section className="panel search">
      <header>
        <Icon name="filter" />
        <h2>
          Most votes <span className="muted">· live SQL</span>
        </h2>
        <div className="segments" role="group" aria-label="Tag">
          {['all', ...tags].map((each) => (
            <button
              key={each}
              aria-pressed={each === tag}
              onClick={() => {
                setTag(each);
              }}
            >
              {each}
            </button>
          ))}
        </div>
        <input
          type="search"
          placeholder="Filter by title"
          aria-label="Filter by title"
          data-testid="filter"
          value={text}
          onChange={(event) => {
            setText(event.target.value);
          }}
        />
      </header>
      <div>
        {tables ? (
          <Results tables={tables} tag={tag} text={text.trim()} />
        ) : (
          <ul className="results">
            <li className="muted">{notice}</li>
          </ul>
        )}
        <pre aria-label="The query">{highlighted}</pre>
      </div>
    </section>
  );
}
