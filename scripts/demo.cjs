/** `npm run demo`: installs and builds what is missing in a checkout, and starts `bramble demo` with the given options. */
require("./check-node.cjs");
const { mkdirSync, writeFileSync } = require("node:fs");
const { join } = require("node:path");
const { buildProgram } = require("./checkout/build-checkout.cjs");
const { fail } = require("./checkout/run-step.cjs");
const { root } = require("./own-node.cjs");

const { argv, env } = process;

// Without the `--`, which PowerShell may remove, npm takes the options for its own.
if (env.npm_config_boards || env.npm_config_port)
  fail("npm has kept the demo's options for itself: give them in this way", "node scripts/demo.cjs --boards 30");

void buildProgram("--if-needed").then(() => {
  env.BRAMBLE_COMMAND_FOLDER = writeCommandFolder();
  argv.splice(2, 0, "demo");
  require("./bramble.cjs");
});

/** Returns a folder that holds only the command `bramble`. The demo tells the user to add it to the PATH. */
function writeCommandFolder() {
  const folder = join(root, "dist", "command");
  mkdirSync(folder, { recursive: true });
  const forShell = '#!/bin/sh\nexec node -- "$(dirname "$0")/../../scripts/bramble.cjs" "$@"\n';
  writeFileSync(join(folder, "bramble"), forShell, { mode: 0o755 });
  writeFileSync(join(folder, "bramble.cmd"), '@node -- "%~dp0..\\..\\scripts\\bramble.cjs" %*\r\n');
  return folder;
}
