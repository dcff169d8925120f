/**
 * On Linux, the installed command becomes `scripts/bramble`, as a board needs it: one process with the tuned flags, also where
 * root's path has no Node. npm offers no other way to give each system its own command.
 */
const { existsSync, rmSync, symlinkSync } = require("node:fs");
const { join } = require("node:path");

const isCheckout = existsSync(join(__dirname, "..", "src"));
if (process.platform === "linux" && !isCheckout) {
  const command = join(__dirname, "bramble.cjs");
  rmSync(command);
  symlinkSync("bramble", command);
}
