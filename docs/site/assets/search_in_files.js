// A page that is opened as a file may not start a worker from another file, but it may start one from a blob.
// The search is the site's only worker. assemble.py writes its source into search_source.js.
if (location.protocol === 'file:') {
  window.Worker = class extends Worker {
    constructor() {
      super(URL.createObjectURL(new Blob([window.searchSource], {type: 'text/javascript'})));
    }
  };
}
