// Shows attached files: their transfers, and a button beside each reference.

import {ask} from './daemon.js';
import {$, bytes, dataLink, element, fill, fillTable} from './page.js';

const REFERENCE = /^syncline-file:([0-9a-f]{64}):(\d+):/;

function transferRow({keyspace, reference, state, message, size, bytes_done: done}) {
  return [
    element('code', {}, REFERENCE.exec(reference)[1].slice(0, 12)),
    element('a', {href: dataLink({keyspace})}, keyspace),
    [
      element('span', {class: `badge ${state === 'refused' ? 'error' : 'quiet'}`}, state),
      element('div', {class: 'hint'}, message ?? ''),
    ],
    [element('progress', {value: done, max: size, 'aria-label': 'Done'}), ` ${bytes(done)} of ${bytes(size)}`],
  ];
}

// Shows the member `files` of a status, which a daemon without files leaves out.
export function showFiles(files) {
  $('files-part').hidden = !files;
  if (!files) return;
  fill($('files-summary'), `${files.text}.`);
  const heading = ['File', 'Keyspace', 'State', 'Progress'];
  fillTable('files', heading, files.transfers.map(transferRow), 'No file is under way.');
}

// Returns the elements that follow a value: a button if it is a reference.
export function downloadButton(value) {
  const size = typeof value === 'string' && REFERENCE.exec(value)?.[2];
  return size ? [' ', element('button', {'data-file': value}, `Download ${bytes(Number(size))}`)] : [];
}

// A link would send no token. The Blob gets no type that a browser shows, because it has this page's origin.
export async function download(keyspace, button) {
  const {file} = button.dataset;
  try {
    const response = await ask(`v1/files?${new URLSearchParams({keyspace, file, timeout: '5s'})}`, {signal: null});
    const href = URL.createObjectURL(new Blob([await response.blob()], {type: 'application/octet-stream'}));
    element('a', {href, download: REFERENCE.exec(file)[1].slice(0, 12)}).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  } catch (error) {
    fill(button, `Failed: ${error.message}`);
  }
}
