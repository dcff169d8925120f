/**
 * What npm runs in a checkout after it has installed the packages, and before it packs a checkout or a clone of a git URL.
 * It runs on the Node that npm runs on, on any system, and perhaps without `node_modules`.
 */
require("./check-node.cjs");
const { existsSync, realpathSync } = require("node:fs");
const { buildPackage, buildProgram } = require("./checkout/build-checkout.cjs");
const { root } = require("./own-node.cjs");

const { env } = process;

if (isBuildWanted()) void (isPacking() ? buildPackage() : buildProgram());

function isBuildWanted() {
  // scripts/setup builds by itself, if its purpose needs the program.
  if (env.BRAMBLE_SKIP_BUILD) return false;
  // Debian's npm 9 runs this in spite of `npm pack --ignore-scripts`.
  if (env.npm_command === "pack" && env.npm_config_ignore_scripts === "true") return false;
  // For a git URL, npm first installs the clone's packages, and then runs this again to pack it.
  return isPacking() || !env._PACOTE_NO_PREPARE_;
}

/** npm names the directory that it is about to pack. It runs no `prepack` script for a git URL. */
function isPacking() {
  const packed = env.npm_package_resolved || "";
  return existsSync(packed) && realpathSync(packed) === root;
}
