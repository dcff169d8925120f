/**
 * `npm run dev`, as a contributor uses it.
 *
 * @module-tag long
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { openLab } from "./lab.ts";
import { labDirectory } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-dev";
const root = join(import.meta.dirname, "../..");
afterAll(() => removeLab(name));

/** With the new time left in place, the next `lab up` would build the program again, under the boards of other labs. */
async function touchUntilTestEnds(path: string): Promise<void> {
  const time = (await runCommand(["stat", "--format=%y", path])).trim();
  onTestFinished(async () => void (await runCommand(["touch", `--date=${time}`, path])));
  await runCommand(["touch", path]);
}

it("restarts the board's program after an edit, keeps its pods, and removes the lab at the end", async () => {
  await removeLab(name);
  const dev = spawn(join(root, "scripts/dev"), ["--name", name], { stdio: ["ignore", "pipe", "inherit"] });
  let output = "";
  dev.stdout.on("data", (text) => {
    output += text;
  });
  try {
    await waitUntil("the lab is up", 300_000, () => output.includes("export KUBECONFIG="));
    const lab = openLab(name);
    await lab.kubectl(["run", "web", "--image=bramble/hello:1"]);
    await lab.kubectl(["wait", "pod/web", "--for=condition=Ready", "--timeout=120s"]);
    const containers = await lab.docker("b1", "ps", "--all", "--quiet");

    output = "";
    await touchUntilTestEnds(join(root, "src/daemon/run.ts"));
    await waitUntil("the program has started again", 180_000, () => /Restarting.*leading/s.test(output));
    const canExec = () => lab.kubectl(["exec", "web", "--", "sh", "-c", "echo there"]).catch(() => "");
    await waitUntil("the new process serves the pod", 120_000, async () => (await canExec()).includes("there"));
    expect(await lab.docker("b1", "ps", "--all", "--quiet")).toBe(containers);
  } finally {
    if (dev.kill("SIGINT")) await once(dev, "exit");
  }
  expect(existsSync(labDirectory(name))).toBe(false);
});
