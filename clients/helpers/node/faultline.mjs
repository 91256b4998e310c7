// Connects your code to faultline's `--client`. It has no dependencies.
//
// Pass an object to a function such as serveOperations, serveLock, serveRegister or serveWorkload. Its operations may
// be async. An exception in an operation means that its outcome is unknown. Times are milliseconds. What the program
// prints goes to standard error.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import v8 from "node:v8";

/** Throw this if an operation had no effect, and never will. */
export class Refused extends Error {}

/**
 * @template T
 * @typedef {T | PromiseLike<T>} Result
 */

/** @typedef {number | bigint | string | Buffer | null | undefined} Value An integer, also as text, or none. */
/** @typedef {{host: string, port: number}} Address */

/**
 * @typedef {object} Cluster The system under test.
 * @property {string} url The usual connection string.
 * @property {Address} address This program's node.
 * @property {Address[]} addresses
 * @property {Record<string, Address & {url: string}>} stores The servers by their names, such as redis and postgres.
 * @property {Address[]} sentinels
 * @property {string} master The primary's name at the sentinels.
 * @property {number} ttl Use it for leases and session timeouts.
 * @property {number} timeout The time limit of an operation.
 * @property {Record<string, string>} options
 * @property {string} workload
 * @property {(owner?: string) => void} lost Call it as soon as the current lock may be lost. With an owner,
 *   it has no effect after this owner's release.
 */

/**
 * @typedef {object} Client What all kinds of clients have in common.
 * @property {(cluster: Cluster) => unknown} connect Called once, before the first operation.
 * @property {string} [library] The name and version of the library under test, for reports.
 */

/**
 * @callback Operation It may return anything that JSON can express.
 * @param {string} key
 * @param {number} value A small unique integer.
 * @param {any} fixture What setup has returned in this run, in whichever instance it was called.
 * @returns {unknown}
 */

/**
 * @typedef {object} Application Any operations of an application. Faultline compares them with what they do one after
 *   the other. Three instances of the program run at once, so keep the state in the stores.
 * @property {Operation} [setup] Creates the data with which each run begins.
 * @property {Record<string, Operation>} operations
 * @property {Record<string, Operation>} [observers] Operations that show the state. They are also called at the end of
 *   each run.
 * @property {string[]} [retried] The operations that their caller repeats after an unknown outcome.
 * @property {string[]} [ordered] The operations and observers in whose results the order of a list matters.
 * @property {string[]} [final] The observers that count only at the end of a run.
 * @property {string[]} [atLeastOnce] The operations that run again and again, as the worker of a queue does.
 * @property {string[]} [ignoredData] The tables and keys, such as "stats:*", that overlapping operations may leave
 *   unlike any serial order.
 * @property {Operation} [recovery] Does what your timers do after a fault, such as handing out a dead worker's jobs.
 * @property {Operation} [setClock] Its value says by how many seconds this instance's own clock must be ahead.
 * @property {Operation} [invariant] Checks the state at the end of each run. It fails by returning false, or by an
 *   assertion.
 */

/** @param {Client & Application} application */
export function serveOperations(application) {
  const { setup, invariant, observers = {}, retried = [], ordered = [] } = application;
  const { final, atLeastOnce, recovery, setClock } = application;
  const hooks = { "(recovery)": recovery, "(clock)": setClock };
  const declared = { ...application.operations, ...observers };
  const first = {
    operations: Object.keys(declared), observers: Object.keys(observers), retried, ordered,
    setup: Boolean(setup), invariant: Boolean(invariant),
    ignored_data: application.ignoredData,
    final, at_least_once: atLeastOnce, recovery: recovery && "(recovery)", clock: setClock && "(clock)",
  };
  /** @type {Operations} */
  const calls = {};
  for (const [f, operation] of Object.entries({ setup, ...hooks, ...declared })) {
    calls[f] = async (key, value, fixture) => plain(await operation?.call(application, key, value, fixture));
  }
  calls.invariant ??= async (key, value, fixture) => {
    try {
      return (await invariant?.call(application, key, value, fixture)) !== false;
    } catch (error) {
      throw error instanceof Error && error.name === "AssertionError" ? new Refused(error.message) : error;
    }
  };
  return serve(application, first, calls);
}

/**
 * Converts what drivers usually return into what JSON can express.
 * @param {unknown} result
 */
function plain(result) {
  return JSON.parse(JSON.stringify(result ?? null, function (name, value) {
    if (this[name] instanceof Uint8Array || typeof value === "bigint") return String(this[name]);
    if (value instanceof Map) return Object.fromEntries(value);
    return value instanceof Set ? [...value] : value;
  }));
}

