/** The packed package and the repository itself, installed by npm, as the whole of a board. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { makeNpmPackage } from "#scripts/releasing/npm-package.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { type Lab, upLab } from "#test/lab/lab.ts";
import { boardAddress } from "#test/lab/lab-names.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import packageJson from "../../package.json" with { type: "json" };

const repository = join(import.meta.dirname, "../..");
const name = "test-npm";
/** Beside Node: the program with V8's code for it, the page, LevelDB, and a Debian package for each kind of board. */
const megabytesMax = 170;
let scratch = "";
let lab: Lab;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-npm-"));
  await removeLab(name);
  lab = await upLab({ name, boards: 1, voters: 1, bramble: false, say: () => {} });
});
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

describe("bramble from npm, on a board that has no checkout", { timeout: 1_800_000 }, () => {
  it("does its work from a release's package", async () => {
    const file = await makeNpmPackage(join(scratch, "packing"), scratch);
    const prefix = join(scratch, "global");
    await runTool(["npm", "install", "--global", "--prefix", prefix, file]);
    await expectToWork(join(prefix, "bin/bramble"));
  });

  it("does its work from what `npm pack` makes of a checkout, without the build's libraries", async () => {
    await runTool(["npm", "pack", "--pack-destination", scratch, repository]);
    const file = join(scratch, `bramble-${packageJson.version}.tgz`);
    const prefix = join(scratch, "packed");
    await runTool(["npm", "install", "--global", "--prefix", prefix, file]);
    const size = await runCommand(["du", "-sm", "--exclude=node", join(prefix, "lib/node_modules/bramble")]);
    expect(Number.parseInt(size, 10)).toBeLessThanOrEqual(megabytesMax);
    await expectToWork(join(prefix, "bin/bramble"));
  });

  it("does its work from the repository, which is built where it is installed", async () => {
    const project = join(scratch, "project");
    await runTool(["npm", "install", "--prefix", project, `git+file://${repository}`]);
    await expectToWork(join(project, "node_modules/.bin/bramble"));
  });
});

/** Founds a fleet, runs a pod, reads its log, and leaves the board as it was. */
async function expectToWork(program: string): Promise<void> {
  const board = lab.on("b1");
  const bramble = (...words: string[]) => board([program, ...words]);
  // Over the checkout, on this board alone.
  await board(["mount", "-t", "tmpfs", "none", repository]);
  expect(await bramble("version")).toMatch(/^bramble \d+(\.\d+){2,3}\n$/);
  await bramble("init", "--address", boardAddress(lab.record.subnet, 1));
  const run = ["setsid", program, "run"];
  await board(["sh", "-c", '"$@" >>/run/bramble.log 2>&1 </dev/null & echo $! >/run/bramble.pid', "sh", ...run]);
  await bramble("status", "--wait", "120s");
  const manifest = join(scratch, "pod.yaml");
  writeFileSync(manifest, pod);
  await bramble("apply", "-f", manifest);
  await waitUntil("the pod's log can be read", 120_000, () =>
    bramble("logs", "greeter").then(
      (text) => text === "hello from npm\n",
      () => false,
    ),
  );
  await bramble("delete", "-f", manifest);
  await board([
    "sh",
    "-c",
    "kill $(cat /run/bramble.pid); while [ -d /proc/$(cat /run/bramble.pid) ]; do sleep 0.1; done",
  ]);
  await bramble("reset", "--yes");
  await board(["umount", repository]);
}

const pod = `apiVersion: v1
kind: Pod
metadata: {name: greeter}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: greeter
      image: bramble/hello:1
      imagePullPolicy: Never
      command: [sh, -c, "echo hello from npm; sleep 3600"]
`;
