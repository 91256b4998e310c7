// The models of conformance_test.go. The argument names one.

import { Buffer } from "node:buffer";
import process from "node:process";
import { inspect } from "node:util";
import { serveWorkload } from "../../../../clients/helpers/node/faultline.mjs";

const manyAnomalies = 20_000;
let counted = 0;

class Cards {
  /** @type {number[]} */
  cards = [];

  draw() { return this.cards.pop(); }

  [inspect.custom]() { return `a pile of ${this.cards.length}`; }
}

/** @type {Record<string, import("../../../../clients/helpers/node/faultline.mjs").Workload>} */
const models = {
  swap: { step: (held, f, value) => [value, f === "swapIt" ? held : f] },
  successor: { step: (state, _, n) => [state, BigInt(n) + 1n] },
  rising: { initial: 0, step: (top, _, __, got, known) => (known && got > top ? [got, got] : [top, "a higher number"]) },
  recent: {
    initial: new Set(),
    step(used, f, name) {
      if (f === "oldest") return [used, [...used][0]];
      used.delete(name);
      return [used.add(name), null];
    },
  },
  pile: {
    initial: new Cards(),
    step(pile, f, card) {
      if (f === "draw") return [pile, pile.draw()];
      pile.cards.push(card);
      return [pile, null];
    },
  },
  seats: { initial: { sold: 0, room: 1 }, step: ({ sold, room }) => [{ sold: sold + 1, room }, sold < room] },
  room: { initial: new Set(), step: (room, f, guest) => (f === "enter" ? [room.add(guest), null] : [room, room]) },
  line: {
    final: ["serve"],
    initial: [],
    step: (line, f, name) => (f === "join" ? [[...line, name], null] : [line.slice(1), line[0]]),
  },
  twins: {
    step(lists, f) {
      if (f === "push") {
        lists[0].push(0);
        return [lists, lists[1].length];
      }
      const first = new Array(0);
      return [[first, f === "join" ? first : []], null];
    },
  },
  natural: { step: (state) => [state, { list: new Set(Int32Array.of(5)).values(), number: 0.3, word: Buffer.from("ok") }] },
  slips: {
    /** @type {(state: unknown, f: string, argument: unknown) => any} */
    step(state, f, argument) {
      if (f === "raise") throw new Error("out of tickets");
      if (f === "bytes") return [state, Buffer.of(0xff)];
      return { opaque: [state, NaN], count: [state, ++counted], bare: "ab", round: [state, Number(argument)] }[f];
    },
  },
  async: { step: /** @type {any} */ (async () => [0, 0]) },
  unique: {
    check(ops) {
      const [a, b] = ops;
      const length = a.result === b.result || a.argument === 4 ? manyAnomalies : 0;
      return Array.from({ length }, (_, i) => ({ name: "same-id", explain: `copy ${i} of ${a.result}`, ops }));
    },
  },
  false: { check: /** @type {any} */ (() => false) },
};

serveWorkload(models[process.argv[2]]);
