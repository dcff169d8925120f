/** No script changes anything when it is asked for help, or is given an argument that it does not know. */
import { execFile } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";

const scripts = import.meta.dirname;
const files = readdirSync(scripts, { recursive: true, encoding: "utf8" }).filter((name) =>
  statSync(join(scripts, name)).isFile(),
);
const textOf = (name: string) => readFileSync(join(scripts, name), "utf8");

function run(
  command: readonly string[],
  cwd: string,
  env = process.env,
): Promise<{ code: unknown; out: string; err: string }> {
  const [file = "", ...args] = command;
  return new Promise((resolve) => {
    execFile(file, args, { cwd, env }, (error, out, err) => resolve({ code: error?.code ?? 0, out, err }));
  });
}

describe("a shell script in a new checkout", () => {
  const checkout = mkdtempSync(join(tmpdir(), "bramble-scripts-"));
  afterAll(() => rmSync(checkout, { recursive: true }));
  cpSync(scripts, join(checkout, "scripts"), { recursive: true });
  cpSync(join(scripts, "../test/runs/subjects.yaml"), join(checkout, "test/runs/subjects.yaml"));
  // Whatever would change the machine leaves a file in the checkout instead.
  const traps = join(checkout, "traps");
  mkdirSync(traps);
  for (const name of [
    "apt-get",
    "dpkg",
    "npm",
    "mount",
    "systemctl",
    "docker",
    "dockerd",
    "kubectl",
    "curl",
    "mkdir",
  ]) {
    writeFileSync(join(traps, name), `#!/bin/sh\ntouch "${checkout}/ran-${name}"\nexit 97\n`, { mode: 0o755 });
  }
  // scripts/test asks vitest for its options.
  mkdirSync(join(checkout, "node_modules/.bin"), { recursive: true });
  symlinkSync(process.execPath, join(checkout, "node_modules/.bin/node"));
  symlinkSync(join(scripts, "../node_modules/vitest"), join(checkout, "node_modules/vitest"));
  const before = readdirSync(checkout);
  const type = async (line: string) => {
    const [name = "", ...args] = line.split(" ");
    const env = { ...process.env, PATH: `${traps}:${process.env["PATH"]}` };
    const result = await run([join(checkout, "scripts", name), ...args], checkout, env);
    expect(readdirSync(checkout)).toEqual(before);
    return result;
  };
  // These two are the program itself.
  const names = files.filter((name) => textOf(name).startsWith("#!") && !["bramble", "bramble.cjs"].includes(name));

  it("is found", () => expect(names).toEqual(expect.arrayContaining(["release", "setup", "install.sh"])));

  it.each([...names, "lab up", "quickstart stop", "setup test", "release --arch x64", "test --install"])(
    "%s --help",
    async (line) => {
      expect(await type(`${line} --help`)).toEqual({ code: 0, out: expect.stringMatching(/\w+ \S+/), err: "" });
    },
  );

  it.each([
    ...names.map((name) => `${name} --colour`),
    ...["lab up --colour", "quickstart stop now", "setup tests", "release arm64", "release --out", "build-image pi-9"],
  ])("%s is refused", async (line) => {
    expect(await type(line)).toEqual({ code: 1, out: "", err: expect.stringContaining("--help") });
  });

  it.each([
    [
      "test --long bridge",
      /unknown name 'bridge' after --long; the names are agent, api, applications, .*bridges, .*volumes:/,
    ],
    ["test --slow --long", /give one of --quick, --slow and --long NAME/],
  ])("%s says what to type", async (line, advice) => {
    expect(await type(line)).toEqual({ code: 1, out: "", err: expect.stringMatching(advice) });
  });
});

describe("a script that Node runs", () => {
  const runsAtOnce = /^(await |for \(|try \{|writeFileSync\(|if \(import\.meta\.main\))|process\.argv\.slice/m;
  const names = files.filter((name) => /(?<!\.test|script-arguments)\.ts$/.test(name) && runsAtOnce.test(textOf(name)));
  /** It may read but not write, and finds no program to start. */
  const type = (name: string, ...args: string[]) =>
    run(
      [
        process.execPath,
        "--permission",
        "--allow-fs-read=*",
        "--allow-addons",
        "--allow-child-process",
        "--no-warnings",
        join(scripts, name),
        ...args,
      ],
      scripts,
      { PATH: "/nowhere" },
    );

  it("is found", () => expect(names).toEqual(expect.arrayContaining(["build.ts", "bench/run.ts", "kinds-docs.ts"])));

  it.each(names)("%s prints its help, and refuses an unknown option", { timeout: 120_000 }, async (name) => {
    const verb = name === "lab.ts" ? ["up"] : [];
    const [help, refusal] = await Promise.all([type(name, ...verb, "--help"), type(name, "--colour")]);
    expect(help).toEqual({ code: 0, out: expect.stringMatching(/\w+ \S+/), err: "" });
    expect(refusal).toEqual({ code: 1, out: "", err: expect.stringMatching(/unknown option '--colour'/i) });
    // Its shell script refuses the options that it does not name.
    const wrapper = name.replace(/\.ts$/, "");
    if (!files.includes(wrapper)) return;
    for (const [option] of help.out.matchAll(/(?<=^ {2})--[a-z-]+/gm)) expect(textOf(wrapper)).toContain(option);
  });
});
