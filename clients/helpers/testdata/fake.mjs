// In-memory clients for the test of the helpers. The key of an acquire says how it ends.

import assert from "node:assert";
import { Buffer } from "node:buffer";
import console from "node:console";
import process from "node:process";
import * as faultline from "../node/faultline.mjs";

/** @type {faultline.Cluster} */
let cluster;
/** @type {Map<string, faultline.Value>} */
const values = new Map();

/** @param {faultline.Cluster} c */
function connect(c) {
  console.log("noise");
  assert.deepEqual([c.url, c.ttl, c.sentinels], ['a"\u00e9<', 1500, [{ host: "n1", port: 26379 }]]);
  cluster = c;
}

/** @type {Record<string, () => Promise<void>>} */
const clients = {
  lock: () => faultline.serveLock({
    connect, promise: "fenced-data", renews: true, permits: 2,
    async acquire(key, owner) {
      cluster.lost("an earlier owner");
      if (key.startsWith("lost")) {
        cluster.lost(owner);
        cluster.lost();
      }
      if (key === "error") throw new Error("broken\n\u00e9");
      return !key.endsWith("taken");
    },
    release(key) {
      cluster.lost();
      if (key === "error") throw new Error("broken");
    },
    token: () => 2n ** 53n + 1n,
  }),
  "read-write": () => faultline.serveLock({
    connect, waits: true, library: "fake",
    acquire: () => true,
    release() {},
    acquireShared: (key, owner, { wait }) => wait === 500,
    releaseShared: () => Promise.reject(new Error("reader")),
    held() {
      cluster.lost();
      return true;
    },
  }),
  operations: () => faultline.serveOperations({
    connect, retried: ["pay"], ordered: ["show"],
    setup: () => Buffer.from(cluster.stores.redis.url),
    operations: {
      acquire: () => false,
      pay: () => Promise.reject(new faultline.Refused("busy")),
    },
    observers: { show: (key, value, fixture) => new Map([["fixture", fixture], ["values", new Set([value])]]) },
    invariant: () => false,
  }),
  reentrant: () => faultline.serveLock({
    connect, reentrant: true,
    acquire: () => true,
    release: () => cluster.lost(),
  }),
  counter: () => faultline.serveCounter({
    connect,
    increment: (key, amount) => values.set(key, amount),
    count: (key) => values.get(key),
  }),
  cache: () => faultline.serveCache({
    connect, staleness: 500,
    get: (key) => values.get(key),
    set: (key, value, ttl) => values.set(key, Buffer.from(`${value}${ttl}`)),
    delete: (key) => values.delete(key),
  }),
  "cache-aside": () => faultline.serveCacheAside({
    connect, staleness: 1500,
    read: (key) => values.get(key),
    write: (key, value) => values.set(key, String(value)),
    load: () => "1",
  }),
  election: () => faultline.serveElection({
    connect,
    campaign: (key, candidate, wait) => wait || null,
    proclaim: (key, candidate) => candidate === "a",
    resign: (key, candidate) => Promise.reject(new faultline.Refused(candidate)),
    candidates: () => new Map([[7, "b"], [3, "a"]]),
  }),
};
await clients[process.argv[2]]();
