// In-memory clients of a store for the test of the helpers. They hold one value each.

import process from "node:process";
import * as faultline from "../node/faultline.mjs";

/** @type {string | null} */
let value = null;
/** @type {Record<string, number>} */
let accounts = {};

function connect() {}

/** @type {(key: string, given: number) => void} */
function put(key, given) { value = String(given); }

function take() {
  const taken = value;
  value = null;
  return taken;
}

/** @type {faultline.Client & faultline.Workload} */
const tickets = {
  connect, byKey: true, final: ["last"], initial: 0,
  generate: (random) => ["take", random.unique()],
  operations: { take: async (key, count) => 10 * count },
};

if (process.argv[2] === "history") {
  await faultline.serveWorkload({
    ...tickets,
    connect() { throw new Error("there are no nodes"); },
    check: (history) => [{ name: "gap", explain: history[0].node, ops: history }],
  });
} else {
  await faultline.serveAny({
    register: {
      connect, write: put,
      read: () => value,
      cas(key, old, given) {
        if (value !== String(old)) return false;
        put(key, given);
        return true;
      },
    },
    set: { connect, add: put, remove: take, elements: () => new Set(value ? [value] : []) },
    queue: { connect, enqueue: put, dequeue: take },
    transactions: { connect, isolation: "serializable", transact: (steps) => [null, [steps[steps.length >> 1][2]]] },
    bank: {
      connect,
      open(balances) { accounts = balances; },
      transfer: (from, to, amount) => accounts[from] >= amount,
      balances: () => accounts,
    },
    uniqueIds: { connect, generate: (key) => `${key}-1` },
    workload: {
      ...tickets,
      step(last, f, count) {
        if (f !== "take") throw new Error(f);
        return [last + count, last + count];
      },
    },
  });
}
