// Asks the daemon. The dashboard uses only the HTTP API of docs/http.md.

export async function ask(path, options = {}) {
  const headers = sessionStorage.token ? { Authorization: `Bearer ${sessionStorage.token}` } : {};
  const response = await fetch(path, { signal: AbortSignal.timeout(10_000), ...options, headers: { ...headers, ...options.headers } });
  if (response.ok) return response;
  const {error, detail} = await response.json().catch(() => {
    throw new Error(`A proxy answered with the status ${response.status} instead of the daemon`);
  });
  throw Object.assign(new Error(detail), {status: response.status, word: error});
}

// Keeps each number that JavaScript would change as raw JSON, which JSON.stringify() prints with all its digits.
// An older browser can't do that.
export const keepsDigits = 'rawJSON' in JSON;
export const isContainer = (value) => typeof value === 'object' && value !== null && !JSON.isRawJSON?.(value);
export const parseExact = (text) => JSON.parse(text, (name, value, context) =>
  (keepsDigits && typeof value === 'number' && String(value) !== context.source ? JSON.rawJSON(context.source) : value));
export const askJson = async (path) => parseExact(await (await ask(path)).text());
export const pause = (ms) => new Promise((resume) => setTimeout(resume, ms));

// Returns a key for a query. JSON has another name for a key that begins with $ or isn't UTF-8.
export function escapedKey(name) {
  if (!name.startsWith('$base64:')) return encodeURIComponent(name.replace(/^\$/, ''));
  return [...atob(name.slice(8))].map((byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`).join('');
}

// Returns the name of a keyspace, a key or a member as its user wrote it. JSON doubles a first $.
export const plainName = (name) => name.replace(/^\$\$/, '$');

// Returns the first names of keyspaces that contain a text.
export async function findKeyspaces(contains) {
  const {keyspaces} = await askJson(`v1/keyspaces?${new URLSearchParams({contains, limit: 30})}`);
  return keyspaces.map(({name}) => plainName(name));
}

// Yields the events of a response. EventSource would do that, but it can't send a token.
export async function* eventsOf(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', read; !(read = await reader.read()).done;) {
    const events = (rest + read.value).split('\n\n');
    rest = events.pop();
    for (const text of events) yield Object.fromEntries(text.split('\n').map((line) => line.split(/: (.*)/s, 2)));
  }
}
