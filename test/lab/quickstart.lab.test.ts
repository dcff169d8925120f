/** The README's first command, on a board of its own: twice in a row, and then without a trace. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { containersOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { enterBoard } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-quickstart";
const root = join(import.meta.dirname, "../..");
const data = boardPaths(name, "b1").bramble;
const run = promisify(execFile);
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 1, voters: 1, bramble: false, shared: [root], say: () => {} });
});
afterAll(() => removeLab(name));

/** On the board, with the engine the board has, for as long as it takes. */
async function quickstart(...words: string[]): Promise<string> {
  const path = `PATH=${join(root, ".tools")}:${process.env["PATH"] ?? ""}`;
  const [nsenter = "", ...args] = enterBoard(lab.record, boardNamed(lab.record, "b1"));
  const { stdout } = await run(nsenter, [...args, path, join(root, "scripts/quickstart"), ...words]);
  return stdout;
}

const containers = () => containersOn(lab, "b1", "--all");

it("starts a fleet of one board with an application that others can open, is repeated without harm, and is stopped without a trace", async () => {
  const first = await quickstart();
  expect(first).toContain('deployment "web" successfully rolled out');
  expect(first).toContain("bramble/hello:1 is loaded");
  // It is read by a program here, and colours are for terminals.
  expect(first).not.toContain("\u001b");
  expect(first).toContain(`export KUBECONFIG=${join(data, "admin.kubeconfig")}`);
  const url = /curl (http:\S+)/.exec(first)?.[1] ?? "";
  expect(await lab.on("b1")(["curl", "--silent", "--fail", url])).toContain("hello from web-");
  // This machine is another one to the board.
  expect(await (await fetch(url)).text()).toContain("hello from web-");

  const running = await containers();
  // Two pods of a sandbox and a container each.
  expect(running).toHaveLength(4);
  const second = await quickstart();
  expect(second).toContain("deployment.apps/web unchanged");
  expect(second).toContain("service/web unchanged");
  expect(await containers()).toEqual(running);

  await quickstart("stop");
  expect(await containers()).toEqual([]);
  expect(existsSync(data)).toBe(false);
  expect(await lab.on("b1")(["ip", "-brief", "link"])).not.toContain("bramble");
  expect(await lab.on("b1")(["nft", "list", "tables"])).not.toContain("bramble");
});