/**
 * @callback Acquire Returns false if the lock is taken. It may instead block, even without a time limit.
 * @param {string} key
 * @param {string} owner
 * @param {{ttl: number, wait: number}} times
 * @returns {Result<boolean>}
 */

/**
 * @typedef {object} Lock A lock, a semaphore or a read-write lock. The program holds at most one at a time.
 * @property {Acquire} acquire
 * @property {(key: string, owner: string) => unknown} release Called once after each successful acquire,
 *   even if the lock was lost.
 * @property {"exclusion" | "exclusion-within-lease" | "fenced-data"} [promise] The last needs token.
 * @property {() => Result<Value>} [token] Returns the fencing token of the lock that was just acquired.
 * @property {boolean} [renews] The lease is renewed in the background. Otherwise a holder stops after ttl.
 * @property {number} [permits] How many owners may hold the lock at once. More than 1 makes it a semaphore.
 * @property {Acquire} [acquireShared] Takes the read lock of a read-write lock; acquire takes the write lock.
 * @property {(key: string, owner: string) => unknown} [releaseShared] The default is release.
 * @property {boolean} [waits] acquire waits for at most wait, which is 0 unless the run has --opt acquire=wait.
 * @property {boolean} [reentrant] The holder may acquire again, with the same owner. Each acquire gets its release.
 * @property {(key: string, owner: string) => Result<boolean>} [held] Returns whether the library still holds
 *   the lock. After false, the holder stops.
 */

/** @param {Client & Lock} lock */
export function serveLock(lock) {
  const { promise = "exclusion", renews = false, permits, waits, reentrant } = lock;
  let holder = "";
  /** @type {Operations} */
  const operations = {
    async acquire(key, { owner, shared, ttl, wait }) {
      const acquire = (shared && lock.acquireShared) || lock.acquire;
      const granted = await acquire.call(lock, key, owner, { ttl: millis(ttl), wait: millis(wait) });
      if (!granted) throw new Refused("the lock is taken");
      holder = owner;
      return lock.token?.();
    },
    async release(key, { owner, shared, nested }) {
      if (owner !== holder) throw new Refused("this owner does not hold the lock");
      if (!nested) holder = "";
      const release = (shared && lock.releaseShared) || lock.release;
      await release.call(lock, key, owner);
    },
  };
  if (lock.held) {
    operations.held = async (key, { owner }) => owner === holder && Boolean(await lock.held?.(key, owner));
  }
  const shared = Boolean(lock.acquireShared);
  return serve(lock, { lock: promise, renews, permits, waits, reentrant, shared }, operations);
}

/**
 * @typedef {object} Cache For the workload cache, or for cache-aside with a store that faultline keeps.
 * @property {(key: string) => Result<Value>} get
 * @property {(key: string, value: number, ttl: number) => unknown} set With a ttl of 0, it does not expire.
 * @property {(key: string) => unknown} delete
 * @property {"not-late" | "not-early" | "exact" | "none"} [expiry] When values expire.
 * @property {number} [staleness] For how long reads may still return a value that was replaced.
 */

/** @param {Client & Cache} cache */
export function serveCache(cache) {
  const { expiry = "not-late", staleness = 0 } = cache;
  return serve(cache, { expiry, staleness: staleness / 1000 }, {
    get: (key) => cache.get(key),
    async set(key, { value, ttl }) { await cache.set(key, value, millis(ttl)); },
    async delete(key) { await cache.delete(key); },
  });
}

/**
 * @typedef {object} CacheAside A store behind a cache, with your own strategy, for the workload cache-aside.
 * @property {(key: string) => Result<Value>} read Reads through the cache.
 * @property {(key: string, value: number) => unknown} write Also updates or invalidates the cache.
 * @property {(key: string) => Result<Value>} load Reads from the store alone.
 * @property {number} [staleness] For how long reads may still return a value that was replaced.
 */

/** @param {Client & CacheAside} store */
export function serveCacheAside(store) {
  return serve(store, { staleness: (store.staleness ?? 0) / 1000 }, {
    read: (key) => store.read(key),
    async write(key, value) { await store.write(key, value); },
    load: (key) => store.load(key),
  });
}

/**
 * @typedef {object} Counter For the workload counter.
 * @property {(key: string, amount: number) => unknown} increment Adds the amount exactly once.
 * @property {(key: string) => Result<Value>} count Returns the sum. No value counts as 0.
 */

/** @param {Client & Counter} counter */
export function serveCounter(counter) { return serveAny({ counter }); }

/** @type {(counter: Client & Counter) => Program} */
function counterProgram(counter) {
  return program("counter", counter, {}, {
    async increment(key, amount) { await counter.increment(key, amount); },
    count: async (key) => (await counter.count(key)) ?? 0,
  });
}

