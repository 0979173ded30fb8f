// How users are shown. The hub has checked each user's name against a token.
import type { CSSProperties } from 'react';
import type { Visitor } from 'syncline';

const colors = ['#4f46e5', '#c2410c', '#0f766e', '#be185d', '#1d63d1', '#7e22ce'] as const;

const guestNumber = (user: string) => /^guest-(\d{1,2})$/.exec(user)?.[1];

export const userOf = ({ name }: Visitor) => name.replace(/^user:/, '');

export function labelOf(user: string): string {
  const number = guestNumber(user);
  return number === undefined ? user : `Guest ${number}`;
}

export function colorOf(user: string): string {
  let sum = 0;
  for (const letter of user) sum += letter.codePointAt(0) ?? 0;
  return colors[(Number(guestNumber(user) ?? sum) + colors.length - 1) % colors.length] ?? colors[0];
}

/** Returns a style that gives an element and its children the user's colour. */
export const styleOf = (user: string) => ({ '--person': colorOf(user) }) as CSSProperties;

export function Avatar({ user }: { user: string }) {
  const number = guestNumber(user);
  return (
    <span className="avatar" style={styleOf(user)} aria-hidden="true">
      {number === undefined ? Array.from(user)[0]?.toUpperCase() : `G${number}`}
    </span>
  );
}
