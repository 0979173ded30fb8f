// Polls the daemon's status, and shows the view that the URL names.

import { showCluster } from './cluster_view.js';
import {askJson, findKeyspaces, pause} from './daemon.js';
import { Browser } from './data_view.js';
import { $, chosenPlace, dataLink, element, fill, visible } from './page.js';
import {QueryView} from './query_view.js';

let firstKeyspace = ''; // The data view shows it if the URL names none.
let browser = null;
const queryView = new QueryView();

// A screen reader hears the verdict without its numbers, because those change every second.
function showSummary(sentence, verdict) {
  fill($('announcement'), sentence.replace(/^\d+ of \d+ replicas .*/s, "Some replicas aren't in sync.").replace(/ \d+ /g, ' '));
  $('summary').className = verdict;
  fill($('summary'), sentence);
}

// Offers the keyspaces that fit what was typed. Ignores an answer that comes after further typing.
async function offerKeyspaces(view) {
  const field = $(view === 'query' ? 'source-search' : 'keyspace');
  const typed = field.value;
  const names = await findKeyspaces(typed.trim());
  if (typed !== field.value) return;
  if (view === 'query') return queryView.offer(names);
  // An option can't show one text and insert another.
  fill($('keyspaces'), names.filter((name) => visible(name) === name).map((name) => element('option', {value: name})));
  firstKeyspace ||= names[0] ?? '';
}

async function refreshStatus() {
  try {
    const status = await askJson('v1/status?brief');
    const caution = status.equal && !status.healthy ? ' Something else needs attention.' : '';
    // The list of findings gives the reason of a refusal.
    const isListed = status.findings.some(({what}) => what.startsWith(status.summary));
    const summary = isListed ? status.summary.split(', because ')[0] : status.summary;
    showSummary(`${summary}.${caution}`, status.equal && status.healthy ? 'equal' : 'behind');
    fill($('node'), `${status.cluster} · ${status.address || status.caller?.name || 'device'}`);
    const {view, keyspace} = chosenPlace();
    await (view === 'cluster' ? showCluster(status, keyspace) : offerKeyspaces(view));
    $('login').hidden = true;
  } catch (error) {
    const needsToken = error.status === 401 || error.status === 403;
    if (needsToken) $('login').hidden = false;
    const refusal = needsToken && !sessionStorage.token ? 'Sign in with your token.' : `Refused: ${error.message}.`;
    showSummary(error.status ? refusal : "The daemon doesn't answer. This page shows what it said last.", 'error');
  }
  showView();
}

function showView() {
  const place = { keyspace: firstKeyspace, prefix: '', ...chosenPlace() };
  for (const link of document.querySelectorAll('nav a')) {
    const view = link.hash.slice(1);
    link.setAttribute('aria-current', view === place.view ? 'page' : 'false');
    $(`${view}-view`).hidden = view !== place.view || !$('login').hidden;
  }
  if ($('query-view').hidden) queryView.stop();
  if ($('data-view').hidden || !browser?.covers(place)) {
    browser?.close();
    browser = null;
  }
  if ($('data-view').hidden || !place.keyspace) return;
  if (!browser) {
    $('keyspace').value = place.keyspace;
    $('prefix').value = place.prefix;
    $('pause').checked = false;
    browser = new Browser(place);
  }
  browser.show(place);
}

// ---- what people do ----

window.onhashchange = ({oldURL}) => {
  showView();
  const {view, keyspace} = chosenPlace();
  if (view === 'cluster' && (keyspace || oldURL.includes('#cluster?'))) $('peers-part').focus();
  refreshStatus();
};
// If the daemon doesn't answer, the summary says so.
$('keyspace').oninput = () => offerKeyspaces('data').catch(() => {});
$('source-search').oninput = () => offerKeyspaces('query').catch(() => {});
document.onvisibilitychange = () => document.hidden || refreshStatus();
$('first-page').onclick = () => { location.hash = browser.pageLink(false); };
$('next-page').onclick = () => { location.hash = browser.pageLink(true); };
$('choice').onsubmit = (event) => {
  event.preventDefault();
  $('pause').checked = false;
  location.hash = dataLink({ keyspace: $('keyspace').value, prefix: $('prefix').value });
};
$('login').onsubmit = (event) => {
  event.preventDefault();
  [sessionStorage.token] = $('token').value.trim().split(' ');
  $('login').reset();
  refreshStatus();
};

// A page that nobody sees asks nothing, and a daemon that answers slowly is asked less often.
for (;;) {
  const start = performance.now();
  if (!document.hidden) await refreshStatus();
  await pause(Math.min(Math.max(1000, 10 * (performance.now() - start)), 5000));
}
