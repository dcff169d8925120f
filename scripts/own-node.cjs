/** Finds the Node that was installed for Bramble, which is optional: the user's Node may be new enough. */
const { existsSync } = require("node:fs");
const { join } = require("node:path");
const { nodePackage } = require("./check-node.cjs");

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
  return folders.map((folder) => join(folder, "bin", name)).filter(existsSync);
}

/** Quotes a path for a command that the user will paste. */
function quotePath(path) {
  return process.platform === "win32" ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`;
}

module.exports = { findOwnNodes, quotePath, root, tools };
