// Runs `faultline hunt` from a test.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { relative } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { URL, fileURLToPath } from "node:url";
import { findCommand } from "./command.mjs";

// The lines of progress begin with this. The other lines of the command's standard error explain a failure.
const PROGRESS = "[faultline] ";

/** The hunt could not be performed, for example because Docker is missing. */
export class HuntError extends Error {}

/**
 * @typedef {object} HuntOptions
 * @property {string} system Such as "postgres" or "redis+postgres".
 * @property {string | Record<string, string>} [version] That of the store, or of each store by its name.
 * @property {string | Record<string, string>} [image] Your own container image of the store, or of each store.
 * @property {string[]} [only] The operations to test, as a finding prints them.
 * @property {string} [time] How long to search at most, such as "5m".
 * @property {string} [known] A file of accepted findings.
 * @property {string[]} [args] Further flags of `faultline hunt`.
 * @property {AbortSignal} [signal] Stops the hunt, for example when its test times out.
 */

/**
 * Searches a program for bugs. Rejects unless it is valid.
 * @param {string | URL | string[]} program A file that calls serveOperations, serveLock or serveCache, or a whole
 *   command such as ["node", "--import", "tsx", "shop.ts"].
 * @param {HuntOptions} options
 * @returns {Promise<Record<string, any>>} The fields of hunt.json.
 */
export async function hunt(program, { only = [], time, signal, ...repeated }) {
  const named = program instanceof URL ? relative(".", fileURLToPath(program)) : program;
  const command = Array.isArray(named) ? named : [process.execPath, named];
  const properties = Object.entries(repeated).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  const flags = {
    client: command.map(quoted).join(" "),
    system: repeated.system,
    version: byStore(repeated.version),
    image: byStore(repeated.image),
    only: only.join(","),
    for: time,
    known: repeated.known,
    caller: `node:${JSON.stringify(named)}, { ${properties.join(", ")}`,
  };
  const given = Object.entries(flags).filter(([, value]) => value).map(([name, value]) => `--${name}=${value}`);
  const { code, output, errors } = await run(["hunt", ...given, ...(repeated.args ?? [])], signal);
  if (![0, 1, 2].includes(code) || !output) {
    throw new HuntError(errors.trim() || `faultline has ended with the exit code ${code}`);
  }
  const result = JSON.parse(output);
  if (code !== 0) throw new Error(result.text);
  for (const gap of result.gaps) process.stderr.write(`${PROGRESS}${gap}\n`);
  return result;
}

/**
 * The command stops if its input ends, so it cannot outlive the test.
 * @param {string[]} args
 * @param {AbortSignal} [signal]
 */
async function run(args, signal) {
  signal?.throwIfAborted();
  const { path, missing } = findCommand();
  if (!path) throw new HuntError(missing);
  const child = spawn(path, args);
  const stop = () => child.stdin.destroy();
  signal?.addEventListener("abort", stop);
  try {
    const [[code], output, errors] = await Promise.all([once(child, "exit"), text(child.stdout), follow(child.stderr)]);
    return { code, output, errors };
  } finally {
    signal?.removeEventListener("abort", stop);
  }
}

/**
 * Shows the lines of progress as they come, and returns the other lines.
 * @param {import("node:stream").Readable} input
 */
async function follow(input) {
  const errors = [];
  for await (const line of createInterface({ input })) {
    if (line.startsWith(PROGRESS)) process.stderr.write(`${line}\n`);
    else errors.push(line);
  }
  return errors.join("\n");
}

/** @param {string | Record<string, string>} value */
function byStore(value = "") {
  if (typeof value === "string") return value;
  return Object.entries(value).map(([store, own]) => `${store}=${own}`).join(",");
}

/** @param {string} word */
function quoted(word) {
  return /^[\w./:@+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
