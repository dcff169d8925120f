import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { runPart } from "#lib/parts/part-loop.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { ManifestSource } from "../ports/manifests.ts";
import { readKeptManifests } from "./kept-manifests.ts";
import { StaticPods } from "./static-pods.ts";

it("a server that cannot be reached is reported once, whatever the network says each time", async () => {
  const dataDir = await mkdtemp(join(tmpdir(), "bramble-static-"));
  const clock = new VirtualClock();
  const place = "https://example.com/pods.yaml";
  let tries = 0;
  const source: ManifestSource = {
    type: "http",
    place,
    intervalMs: 20_000,
    async read() {
      tries += 1;
      throw new Error(tries % 2 === 0 ? "no route to host" : "timed out");
    },
  };
  const problems: string[] = [];
  const pods = new StaticPods({
    node: "b1",
    dataDir,
    clock,
    log: silentLogger,
    sources: [source],
    onProblem: (problem) => problems.push(problem),
    onChange() {},
  });
  const abort = new AbortController();
  await pods.load(abort.signal);
  const following = Promise.all(pods.parts.map((part) => runPart(part, partContext(clock), abort.signal)));
  await eventually("several tries", () => {
    clock.advance(20_000);
    return tries >= 4;
  });
  abort.abort();
  await following;
  expect(problems).toEqual([`${place}: timed out`]);
  expect((await readKeptManifests(dataDir)).problems).toEqual([{ path: place, reason: "timed out" }]);
  await rm(dataDir, { recursive: true });
});