/**
 * @typedef {object} Election A leader election. The program has at most one candidate at a time.
 * @property {(key: string, candidate: string, wait: number) => Result<Value>} campaign Returns the
 *   candidate's term once it leads. After null, it is called again.
 * @property {(key: string, candidate: string) => Result<boolean>} proclaim Asks a server whether the
 *   candidate still leads.
 * @property {(key: string, candidate: string) => unknown} resign Removes the candidate, whether it leads,
 *   waits or is gone.
 * @property {(key: string) => Result<Map<number | bigint, string>>} candidates Returns all candidates by
 *   term, from a linearizable read.
 */

/** @param {Client & Election} election */
export function serveElection(election) {
  return serve(election, { renews: true }, {
    campaign: (key, { candidate, wait }) => election.campaign(key, candidate, millis(wait)),
    proclaim: (key, { candidate }) => election.proclaim(key, candidate),
    async resign(key, { candidate }) { await election.resign(key, candidate); },
    candidates: async (key) => [...(await election.candidates(key))].sort(([a], [b]) => (a < b ? -1 : 1)),
  });
}

/**
 * @typedef {object} Register Keys with one value each, for the workload register.
 * @property {(key: string) => Result<Value>} read
 * @property {(key: string, value: number) => unknown} write
 * @property {(key: string, old: number, value: number) => Result<boolean>} [cas] Returns false if the key has another
 *   value than old.
 * @property {(key: string) => Result<Value>} [localRead] Reads this node's own copy.
 */

/** @param {Client & Register} register */
export function serveRegister(register) { return serveAny({ register }); }

/** @type {(register: Client & Register) => Program} */
function registerProgram(register) {
  /** @type {Operations} */
  const operations = { read: (key) => register.read(key), async write(key, value) { await register.write(key, value); } };
  if (register.cas) operations.cas = async (key, [old, value]) => Boolean(await register.cas?.(key, old, value));
  if (register.localRead) operations["local-read"] = (key) => register.localRead?.(key);
  return program("register", register, {}, operations);
}

/**
 * @typedef {object} Sets Sets of integers, for the workload set. It needs contains or elements, or both.
 * @property {(key: string, element: number) => unknown} add
 * @property {(key: string, element: number) => unknown} remove
 * @property {(key: string, element: number) => Result<boolean>} [contains]
 * @property {(key: string) => Result<Iterable<Value>>} [elements]
 */

/** @param {Client & Sets} set */
export function serveSet(set) { return serveAny({ set }); }

/** @type {(set: Client & Sets) => Program} */
function setProgram(set) {
  if (!set.contains && !set.elements) throw new Error("a set needs contains or elements");
  const elements = async (key = "") => [...((await set.elements?.(key)) ?? [])];
  return program("set", set, {}, {
    async add(key, element) { await set.add(key, element); },
    async remove(key, element) { await set.remove(key, element); },
    async contains(key, element) {
      return set.contains ? Boolean(await set.contains(key, element)) : (await elements(key)).map(Number).includes(element);
    },
    ...(set.elements && { elements }),
  });
}

/**
 * @typedef {object} Queue Queues of integers, for the workload queue.
 * @property {(key: string, element: number) => unknown} enqueue
 * @property {(key: string) => Result<Value>} dequeue Removes and returns the oldest element, or null at once.
 */

/** @param {Client & Queue} queue */
export function serveQueue(queue) { return serveAny({ queue }); }

/** @type {(queue: Client & Queue) => Program} */
function queueProgram(queue) {
  return program("queue", queue, {}, {
    async enqueue(key, element) { await queue.enqueue(key, element); },
    dequeue: (key) => queue.dequeue(key),
  });
}

/** @typedef {["append" | "w" | "r", string, number | null]} Step */

/**
 * @typedef {object} Transactions In the workload append, each key has a list; in rmw and long-fork, an integer.
 * @property {(steps: Step[]) => Result<unknown[]>} transact Performs the steps in one transaction. It returns the
 *   results of the reads in their order, with null for a key that does not exist.
 * @property {string} [isolation] The default is strict-serializable.
 */

/** @param {Client & Transactions} transactions */
export function serveTransactions(transactions) { return serveAny({ transactions }); }

/** @type {(transactions: Client & Transactions) => Program} */
function transactionsProgram(transactions) {
  return program("append rmw long-fork", transactions, { isolation: transactions.isolation }, {
    async txn(_, /** @type {Step[]} */ steps) {
      const results = plain(await transactions.transact(globalThis.structuredClone(steps)));
      const reads = steps.filter(([f]) => f === "r");
      if (results?.length !== reads.length) throw new Error(`transact must return the results of ${reads.length} reads`);
      for (const [i, read] of reads.entries()) read[2] = results[i];
      return steps;
    },
  });
}

