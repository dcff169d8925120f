/** What npm runs after it has installed the package, or the packages of a checkout. */
require("./check-node.cjs");
const {
  existsSync,
  lstatSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
} = require("node:fs");
const { join } = require("node:path");
const { findOwnNodes, root } = require("./own-node.cjs");

const { env } = process;
const isCheckout = existsSync(join(root, "src"));

if (!isCheckout && process.platform === "linux" && findOwnNodes().length > 0) useShellCommand();
if (isCheckout && env._PACOTE_NO_PREPARE_ && env.npm_config_global === "true") undoLinkToClone();

/**
 * The installed command becomes `scripts/bramble`, as a board needs it: one process with the tuned flags, also where root's
 * path has no Node. npm offers no other way to give each system its own command.
 */
function useShellCommand() {
  const command = join(__dirname, "bramble.cjs");
  rmSync(command);
  symlinkSync("bramble", command);
}

/**
 * `npm install --global GIT-URL` starts a second npm in a temporary clone, which wrongly inherits `--global`. That one moves
 * the unfinished installation aside and links to the clone instead, so nothing would be left once the clone is deleted.
 */
function undoLinkToClone() {
  const modules = join(env.npm_config_global_prefix, process.platform === "win32" ? "" : "lib", "node_modules");
  const installed = join(modules, "bramble");
  if (!existsSync(installed) || !lstatSync(installed).isSymbolicLink() || realpathSync(installed) !== root) return;
  unlinkSync(installed);
  const aside = readdirSync(modules).find((name) => /^\.bramble-\w{8}$/.test(name));
  if (aside !== undefined) renameSync(join(modules, aside), installed);
}
