// Shows whether a hub has the grants, and looks up the roles in one keyspace or of one user.

import {askJson} from './daemon.js';
import {$, count, dataLink, element, fill, fillTable} from './page.js';

const ROWS_MAX = 200;
const STATES = {
  alone: 'This hub keeps the grants alone.',
  unfounded: 'This hub lacks the grants, so users get no keyspace with roles.',
  behind: "This hub hasn't caught up with the grants, so users get no keyspace with roles.",
  current: 'This hub has caught up with the grants.',
  device: 'This device gets its roles from its hubs.',
};
let lookUps = 0;

/** @param {{state: string, changes?: number, refusals?: number} | undefined} grants */
export function showGrants(grants) {
  $('grants-part').hidden = !grants;
  if (!grants) return;
  const {state, changes, refusals} = grants;
  const work =
      changes === undefined ? '' : ` Since its start: ${count(changes, 'change')}, ${count(refusals, 'refusal')}.`;
  fill($('grants-state'), STATES[state] + work);
}

/** @type {(query: URLSearchParams) => Promise<{heading: string[], rows: unknown[][]}>} */
async function findRoles(query) {
  const {members, former, grants} = await askJson(`v1/grants?${query}`);
  const ofUser = ({user, role, writes_as: prefix}) => [user, role ?? 'none', element('code', {}, prefix)];
  const ofKeyspace = ({keyspace, role, access, manages}) =>
      [element('a', {href: dataLink({keyspace})}, keyspace), role, manages ? 'manage' : access];
  if (grants) return {heading: ['Keyspace', 'Role', 'Access'], rows: grants.map(ofKeyspace)};
  return {heading: ['User', 'Role', 'Writes as'], rows: [...members, ...former].map(ofUser)};
}

$('grants-form').onsubmit = async (event) => {
  event.preventDefault();
  const name = $('grants-name').value;
  const query = new URLSearchParams(name ? {[event.submitter?.value ?? 'keyspace']: name} : {});
  const turn = ++lookUps;
  const {heading, rows = [], message = 'There are no roles'} = await findRoles(query).catch((error) => error);
  if (turn !== lookUps) return;
  fillTable('grants', heading, rows.slice(0, ROWS_MAX), `${message}.`);
  const more = rows.length - ROWS_MAX;
  fill($('grants-rest'), more > 0 ? `And ${count(more, 'more role')}: see syncline grants` : '');
};
