/** Installs what a build needs: the libraries, the bundler and Node. None of these needs an install script. */
const { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } = require("node:fs");
const { join } = require("node:path");
const { devDependencies, optionalDependencies } = require("../../package.json");
const { neededMajor, nodePackage, pinnedVersion } = require("../check-node.cjs");
const { findOwnNodes, root, tools, versionOf } = require("../own-node.cjs");
const { fail, npm, runStep, say } = require("./run-step.cjs");

/** Only checks, tests and the manual's site use these. A build gets all others. */
const developerPackages = [
  "@11ty/eleventy",
  "@biomejs/biome",
  "@kubernetes/client-node",
  "axe-core",
  "dependency-cruiser",
  "fast-check",
  "knip",
  "minisearch",
  "node",
  "oidc-provider",
  "playwright-core",
  "tsx",
  "typescript",
  "vitest",
];
const buildPackages = Object.fromEntries(
  Object.entries({ ...devDependencies, ...optionalDependencies }).filter(
    ([name]) => !developerPackages.includes(name) && !name.startsWith("@types/"),
  ),
);

const modules = join(root, "node_modules");
// The options of an npm that runs this are in the environment.
const local = ["--global=false", "--location=project", "--dry-run=false", "--include=dev", "--include=optional"];
const quiet = ["--no-fund", "--no-audit", "--no-update-notifier", "--loglevel=error"];
const npmInstall = [...npm, "install", "--no-save", "--package-lock=true", ...local, ...quiet];

/** Does nothing if `node_modules` agrees with the lock file. */
async function installPackages() {
  // npm writes this list last.
  const installed = readLockFile(join(modules, ".package-lock.json"));
  const locked = readLockFile(join(root, "package-lock.json"));
  const isPresent = (name) => `node_modules/${name}` in installed && existsSync(join(modules, name));
  const isCurrent = Object.entries(installed).every(([path, { version }]) => locked[path]?.version === version);
  if (isCurrent && Object.keys(buildPackages).every(isPresent)) return;
  say("Installing the packages that the build needs…");
  const failure = "the packages could not be installed: see above, then run this again";
  // A developer keeps the other packages.
  if (isPresent("vitest")) await runStep(npmInstall, failure);
  else await installAside(buildPackages, modules, failure);
}

/** Returns the path of a Node that runs the build and the program. */
async function provideNode() {
  const isNewEnough = (version) => Number.parseInt(version, 10) >= neededMajor;
  // npm may lack the pinned version for this platform, and an earlier one does as well.
  return findNode(isNewEnough) ?? (await fetchNode(`${neededMajor} - ${pinnedVersion}`, isNewEnough));
}

/** Returns the path of the pinned Node: no other can build the boards' programs. */
async function providePinnedNode() {
  const isPinned = (version) => version === pinnedVersion;
  return findNode(isPinned) ?? (await fetchNode(pinnedVersion, isPinned));
}

function findNode(isWanted) {
  return [...findOwnNodes(), process.execPath].find((node) => isWanted(versionOf(node)));
}

async function fetchNode(range, isWanted) {
  const remedy = `install Node.js ${pinnedVersion} from https://nodejs.org/dist/v${pinnedVersion}/, then run this again`;
  say(`Fetching Node.js ${neededMajor} for this folder only…`);
  const failure = `npm could not fetch ${nodePackage} ${pinnedVersion} (see above): check the network, or ${remedy}`;
  await installAside({ [nodePackage]: range }, join(tools, "node_modules"), failure);
  return findNode(isWanted) ?? fail(`the Node of npm's package ${nodePackage} does not start here: ${remedy}`);
}

/** Installs in another folder first: after Ctrl-C, npm would take a package that it has half unpacked for a whole one. */
async function installAside(dependencies, target, failure) {
  const folder = join(tools, "installing");
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies }));
  // npm takes the locked versions of these packages, and ignores the rest of the lock file.
  for (const name of ["package-lock.json", ".npmrc"])
    if (existsSync(join(root, name))) copyFileSync(join(root, name), join(folder, name));
  await runStep([...npmInstall, "--ignore-scripts"], failure, folder);
  if (existsSync(target)) renameSync(target, join(folder, "replaced"));
  renameSync(join(folder, "node_modules"), target);
  rmSync(folder, { recursive: true, force: true });
}

/** Returns the packages by their paths; none if the file is missing or was cut off. */
function readLockFile(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8")).packages ?? {};
  } catch {
    return {};
  }
}

module.exports = { installPackages, provideNode, providePinnedNode };
