import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { converted, convertToPod } from "#test/support/capabilities/compose/contract/converted.ts";

const kiosk = (source: string, bind: string) =>
  `services: {kiosk: {image: kiosk, deploy: {mode: global}, volumes: [{type: bind, source: "${source}", target: /wayland-0, bind: {${bind}}}]}}`;

async function startKiosk(bind: string) {
  const run = mkdtempSync(join(tmpdir(), "required-"));
  const bench = await agentBench({ images: ["kiosk"] });
  onTestFinished(async () => {
    await bench.board.remove();
    rmSync(run, { recursive: true });
  });
  const path = join(run, "wayland-0");
  const { metadata, spec } = convertToPod(kiosk(path, bind));
  bench.board.voter.put(nodeObject, podObject("pod", spec, metadata));
  await bench.board.startAgent();
  bench.board.voter.connect();
  const readState = () => bench.statusOf("pod")?.containerStatuses?.[0]?.state;
  const untilRuns = () => bench.advanceUntil("it runs", () => readState()?.running !== undefined);
  return { bench, path, readState, untilRuns };
}

it.each([
  ["file", (path: string) => writeFileSync(path, "")],
  ["folder", (path: string) => mkdirSync(path)],
])("waits for a %s with create_host_path: false, and creates nothing", async (_, create) => {
  const { bench, path, readState, untilRuns } = await startKiosk("create_host_path: false");
  await bench.advanceUntil("it waits", () => readState()?.waiting?.message !== undefined);
  expect(readState()?.waiting?.message).toContain(`${path} does not exist on this board, so the pod waits`);
  expect(readState()?.waiting?.missingPath).toBe(path);
  expect(existsSync(path)).toBe(false);
  create(path);
  await untilRuns();
});

it("waits again, and says so, after a power cut has taken the path away", async () => {
  const { bench, path, readState, untilRuns } = await startKiosk("create_host_path: false");
  const { board, engine } = bench;
  writeFileSync(path, "");
  await untilRuns();
  await board.stopAgent();
  engine.losePower();
  rmSync(path);
  engine.comeBack();
  board.facts = { ...board.facts, bootId: "next" };
  await board.startAgent();
  board.voter.connect();
  await bench.advanceUntil("it waits", () => readState()?.waiting?.message?.includes(path) === true);
  expect(existsSync(path)).toBe(false);
  writeFileSync(path, "");
  await untilRuns();
});

it("creates a missing path by default, also in the long syntax", async () => {
  const { path, untilRuns } = await startKiosk("");
  await untilRuns();
  expect(existsSync(path)).toBe(true);
});

it("warns only of a missing path of the project, which no board can wait for", () => {
  expect(converted(kiosk("/run/user/1000/wayland-0", "create_host_path: false")).notes).toEqual([]);
  expect(converted(kiosk("./data", "create_host_path: false")).notes.join()).toContain("data does not exist");
});
