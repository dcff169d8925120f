/** For `node --require`: the process calls itself macOS, and ends if it reads the kernel's files, starts a program or loads native code. */
const childProcess = require("node:child_process");
const fs = require("node:fs");

Object.defineProperty(process, "platform", { value: "darwin" });

const ofLinux = /^\/(proc|sys|run|var\/(lib|log|run))\//;

function guard(owner, name, isForbidden) {
  const original = owner[name];
  owner[name] = function (first, ...rest) {
    if (!isForbidden(String(first))) return original.call(this, first, ...rest);
    fs.writeSync(2, `not on macOS: ${name} ${first}\n`);
    return process.exit(99);
  };
}

guard(process, "dlopen", () => true);
for (const name of ["spawn", "spawnSync", "execFile", "execFileSync"]) guard(childProcess, name, () => true);
for (const name of ["existsSync", "openSync", "readFileSync", "readdirSync", "statSync"])
  guard(fs, name, (path) => ofLinux.test(path));
for (const name of ["open", "readFile", "readdir", "stat"]) guard(fs.promises, name, (path) => ofLinux.test(path));
