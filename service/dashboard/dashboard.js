// Polls the daemon's status, and shows the view that the URL names.

import { showCluster } from './cluster_view.js';
import { askJson, pause } from './daemon.js';
import { Browser } from './data_view.js';
import { $, chosenPlace, dataLink, element, fill } from './page.js';
import {QueryView} from './query_view.js';

let firstKeyspace = ''; // The data view shows it if the URL names none.
let browser = null;
const queryView = new QueryView();

// A screen reader only hears when the verdict changes, because the numbers change every second.
function showSummary(sentence, verdict) {
  if ($('summary').className !== verdict) fill($('announcement'), sentence);
  $('summary').className = verdict;
  fill($('summary'), sentence);
}

async function refreshStatus() {
  try {
    const [status, { notices }] = await Promise.all([askJson('v1/status'), askJson('v1/notices')]);
    showSummary(`${status.summary}.`, status.equal ? 'equal' : 'behind');
    fill($('node'), `${status.cluster} · ${status.address || 'device'}`);
    fill($('keyspaces'), status.keyspaces.map(({ name }) => element('option', { value: name })));
    showCluster(status, notices);
    if (chosenPlace().view === 'query') await queryView.offer(status.keyspaces.map(({name}) => name));
    firstKeyspace ||= status.keyspaces[0]?.name ?? '';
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

window.onhashchange = () => {
  showView();
  if (chosenPlace().view === 'query') refreshStatus();
};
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

for (;; await pause(1000)) await refreshStatus();
