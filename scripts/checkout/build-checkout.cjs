/** Builds in a checkout that may be a fresh clone, on any system and on the user's Node. Each first installs what it lacks. */
const { claimCheckout } = require("./claim-checkout.cjs");
const { installPackages, provideNode, providePinnedNode } = require("./install-packages.cjs");
const { runStep } = require("./run-step.cjs");

/** Builds the command. `options` are those of `scripts/build.ts`. */
function buildProgram(...options) {
  return build(provideNode, ["scripts/build.ts", ...options], "the program");
}

/** Builds the boards' programs. `options` are those of `scripts/build-boards.ts`. */
function buildBoardPrograms(...options) {
  return build(providePinnedNode, ["scripts/build-boards.ts", ...options], "the boards' programs");
}

/** Builds all that the npm package holds. The pinned Node makes its precompiled code, which only that Node accepts. */
async function buildPackage() {
  await build(providePinnedNode, ["scripts/build.ts"], "the program");
  await buildBoardPrograms();
}

function build(provide, script, product) {
  return claimCheckout(async () => {
    await installPackages();
    await runStep([await provide(), ...script], `${product} could not be built: see above, then run this again`);
  });
}

module.exports = { buildBoardPrograms, buildPackage, buildProgram };
