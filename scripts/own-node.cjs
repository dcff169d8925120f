/** Finds the Node that was installed for Bramble, which is optional: the user's Node may be new enough. */
const { spawnSync } = require("node:child_process");
const { existsSync } = require("node:fs");
const { join } = require("node:path");
const { neededMajor, nodePackage } = require("./check-node.cjs");

const root = join(__dirname, "..");
/** A Node that is fetched later goes into `node_modules` below this folder. */
const tools = join(root, ".tools");

/** Returns the paths of the programs. `scripts/bramble` searches the same places. */
function findOwnNodes() {
  const folders = [
    // In a checkout and in a global installation.
    join(root, "node_modules", "node"),
    // Beside a project's other packages.
    join(root, "..", "node"),
    join(tools, "node_modules", nodePackage),
  ];
  const name = process.platform === "win32" ? "node.exe" : "node";
  // One that does not start is kept, because its own error tells why.
  const isTooOld = (node) => Number.parseInt(versionOf(node), 10) < neededMajor;
  return folders.map((folder) => join(folder, "bin", name)).filter((node) => existsSync(node) && !isTooOld(node));
}

/** Returns an empty text if that Node does not start. */
function versionOf(node) {
  return (spawnSync(node, ["--version"], { encoding: "utf8" }).stdout || "").trim().slice(1);
}

/** Quotes a path for a command that the user will paste. */
function quotePath(path) {
  return process.platform === "win32" ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`;
}

module.exports = { findOwnNodes, quotePath, root, tools, versionOf };
