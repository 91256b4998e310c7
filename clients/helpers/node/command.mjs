// Finds the command faultline, which is in a package of its own for each platform.

import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import process from "node:process";

const load = createRequire(import.meta.url);

/**
 * Returns the path of the command, or else a text that says what is missing.
 * @returns {{ path?: string, missing?: string }}
 */
export function findCommand() {
  const { platform, arch } = process;
  if (!["linux", "darwin"].includes(platform) || !["x64", "arm64"].includes(arch)) {
    return { missing: `the command runs on Linux and macOS with x64 or arm64, but this is ${platform} with ${arch}` };
  }
  const { version } = load("./package.json");
  const name = `faultline-${platform}-${arch}`;
  const installed = manifestOf(name);
  if (installed && load(installed).version === version) {
    return { path: join(dirname(installed), "bin", "faultline") };
  }
  const file = `faultline_npm_${version}_${platform}_${arch.replace("x64", "amd64")}.tgz`;
  return {
    missing:
      `the package ${name} ${version}, which has the command faultline for this machine, is not installed. ` +
      `Install it with: npm install --save-optional ./${file}\n` +
      "That file is part of faultline's release. If you have built the packages yourself, run `make packages` " +
      "on this machine, and then: npm install --save-dev ./dist/faultline-*.tgz",
  };
}

/** @param {string} name */
function manifestOf(name) {
  try {
    return load.resolve(`${name}/package.json`);
  } catch {
    return undefined;
  }
}

/** Prints the path for bin/faultline, or exits with the code for tests that could not be performed. */
export function printCommand() {
  const { path, missing } = findCommand();
  if (path) {
    process.stdout.write(path);
  } else {
    process.stderr.write(`faultline: ${missing}\n`);
    process.exitCode = 255;
  }
}
