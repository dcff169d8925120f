/** Makes sure that this user may build in the checkout, and that one process builds at a time. */
const { accessSync, constants, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } = require("node:fs");
const { dirname, join } = require("node:path");
const { setTimeout: pause } = require("node:timers/promises");
const { quotePath, root, tools } = require("../own-node.cjs");
const { fail, say } = require("./run-step.cjs");

const lock = join(tools, "building.pid");

/** Runs `work` when no other process builds here. */
async function claimCheckout(work) {
  requireOwnFolders();
  for (let isFirst = true; !tryLock(); isFirst = false) {
    if (isFirst)
      say(`Another command is building in this folder: waiting until it is done. If none is, delete ${lock}`);
    await pause(500);
  }
  const unlock = () => rmSync(lock, { force: true });
  process.once("exit", unlock);
  await work();
  process.off("exit", unlock);
  unlock();
}

/** Whether this user could make or change files in the folder, which need not exist yet. */
function isWritable(folder) {
  if (!existsSync(folder) && dirname(folder) !== folder) return isWritable(dirname(folder));
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function requireOwnFolders() {
  const folder = [root, tools, join(root, "node_modules"), join(root, "dist")].find((each) => !isWritable(each));
  if (folder === undefined) return;
  const copy = `cp -R ${quotePath(root)} ~/bramble-copy && chmod -R u+w ~/bramble-copy && cd ~/bramble-copy`;
  fail(`npm may not write to ${folder}: make a copy of your own, and run this again there`, copy);
}

function tryLock() {
  try {
    mkdirSync(tools, { recursive: true });
    writeFileSync(lock, String(process.pid), { flag: "wx" });
    return true;
  } catch (error) {
    // Windows tells only now whether a folder can be written.
    if (error.code !== "EEXIST") fail(`${lock} cannot be written (${error.code}): clone into a folder of your own`);
  }
  if (isHolderRunning()) return false;
  rmSync(lock, { force: true });
  return tryLock();
}

function isHolderRunning() {
  try {
    const pid = Number(readFileSync(lock, "utf8"));
    return pid > 0 && pid !== process.pid && process.kill(pid, 0);
  } catch (error) {
    return error.code === "EPERM";
  }
}

module.exports = { claimCheckout, isWritable };
