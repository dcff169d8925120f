#!/usr/bin/env -S node --
/**
 * The command of npm's package on macOS and Windows. On Linux, an installation with its own Node replaces it by `scripts/bramble`.
 * It runs on the Node that npm runs on, which may be old. Without the `--` above, which npm copies into its scripts for Windows,
 * Node takes the user's `--env-file` for itself.
 */
const { neededMajor, nodePackage } = require("./check-node.cjs");
const { spawn } = require("node:child_process");
const { accessSync, constants: modes, existsSync } = require("node:fs");
const { constants } = require("node:os");
const { join } = require("node:path");
const { findOwnNodes, quotePath, root, tools } = require("./own-node.cjs");

const program = join(root, "dist", "bramble.cjs");
const words = process.argv.slice(2);
const isCheckout = existsSync(join(root, "src"));
const checkoutRemedy = `run \`npm run install-command\` in ${root}`;

if (ignoresEndOfOptions() && words.some((word) => word.startsWith("--env-file"))) {
  console.error(
    `bramble: Node.js ${process.versions.node} reads the file of --env-file itself, and runs the code that its NODE_OPTIONS name: install Node.js ${neededMajor}, or name the file .env`,
  );
  process.exit(1);
}

if (!existsSync(program)) {
  const remedy = isCheckout
    ? checkoutRemedy
    : "npm ran no script when it made this package, so repeat `npm install` or `npm pack` with --ignore-scripts=false";
  console.error(`bramble: the program has not been built: ${remedy}`);
  process.exit(1);
}

if (Number.parseInt(process.versions.node, 10) >= neededMajor) {
  process.argv[1] = program;
  require(program);
} else runWithOwnNode();

function ignoresEndOfOptions() {
  const [major, minor] = process.versions.node.split(".").map(Number);
  return (major === 20 && minor >= 6 && minor < 19) || major === 21 || (major === 22 && minor < 7);
}

function runWithOwnNode() {
  const [node] = findOwnNodes();
  if (node === undefined) {
    const advice = isCheckout
      ? `this clone has no Node.js ${neededMajor} yet: ${checkoutRemedy}`
      : `npm has not installed the package's own Node, perhaps because it blocks install scripts: install Node.js ${neededMajor}, or fetch it for bramble alone:\n\n    ${fetchNodeCommand()}`;
    console.error(`bramble: Node.js ${process.versions.node} is too old, and ${advice}`);
    process.exit(1);
  }
  const child = spawn(node, ["--", program, ...words], { stdio: "inherit" });
  // The terminal sends Ctrl-C to both processes, and on Windows a signal from here would allow no cleaning up.
  process.on("SIGINT", () => {});
  for (const signal of ["SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  child.on("exit", (status, signal) => process.exit(status === null ? 128 + constants.signals[signal] : status));
}

/** It names no exact version, because npm may lack the pinned one for this platform. */
function fetchNodeCommand() {
  const command = `npm install --prefix ${quotePath(tools)} ${nodePackage}@${neededMajor}`;
  try {
    accessSync(root, modes.W_OK);
    return command;
  } catch {
    return `sudo ${command}`;
  }
}