/**
 * @typedef {object} Bank Accounts, for the workload bank. Each method is one transaction.
 * @property {(balances: Record<string, number>) => unknown} open Creates the accounts. It may be called again, and must
 *   not change accounts that exist.
 * @property {(from: string, to: string, amount: number) => Result<boolean>} transfer Returns false if from has less
 *   than the amount.
 * @property {(accounts: string[]) => Result<Record<string, Value>>} balances Of those accounts that exist.
 * @property {string} [isolation] The default is strict-serializable.
 */

/** @param {Client & Bank} bank */
export function serveBank(bank) { return serveAny({ bank }); }

/** @type {(bank: Client & Bank) => Program} */
function bankProgram(bank) {
  return program("bank", bank, { isolation: bank.isolation }, {
    async open(_, balances) { await bank.open(balances); },
    transfer: (_, { from, to, amount }) => bank.transfer(from, to, amount),
    balances: async (_, accounts) => plain(await bank.balances(accounts)),
  });
}

/** @typedef {{generate: (key: string) => unknown}} UniqueIds Returns a new id, for the workload unique-ids. */

/** @param {Client & UniqueIds} uniqueIds */
export function serveUniqueIds(uniqueIds) { return serveAny({ uniqueIds }); }

/** The source of all choices of a workload's generate, so that a seed gives the same operations again. */
export class Random {
  #drawn = 0;
  #seed;

  /**
   * @param {number} seed
   * @param {number} used How many unique values the earlier operations have.
   */
  constructor(seed, used) {
    this.#seed = seed;
    this.used = used;
  }

  /**
   * Returns an integer from 0 to limit - 1.
   * @param {number} limit
   */
  below(limit) {
    const bytes = 6; // the most that a number holds exactly
    return createHash("sha256").update(`${this.#seed} ${this.#drawn++}`).digest().readUIntBE(0, bytes) % limit;
  }

  /**
   * @template T
   * @param {T[]} choices
   */
  choice(choices) { return choices[this.below(choices.length)]; }

  /** Returns a positive integer that no other operation of the run has. */
  unique() { return ++this.used; }
}

/**
 * @typedef {object} Op An operation of a history. Unlike other times, start and end are seconds.
 * @property {number} index
 * @property {number} process
 * @property {string} node
 * @property {string} f
 * @property {string} key
 * @property {any} argument
 * @property {"ok" | "fail" | "info"} type With info, the outcome is unknown, and end is null.
 * @property {any} result
 * @property {number} start
 * @property {number | null} end
 */

/**
 * @typedef {object} Workload Your own operations, for the workload custom. Arguments and results are what JSON can
 *   express, and an integer from 2^53 on is a BigInt. It needs either step or check. To check a recorded history, it
 *   needs no other function.
 * @property {(random: Random) => [string, unknown?]} [generate] Returns the name and the argument of an operation. It
 *   runs in an instance that has not connected.
 * @property {Record<string, (key: string, argument: any) => unknown>} [operations]
 * @property {string[]} [reads] The operations that change nothing.
 * @property {string[]} [final] The reads that each node performs on each key at the end.
 * @property {boolean} [byKey] The operations on different keys never affect each other. Otherwise a run has one key.
 * @property {any} [initial] The model's first state. A state is data: it has no functions and no private fields.
 * @property {(state: any, f: string, argument: any, result: any, known: boolean) => [unknown, unknown]} [step] A
 *   sequential model. It returns the next state, and the right result. If the outcome is unknown, known is false and
 *   the store's result is undefined.
 * @property {(history: Op[]) => Result<Iterable<{name: string, explain: string, ops: Op[]}>>} [check] Returns the
 *   anomalies of the whole history, each with the operations that show it.
 */

/** @param {Partial<Client> & Workload} workload */
export function serveWorkload(workload) { return serveAny({ workload }); }

/** @type {(workload: Partial<Client> & Workload) => Program} */
function workloadProgram(workload) {
  if (Boolean(workload.step) === Boolean(workload.check)) throw new Error("a workload needs either step or check");
  const model = new Model(workload);
  /** @type {Op[]} */
  const history = [];
  /** @type {Operations} */
  const operations = {
    "(draw)"(_, { seed, count, unique }) {
      const random = new Random(seed, unique);
      const drawn = Array.from({ length: count }, () => {
        if (!workload.generate) throw new Error("a run needs the function generate");
        const [f, argument] = workload.generate(random);
        return exact([f, argument]);
      });
      return { operations: drawn, unique: random.used };
    },
    "(step)": (_, questions) => model.explain(questions),
    "(steps)": (_, batch) => model.steps(batch),
    "(describe)": (_, numbers) => model.describe(numbers),
    "(record)"(_, ops) { history.push(...ops); },
    "(check)": async () => anomaliesOf(await workload.check?.([...history])),
  };
  for (const [f, operation] of Object.entries(workload.operations ?? {})) {
    operations[f] = async (key, argument) => exact(await operation.call(workload, key, argument));
  }
  const { byKey, reads, final } = workload;
  const check = workload.step ? "model" : "history";
  const custom = { check, by_key: byKey, reads, final, initial: 0, numbered: true };
  const client = { connect: (/** @type {Cluster} */ cluster) => workload.connect?.(cluster), library: workload.library };
  return program("custom", client, { operations: [], custom }, operations);
}

