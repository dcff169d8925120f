import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

function run(code: string) {
  const program = `import { exitOnBugs } from "${new URL("exit-on-bugs.ts", import.meta.url)}";
    exitOnBugs({ warn: (text) => console.log(text), error: (text) => console.log(text) });
    ${code}`;
  return spawnSync(process.execPath, ["--expose-gc", "--input-type=module", "-e", program], { encoding: "utf8" });
}

it("goes on after the garbage collector has closed a forgotten file", () => {
  const { status, stdout } = run(`import { open } from "node:fs/promises";
    open(process.execPath).then(() => {
      const collecting = setInterval(gc, 10);
      process.once("uncaughtException", () => clearInterval(collecting));
    });`);
  expect({ status, stdout }).toEqual({ status: 0, stdout: "a file was left open, and is closed now\n" });
});

it.each(["setImmediate(() => { throw new Error('bug') })", "Promise.reject(new Error('bug'))"])(
  "exits after %s",
  (code) => expect(run(code)).toMatchObject({ status: 1, stdout: "fatal error, the process exits\n" }),
);
