/** `npm run install-command`: builds the command `bramble` in a checkout, and links it into npm's folder of commands. */
require("./check-node.cjs");
const { existsSync, realpathSync } = require("node:fs");
const { homedir } = require("node:os");
const { delimiter, join } = require("node:path");
const { buildProgram } = require("./checkout/build-checkout.cjs");
const { isWritable } = require("./checkout/claim-checkout.cjs");
const { fail, npm, runStep, say } = require("./checkout/run-step.cjs");
const { quotePath, root } = require("./own-node.cjs");

const { env } = process;
const isWindows = process.platform === "win32";

if (!env.npm_config_global_prefix || process.argv.length > 2)
  fail("this takes no arguments, and needs npm", "npm run install-command");

void installCommand(choosePrefix(env.npm_config_global_prefix));

async function installCommand(prefix) {
  await buildProgram("--if-needed");
  const options = ["--install-links=false", "--ignore-scripts", "--no-fund", "--no-audit", "--loglevel=error"];
  await runStep(
    [...npm, "install", "--global", "--prefix", prefix, ...options, root],
    `the command could not be installed: ${adviseOnFailedLink()}, then run this again`,
  );
  const folder = commandFolder(prefix);
  say(`The command bramble is installed in ${folder}. It runs from ${root}, so keep that folder.`);
  if (isFoundFirst(folder)) return;
  const line = isWindows ? `$env:PATH = "${folder};$env:PATH"` : `export PATH=${quotePath(folder)}:"$PATH"`;
  say(`Your shell does not find it there yet. Type this now, and add it to your shell's profile:\n\n    ${line}`);
}

/** npm 10 reads a folder's path as a URL. */
function adviseOnFailedLink() {
  const sign = /[#%]/.exec(root);
  return sign === null
    ? "see above"
    : `npm 10 misreads the ${sign[0]} in ${root}, so move the clone to a path without it`;
}

/** The folder of a system-wide Node belongs to root. */
function choosePrefix(configured) {
  const own = join(homedir(), ".local");
  const isUsable = (prefix) =>
    [commandFolder(prefix), join(prefix, isWindows ? "" : "lib", "node_modules")].every(isWritable);
  if (isUsable(configured)) return configured;
  if (!isUsable(own))
    fail(
      `npm may write neither to ${configured} nor to ${own}: choose another folder, then run this again`,
      "npm config set prefix ~/.npm-global",
    );
  say(`npm may not write to ${configured}, so the command goes to ${own}.`);
  return own;
}

function commandFolder(prefix) {
  return isWindows ? prefix : join(prefix, "bin");
}

/** Another `bramble` may stand earlier in the PATH. */
function isFoundFirst(folder) {
  const first = (env.PATH || "").split(delimiter).find((each) => existsSync(join(each, "bramble")));
  return first !== undefined && realpathSync(first) === realpathSync(folder);
}