/** @param {any} found What check has returned. */
function anomaliesOf(found) {
  const refuse = (/** @type {unknown} */ value) => {
    throw new TypeError(`check has returned ${spelled(value).slice(0, 80)}; expected a list of anomalies`);
  };
  if (found === undefined || found === null) return [];
  if (typeof found !== "object" || !(Symbol.iterator in found)) refuse(found);
  return [...found].map((anomaly) => {
    if (!Array.isArray(anomaly?.ops)) refuse([anomaly]);
    return { name: anomaly.name, explain: anomaly.explain, ops: anomaly.ops.map((/** @type {Op} */ op) => op.index) };
  });
}

/** @typedef {[f: string, argument: any, result?: any]} Call It has no result if the outcome is unknown. */

/** Performs the steps of a model. Two states get one number only if a step cannot tell them apart. */
class Model {
  /** After this time it answers the steps so far, so that faultline's time limit applies to a single step. */
  static #SLICE = 1000;
  /** About the bytes that the tables need for a state. */
  static #OVERHEAD = 100;

  #workload;
  /** @type {Call[]} */
  #calls = [];
  /** @type {unknown[]} */
  #states = [];
  /** @type {Map<string, number>} */
  #texts = new Map();
  /** @type {Map<string, number>} */
  #others = new Map();
  #bytes = 0;

  /** @param {Workload} workload */
  constructor(workload) {
    this.#workload = workload;
    if (workload.step) this.#number(workload.initial);
  }

