import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { savedPathsKind } from "../contract/saved-paths.ts";
import { savedPathsExtension } from "./agent-extension.ts";

let bench: AgentBench;
let path: string;

beforeEach(async () => {
  bench = await agentBench();
  bench.board.options = { furtherExtensions: [savedPathsExtension] };
  path = join(bench.board.dataDir, "app/data");
});
afterEach(() => bench.board.remove());

const podMounting = (name: string, mounted: string) =>
  podObject(name, { volumes: [{ name: "data", hostPath: { path: mounted } }] });
const waitingMessage = (pod: string): string =>
  Object(bench.board.voter.status(pod)?.["containerStatuses"])[0]?.state.waiting?.message ?? "";

it("does not create a saved path, not even for a directory below it, until a person has", async () => {
  const { board, clock } = bench;
  const paths = [{ path, board: "b1", schedule: "nightly" }];
  const saved = { apiVersion: "bramble.io/v1", kind: savedPathsKind, metadata: { name: "b1" }, paths };
  const pods = [
    podMounting("db", path),
    podMounting("below", `${path}/logs`),
    podMounting("other", `${board.dataDir}/x`),
  ];
  board.voter.put(nodeObject, saved, ...pods);
  await board.startAgent();
  board.voter.connect();
  await bench.settled("other", "Running");
  await eventually("both pods wait", () => ["db", "below"].every((pod) => waitingMessage(pod) !== ""));
  expect(waitingMessage("db")).toContain(`\`bramble backup restore path ${path} --board b1 --schedule nightly\``);
  expect(waitingMessage("db")).toContain(`\`mkdir -p ${path}\``);
  expect(existsSync(path)).toBe(false);

  mkdirSync(path, { recursive: true });
  await passTime(clock, 60_000);
  await bench.settled("db", "Running");
});
