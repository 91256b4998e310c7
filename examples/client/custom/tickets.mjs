// A workload of your own: each key of the bundled store hands out numbered tickets.

import { serveWorkload } from "../faultline.mjs";

/** @type {import("../faultline.mjs").Cluster} */
let cluster;

/** @type {(path: string, request: object) => Promise<number>} */
async function ask(path, request) {
  const url = `http://${cluster.address.host}:${cluster.address.port}/v1/${path}`;
  const answer = await globalThis.fetch(url, { method: "POST", body: JSON.stringify(request) });
  const text = await answer.text();
  if (!answer.ok) throw new Error(text);
  return JSON.parse(text).value ?? 0;
}

serveWorkload({
  byKey: true, // the keys do not affect each other
  final: ["last"], // this operation only reads, and each node performs it at the end
  generate: (random) => (random.below(2) === 0 ? ["take", 1 + random.below(3)] : ["last"]),

  // The model returns the next state, and the right result.
  initial: 0,
  step: (last, f, count) => (f === "take" ? [last + count, last + count] : [last, last]),

  connect(given) { cluster = given; },
  operations: {
    take: (key, count) => ask("add", { key, delta: count }),
    last: (key) => ask("read", { key, reads: cluster.options.reads }),
  },
});
