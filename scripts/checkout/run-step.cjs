/** Runs the programs that install and build in a checkout. They print on standard error: `npm pack` needs the output. */
const { spawn } = require("node:child_process");
const { existsSync } = require("node:fs");
const { constants } = require("node:os");
const { delimiter, join } = require("node:path");
const { root } = require("../own-node.cjs");

const npmScript = findNpmScript();
const env = {
  ...process.env,
  ...(npmScript !== undefined && { npm_execpath: npmScript }),
  BRAMBLE_SKIP_BUILD: "1",
  // npm refuses this option of a global installation in any other.
  npm_config_allow_scripts: undefined,
};

/** Windows cannot start `npm` without a shell, but Node can run npm's script. */
function findNpmScript() {
  const { npm_execpath: running = "", PATH = "" } = process.env;
  if (running.endsWith("npm-cli.js")) return running;
  if (process.platform !== "win32") return undefined;
  return PATH.split(delimiter)
    .map((folder) => join(folder, "node_modules", "npm", "bin", "npm-cli.js"))
    .find(existsSync);
}

/** The words that start npm. */
const npm = npmScript === undefined ? ["npm"] : [process.execPath, npmScript];

function say(text) {
  console.error(text);
}

/** Ends the process with a message. `command` is what the user can type to mend the fault. */
function fail(message, command) {
  console.error(`bramble: ${message}${command === undefined ? "" : `:\n\n    ${command}`}`);
  process.exit(1);
}

/** Runs a command to its end, and ends this process too if it fails or is interrupted. */
async function runStep([program, ...args], failure, cwd = root) {
  const child = spawn(program, args, { cwd, env, stdio: ["ignore", 2, 2] });
  let interruption;
  const passOn = (signal) => {
    interruption = signal;
    child.kill(signal);
  };
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"];
  for (const signal of signals) process.on(signal, passOn);
  const status = await new Promise((resolve) => {
    child.on("error", (error) => fail(`${program} cannot be started (${error.code}): install it, then run this again`));
    child.on("exit", (code, signal) => {
      if (signals.includes(signal)) interruption = signal;
      resolve(code);
    });
  });
  for (const signal of signals) process.off(signal, passOn);
  if (interruption !== undefined) process.exit(128 + constants.signals[interruption]);
  if (status !== 0) fail(failure);
}

module.exports = { fail, npm, runStep, say };