  /** @param {{first: number, operations: Call[], steps: number[]}} batch */
  steps({ first, operations, steps }) {
    this.#calls.length = first;
    this.#calls.push(...operations);
    this.#bytes = 0;
    const next = [];
    /** @type {Record<number, unknown>} */
    const results = {};
    const end = Date.now() + Model.#SLICE;
    for (let i = 0; i < steps.length && (i === 0 || Date.now() < end); i += 2) {
      const call = this.#calls[steps[i + 1]];
      const [after, right] = this.#apply(steps[i], call);
      const [known, recorded] = [call.length > 2, call[2]];
      // Faultline compares all other results.
      const isCompared = typeof right === typeof recorded && (typeof right === "string" || Number.isSafeInteger(right));
      if (known && !isCompared) results[next.length] = exact(right, { recorded });
      next.push(known && isCompared && right !== recorded ? -1 : this.#number(after));
    }
    return { next, results, bytes: this.#bytes };
  }

  /** @param {[number, ...Call][]} questions */
  explain(questions) {
    return questions.map(([number, ...call]) => {
      const [after, right] = this.#apply(number, call);
      return [this.#number(after), exact(right, { recorded: call[2] })];
    });
  }

  /** @param {number[]} numbers */
  describe(numbers) { return numbers.map((number) => spelled(this.#states[number]).slice(0, 1000)); }

  /** @type {(number: number, call: Call) => unknown[]} */
  #apply(number, call) {
    const [state, [f, argument, result]] = [this.#states[number], call];
    try {
      /** @type {any} */
      const answer = this.#workload.step?.(copyOf(state), f, copyOf(argument), copyOf(result), call.length > 2);
      if (answer instanceof Promise) {
        answer.catch(() => {}); // it would end the program
        throw new TypeError("step must not be async");
      }
      if (!Array.isArray(answer) || answer.length < 1 || answer.length > 2) {
        throw new TypeError(`step has returned ${spelled(answer).slice(0, 80)}; expected the next state and the result`);
      }
      return answer;
    } catch (error) {
      const parameters = [state, f, argument].map((value) => spelled(value).slice(0, 200));
      throw new Error(`step(${parameters.join(", ")}): ${placeOf(error)}${error}`, { cause: error });
    }
  }

  /** @param {unknown} state */
  #number(state) {
    const [numbers, name] = typeof state === "string" ? [this.#texts, state] : [this.#others, identityOf(state)];
    let number = numbers.get(name);
    if (number === undefined) {
      number = this.#states.push(state) - 1;
      numbers.set(name, number);
      this.#bytes += Model.#OVERHEAD + name.length * (name === state ? 1 : 4); // objects are larger than their text
    }
    return number;
  }
}

/**
 * Returns the line of your code that has thrown an error, such as "model.mjs:12: ", or "".
 * @param {any} error
 */
function placeOf(error) {
  const place = /^ +at .*?([^/\\( ]+:\d+):\d+\)?$/m.exec(String(error?.stack));
  return place && !place[0].includes(import.meta.url) ? `${place[1]}: ` : "";
}

/** @param {unknown} value */
function spelled(value) { return inspect(value, { depth: null, breakLength: Infinity, compact: true }); }

/** @type {(value: unknown) => boolean} */
function isBuiltIn(value) {
  return value instanceof Date || value instanceof RegExp || value instanceof ArrayBuffer || ArrayBuffer.isView(value);
}

/**
 * Returns a copy that a step may change. Unlike structuredClone, it keeps the classes of objects.
 * @type {(value: any, copies?: Map<object, unknown>) => any}
 */
function copyOf(value, copies) {
  if (typeof value !== "object" || value === null) return value;
  const known = copies ?? new Map();
  if (known.has(value)) return known.get(value);
  /** @type {any} */
  let copy = {};
  if (Array.isArray(value)) copy = new Array(value.length);
  else if (value instanceof Map) copy = new Map();
  else if (value instanceof Set) copy = new Set();
  else if (isBuiltIn(value)) copy = globalThis.structuredClone(value);
  known.set(value, Object.setPrototypeOf(copy, Object.getPrototypeOf(value)));
  if (value instanceof Map) value.forEach((item, key) => Map.prototype.set.call(copy, copyOf(key, known), copyOf(item, known)));
  if (value instanceof Set) value.forEach((item) => Set.prototype.add.call(copy, copyOf(item, known)));
  for (const name of fieldsOf(value)) {
    const item = copyOf(value[name], known);
    if (name === "__proto__") Object.defineProperty(copy, name, { value: item, enumerable: true, writable: true });
    else copy[name] = item;
  }
  return copy;
}

/** @type {(value: object) => (string | symbol)[]} */
function fieldsOf(value) {
  if (isBuiltIn(value)) return [];
  return Array.isArray(value) ? Object.keys(value) : Reflect.ownKeys(value);
}

/** @type {Map<unknown, number>} Numbers the prototypes and symbols in states. */
const constants = new Map();

/**
 * Returns a text with the types and contents of a state, with their order, and with the parts that are shared.
 * @type {(value: any, seen?: Map<object, number>) => string}
 */
function identityOf(value, seen) {
  const constant = (/** @type {unknown} */ it) => `#${constants.get(it) ?? constants.set(it, constants.size).get(it)}`;
  if (typeof value === "function") throw new TypeError(`a state cannot contain the function ${value.name}`);
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "symbol") return constant(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return Object.is(value, -0) ? "-0" : String(value);
  const known = seen ?? new Map();
  if (known.has(value)) return `@${known.get(value)}`;
  known.set(value, known.size);
  /** @type {unknown[]} */
  let contents = [];
  if (Array.isArray(value)) contents = [value.length];
  else if (value instanceof Map) contents = [value.size, ...[...value].flat()];
  else if (value instanceof Set) contents = [value.size, ...value];
  else if (isBuiltIn(value)) contents = [v8.serialize(value).toString("hex")];
  const parts = [...contents, ...fieldsOf(value).flatMap((name) => [name, value[name]])];
  return `${constant(Object.getPrototypeOf(value))}(${parts.map((part) => identityOf(part, known)).join()})`;
}

/**
 * Is like plain, but keeps a BigInt, and refuses what it would lose. For the result of a model, it gets what the store
 * has returned. Faultline then ignores the order of a Set.
 * @type {(value: any, model?: {recorded: any}) => unknown}
 */
function exact(value, model) {
  const inner = (/** @type {unknown} */ item, /** @type {any} */ name) => exact(item, model && { recorded: model.recorded?.[name] });
  const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value) && !String(value).includes("e");
  if (isRounded) throw new RangeError(`the number ${value} may have lost digits; use a BigInt`);
  const isLost = typeof value === "number" ? !Number.isFinite(value) : ["function", "symbol"].includes(typeof value);
  if (isLost || value instanceof Promise) throw new TypeError(`JSON cannot express ${spelled(value)}`);
  if (typeof value === "bigint") return typeof model?.recorded === "string" ? String(value) : value;
  if (typeof value !== "object" || value === null) return value ?? null;
  const isText = value instanceof Buffer && Buffer.from(String(value)).equals(value);
  if (value instanceof Buffer && !isText) throw new TypeError(`JSON cannot express ${spelled(value)}, which is not UTF-8; use base64`);
  if (value instanceof Uint8Array && !Array.isArray(model?.recorded)) return String(value);
  const isIterator = typeof value.next === "function" && Symbol.iterator in value;
  if (isIterator || (ArrayBuffer.isView(value) && Symbol.iterator in value)) return Array.from(/** @type {any} */ (value), inner);
  if (typeof value.toJSON === "function") return exact(value.toJSON(), model);
  if (Array.isArray(value)) return Array.from(value, inner);
  if (value instanceof Set) return model ? { "(set)": Array.from(value, inner) } : Array.from(value, inner);
  const entries = (value instanceof Map ? [...value] : Object.entries(value)).filter(([, item]) => item !== undefined);
  const fields = Object.fromEntries(entries.map(([name, item]) => [name, inner(item, name)]));
  if (Object.keys(fields).length < entries.length) throw new TypeError(`JSON cannot tell the keys of ${spelled(value)} apart`);
  return fields;
}

/**
 * Is like JSON.parse, but returns a BigInt for an integer that a number cannot hold.
 * @param {string} line
 */
function parseExactly(line) {
  if (!/\d{16}/.test(line)) return JSON.parse(line); // 2^53 has 16 digits
  const mark = "\0integer";
  const marked = line.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) => {
    const isUnsafe = /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
    return isUnsafe ? JSON.stringify({ [mark]: token }) : token;
  });
  return JSON.parse(marked, (_, value) => (typeof value?.[mark] === "string" ? BigInt(value[mark]) : value));
}

/**
 * Serves several workloads in one program, with the client that has the run's workload.
 * @param {{register?: Client & Register, set?: Client & Sets, counter?: Client & Counter, queue?: Client & Queue,
 *   transactions?: Client & Transactions, bank?: Client & Bank, uniqueIds?: Client & UniqueIds,
 *   workload?: Partial<Client> & Workload}} clients
 */
export function serveAny({ register, set, counter, queue, transactions, bank, uniqueIds, workload }) {
  const all = [
    register && registerProgram(register),
    set && setProgram(set),
    counter && counterProgram(counter),
    queue && queueProgram(queue),
    transactions && transactionsProgram(transactions),
    bank && bankProgram(bank),
    uniqueIds && program("unique-ids", uniqueIds, {}, { generate: async (key) => plain(await uniqueIds.generate(key)) }),
    workload && workloadProgram(workload),
  ];
  return serveOneOf(all.flatMap((p) => p ?? []));
}

/** @typedef {Record<string, (key: string, value: any, fixture?: any) => unknown>} Operations */
/** @typedef {{workloads: string[], client: Client, first: object, operations: Operations}} Program */

/** @type {(workloads: string, client: Client, first: object, operations: Operations) => Program} */
function program(workloads, client, first, operations) {
  return { workloads: workloads.split(" "), client, first, operations };
}

/** @type {(client: Client, first: object, operations: Operations) => Promise<void>} */
function serve(client, first, operations) {
  return serveOneOf([program("", client, first, operations)]);
}

/**
 * Performs faultline's operations until it closes standard input, and then ends the program.
 * @param {Program[]} programs
 */
async function serveOneOf(programs) {
  process.stdout.write = process.stderr.write.bind(process.stderr);
  write("\n"); // the program may have printed half a line
  const tracer = new Tracer();
  const input = createInterface({ input: process.stdin }).on("line", (line) => tracer.answer(line));
  const lines = input[Symbol.asyncIterator]();
  const hello = await lines.next();
  if (hello.done) throw new Error("start this program with: faultline run --client");
  const greeting = JSON.parse(hello.value);
  const { client, first, operations } = programs.find((p) => p.workloads.includes(greeting.workload)) ?? programs[0];
  const abilities = { keep: true, connects: true, stacks: Boolean(v8.promiseHooks) };
  send({ operations: Object.keys(operations), ...first, library: client.library, ...abilities });
  const losses = new Losses();
  if (!(greeting.probe && "custom" in first)) {
    await client.connect(clusterOf(greeting, losses));
    send({ ready: true });
  }
  for await (const line of lines) {
    const { id, f, key = "", value, fixture, trace, stack } = "custom" in first ? parseExactly(line) : JSON.parse(line);
    if (stack) continue;
    const stopTracing = trace ? tracer.begin() : undefined;
    const outermost = "lock" in first && (f === "acquire" || f === "release") && !value.nested;
    if (outermost) losses.begin(f === "acquire" ? (value.owner ?? "") : "");
    try {
      send({ id, type: "ok", value: await operations[f](key, value, fixture) });
      losses.answered(true);
    } catch (error) {
      send({ id, type: error instanceof Refused ? "fail" : "info", error: String(error) });
      losses.answered(false);
    }
    stopTracing?.();
  }
  write("", () => process.exit()); // a driver's connections would keep the program alive
}

/** @typedef {{file: string, line: number}} Frame */

/**
 * Tells faultline at which lines of your code an operation waits for a store. A waiting function has no stack, so it
 * notes where your code has got each pending promise from a library.
 */
class Tracer {
  /** @type {Map<Promise<unknown>, Frame[]>} */
  #pending = new Map();

  /** Returns the function that ends the tracing. */
  begin() {
    this.#pending.clear();
    return v8.promiseHooks.createHook({
      init: (promise, parent) => {
        const frames = parent === undefined ? callersOfLibrary() : [];
        if (frames.length > 0) this.#pending.set(promise, frames);
      },
      settled: (promise) => this.#pending.delete(promise),
    });
  }

  /** @param {string} line */
  answer(line) {
    if (!line.startsWith('{"stack":')) return;
    const stacks = [...this.#pending.values()];
    const latest = stacks.at(-1) ?? [];
    // An earlier promise may only be that of a call around the latest one, such as a transaction.
    const certain = stacks.every(([own]) => latest.some((f) => f.file === own.file && f.line === own.line));
    send({ stack: JSON.parse(line).stack, frames: certain ? latest : [] });
  }
}

/** Returns the current frames of your code, the innermost first, if that has called a library. */
function callersOfLibrary() {
  const usualLimit = Error.stackTraceLimit;
  Error.stackTraceLimit = 100; // an ORM and its driver need dozens of frames
  const trace = String(new Error().stack);
  Error.stackTraceLimit = usualLimit;
  const helper = fileURLToPath(import.meta.url);
  /** @type {Frame[]} */
  const own = [];
  let inLibrary = false;
  for (const [, place, line] of trace.matchAll(/[ (]((?:file:)?\/.*):(\d+):\d+\)?$/gm)) {
    const file = place.startsWith("file:") ? fileURLToPath(place) : place;
    if (file === helper && inLibrary) break;
    if (file === helper) continue;
    if (file.includes("/node_modules/")) inLibrary = true;
    else if (inLibrary) own.push({ file, line: Number(line) });
    else break;
  }
  return own;
}

/** Reports the loss of a lock once, and only after its grant. */
class Losses {
  #owner = "";
  #acquiring = false;
  #lost = false;

  /** @param {string} owner */
  begin(owner) {
    this.#owner = owner;
    this.#acquiring = owner !== "";
    this.#lost = false;
  }

  /** @param {boolean} ok */
  answered(ok) {
    if (this.#acquiring && !ok) this.#owner = "";
    this.#acquiring = false;
    if (this.#lost) this.lost();
  }

  /** @param {unknown} [owner] As a listener of events, it may get an error instead. */
  lost(owner) {
    if (typeof owner === "string" && owner !== this.#owner) return;
    this.#lost = true;
    if (this.#owner && !this.#acquiring) {
      send({ lost: this.#owner });
      this.#owner = "";
    }
  }
}

/** @type {(hello: any, losses: Losses) => Cluster} */
function clusterOf(hello, losses) {
  return {
    url: hello.url ?? "",
    address: split(hello.address),
    addresses: (hello.addresses ?? []).map(split),
    stores: Object.fromEntries(
      Object.entries(hello.stores ?? {}).map(([name, { address, url }]) => [name, { ...split(address), url }]),
    ),
    sentinels: (hello.sentinels ?? []).map(split),
    master: hello.master ?? "",
    ttl: millis(hello.ttl),
    timeout: millis(hello.timeout),
    options: hello.options ?? {},
    workload: hello.workload ?? "",
    lost: (owner) => losses.lost(owner),
  };
}

/** @param {string} address */
function split(address) {
  const colon = address.lastIndexOf(":");
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(address.slice(colon + 1)) };
}

function millis(seconds = 0) {
  return Math.round(seconds * 1000);
}

// Once the program serves, only this function writes to standard output.
const write = process.stdout.write.bind(process.stdout);

/** @param {object} message */
function send(message) {
  const fields = Object.entries(message).map(([name, value]) => `"${name}":${json(value)}`);
  write(`{${fields.join(",")}}\n`);
}

/**
 * Is like JSON.stringify, but also accepts every Value.
 * @type {(value: unknown) => string}
 */
function json(value) {
  if (typeof value === "bigint") return String(value);
  if (Array.isArray(value)) return `[${value.map(json).join(",")}]`;
  if (typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype) {
    const fields = Object.entries(value).filter(([, item]) => item !== undefined);
    return `{${fields.map(([name, item]) => `${JSON.stringify(name)}:${json(item)}`).join(",")}}`;
  }
  return JSON.stringify(value instanceof Uint8Array ? value.toString() : (value ?? null));
}
