'use strict';
// This script opens the reports that the page holds, each in a sandboxed frame in a dialog. The address #report-3
// names a report, and #report-3/porcupine a place in it.
(() => {
  const section = document.getElementById('reports'), dialog = section.querySelector('dialog');
  const [title, fullReport, closeButton] = dialog.firstElementChild.children;
  const parse = (hash) => /^#(report-\d+)(?:\/([\w-]+))?$/.exec(hash) ?? [];

  // A browser cannot ask whether a file exists. The runs' folders are probably there if the page is still in its own.
  const { home } = section.dataset, isAtHome = home !== '' && location.pathname.split('/').at(-2) === encodeURIComponent(home);

  // unpack reverses the function pack in columns.go.
  const unpack = (element) => {
    const bytes = Uint8Array.from(atob(element.textContent), (c) => c.charCodeAt(0));
    return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'))).text();
  };

  // inFrame runs in the report. A frame resolves links against the page around it, so it must follow them itself.
  const inFrame = (anchor) => {
    const jump = (hash) => location.replace('about:srcdoc' + hash); // without a step for Back, which closes the report
    document.addEventListener('click', (e) => {
      const href = e.target.closest('a[href]')?.getAttribute('href');
      if (!href) return;
      e.preventDefault();
      if (href.startsWith('#')) jump(href);
      else parent.postMessage({ visit: href }, '*');
    });
    document.addEventListener('keydown', (e) => { if (e.key === 'Escape') parent.postMessage({ close: true }, '*'); });
    if (anchor) window.addEventListener('load', () => jump('#' + anchor));
  };

  const paragraph = (text) => Object.assign(document.createElement('p'), { textContent: text });

  const contentOf = async (item, anchor) => {
    const packed = item.querySelector('data');
    if (!packed) return paragraph(item.querySelector('span').textContent);
    const parts = await Promise.all([packed, document.getElementById('shared')].map(unpack));
    const srcdoc = `${parts.join('')}<script>(${inFrame})(${JSON.stringify(anchor)})<\/script>`;
    return Object.assign(document.createElement('iframe'), { title: title.textContent, sandbox: 'allow-scripts', srcdoc });
  };

  const display = (content) => {
    dialog.children[1]?.remove();
    dialog.append(content);
    if (!dialog.open) dialog.showModal();
  };

  // show makes the dialog agree with the address.
  const show = async () => {
    const [hash, id, anchor = ''] = parse(location.hash), item = id && document.getElementById(id);
    if (!item) {
      dialog.close();
      dialog.children[1]?.remove();
      return;
    }
    title.textContent = item.firstElementChild.textContent;
    if (isAtHome) Object.assign(fullReport, { hidden: false, href: item.dataset.page });
    display(paragraph('Opening the report…'));
    const content = await contentOf(item, anchor).catch((e) => paragraph('The report cannot be shown: ' + e.message));
    if (location.hash !== hash) return; // the reader has moved on
    display(content);
    content.addEventListener('load', () => content.focus(), { once: true }); // the arrow keys then scroll the report
  };

  const close = () => {
    if (history.state?.byLink) return history.back();
    history.replaceState(null, '', '#');
    show();
  };

  // The browser would scroll to the list of reports, and the reader would lose their place.
  document.addEventListener('click', (e) => {
    const href = e.target.closest('a[href]')?.getAttribute('href');
    if (!parse(href)[0] || e.ctrlKey || e.metaKey || e.shiftKey) return;
    e.preventDefault();
    history.pushState({ byLink: true }, '', href);
    show();
  });
  closeButton.addEventListener('click', close);
  dialog.addEventListener('cancel', (e) => { e.preventDefault(); close(); });
  dialog.addEventListener('click', (e) => { if (e.target === dialog) close(); }); // on the backdrop
  window.addEventListener('message', (e) => {
    if (!e.source || e.source !== dialog.querySelector('iframe')?.contentWindow) return;
    if (e.data.close) close();
    if (/^https?:\/\//.test(e.data.visit)) location.assign(e.data.visit);
  });
  window.addEventListener('popstate', show);
  show();
})();
