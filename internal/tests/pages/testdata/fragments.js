// Follows the links to places in the page, and lists the first thing that goes wrong. It goes back after one link of each
// kind, such as #op-N. If `all` is set, it then follows the other links too.
async (all) => {
  const deadline = 20000; // in milliseconds; only a page that is wrong takes that long
  const soon = async (holds) => {
    for (const end = performance.now() + deadline; !holds(); await new Promise((wake) => setTimeout(wake))) {
      if (performance.now() > end) return false;
    }
    return true;
  };
  const isOnScreen = (e) => {
    if (!e?.checkVisibility()) return false;
    const box = e.getBoundingClientRect();
    return box.bottom >= 0 && box.top < innerHeight;
  };

  const follow = (link) => {
    link.click();
    const id = decodeURIComponent(link.hash.slice(1));
    return soon(() => location.hash === link.hash && isOnScreen(document.getElementById(id)));
  };
  const links = [...document.querySelectorAll('a[href^="#"]:not([href^="#report-"])')]; // those open a dialog
  const oneOfEach = (keyOf) => new Map(links.map((link) => [keyOf(link.hash), link])).values();

  const start = location.href;
  history.replaceState('start', '');
  for (const link of oneOfEach((hash) => hash.replace(/\d+$|^#[a-z]+$/, ''))) {
    if (!await follow(link)) return [`${link.hash} shows no element`];
    if (history.state === 'start') return [`after ${link.hash}, Back would leave the page`];
    history.back();
    if (!await soon(() => location.href === start)) return [`after ${link.hash}, Back leads to ${location.href}`];
  }
  for (const link of all ? oneOfEach((hash) => hash) : []) {
    if (!await follow(link)) return [`${link.hash} shows no element`];
  }
  return [];
}
