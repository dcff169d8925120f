import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { buildOrder, buildWebPod, TestSite } from "#test/support/capabilities/sites/board/test-site.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { hungSilenceMs, silenceMs } from "./decision/timing.ts";

function waitForStandby(site: TestSite): Promise<void> {
  const standby = site.get("b2");
  return site.advanceUntil("the standby is ready", () => standby.report !== undefined && !standby.report.problem);
}

async function startSite(spec?: object): Promise<TestSite> {
  const site = new TestSite();
  await site.start(spec);
  await waitForStandby(site);
  await site.advanceUntil("the holder runs the pod", () => site.get("b1").running.length === 2);
  return site;
}

async function cutHolderOff(site: TestSite): Promise<void> {
  site.cutUplink();
  site.get("b1").isCutOff = true;
  await site.advanceUntil(
    "the third board uses the standby",
    () => site.get("b3").readyEndpoints?.join() === "10.42.2.2",
  );
}

it("a standby reports a missing image until it has it, fetches a removed one again, and runs nothing", async () => {
  await using site = new TestSite();
  site.withoutImage.add("b2");
  await site.start();
  const standby = site.get("b2");
  await site.advanceUntil("the image is missing", () => standby.report?.problem?.reason === "ImageMissing");
  expect(standby.report?.problem?.message).toMatch(/^the image web:1 cannot be fetched: .*not found/);
  site.withoutImage.clear();
  await waitForStandby(site);

  const findImage = async () => (await standby.engine.images()).filter(({ names }) => names.includes("web:1"));
  for (const image of await findImage()) await standby.engine.removeImage(image);
  site.withoutImage.add("b2");
  await site.advanceUntil("the image is missing again", () => standby.report?.problem?.reason === "ImageMissing");
  expect(standby.engine.containers).toEqual([]);
});

it("a holder that is cut off ends its pod before the standby starts, even during a hook with an hour of grace", async () => {
  await using site = await startSite();
  site.failingProbes.add("b1");
  await site.advanceUntil("the hook runs", () => site.hasHookBegun);
  site.withoutImage.add("b2");
  await cutHolderOff(site);
  expect(site.get("b1").board.network.attached.size).toBe(0);
  expect(site.get("b2").readyEndpoints).toEqual(["10.42.2.2"]);
  const peers = site.get("b3").board.policies.flatMap((change) => Array.from(change.peers.values()));
  expect(peers.at(-1)).toMatchObject({ address: "10.42.2.2", groups: [expect.stringMatching(/^default\./)] });
});

it("a holder that has stopped starts again if the standby could not take over, and shows why it waited", async () => {
  await using site = await startSite();
  const holder = site.get("b1");
  for (const name of ["b2", "b3"] as const) site.get(name).isCutOff = true;
  const readWaiting = () => Object(holder.board.voter.status("web")).containerStatuses?.[0]?.state.waiting;
  await site.advanceUntil("the pod waits", () => holder.running.length === 0 && readWaiting() !== undefined);
  expect(readWaiting()).toEqual({ reason: "WaitingForSite", message: expect.stringContaining("b2, b3") });
  for (const name of ["b2", "b3"] as const) site.get(name).isCutOff = false;
  await site.advanceUntil("the pod runs again", () => holder.running.length === 2);
  expect(holder.board.network.attached.size).toBe(1);
});

it("a holder whose bramble stops leaves the pod running, unless it is cut off", async () => {
  await using site = await startSite();
  const holder = site.get("b1");
  const containers = holder.running;
  await site.advanceDuring("the agent stops", holder.board.stopAgent());
  await holder.board.startAgent();
  await site.advanceUntil(
    "the pod is found again",
    () => holder.decisions?.decisions.get("uid-web")?.endpoint?.isReady === true,
  );
  expect(holder.running).toEqual(containers);

  holder.isCutOff = true;
  await site.advanceDuring("the agent stops again", holder.board.stopAgent());
  expect(holder.running).toEqual([]);
  await site.advanceUntil("the standby runs the pod", () => site.get("b2").running.length === 2);
});

it.each([
  { what: "a pod without claims is taken over soon", volumes: [], waitMs: silenceMs },
  {
    what: "a pod with a claim waits for the reboot",
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    waitMs: hungSilenceMs,
  },
])("after an orderly shutdown of the holder, $what", async ({ volumes, waitMs }) => {
  await using site = await startSite({ volumes, containers: [{ name: "main", image: "web:1" }] });
  const holder = site.get("b1");
  await site.advanceDuring("the pods end", holder.board.shutDownPods());
  await site.advanceDuring("the agent stops", holder.board.stopAgent());
  holder.isCutOff = true;
  const endMs = site.clock.monotonicMs() + waitMs;
  // The boards count from the holder's last message, which is a little earlier.
  await site.advanceTo(endMs - 3_000);
  expect(site.get("b2").decisions?.decisions.get("uid-web")?.runner).toBe("b1");
  await site.advanceTo(endMs + 5_000);
  expect(site.get("b2").decisions?.decisions.get("uid-web")?.runner).toBe("b2");
});

it("the standby keeps the containers over its restart and the adoption, and then reports what has happened", async () => {
  await using site = await startSite();
  await cutHolderOff(site);
  const { board } = site.get("b2");
  const containers = site.get("b2").running;
  await board.stopAgent();
  await board.startAgent();
  board.voter.connect();
  await site.advanceUntil("the takeover is reported", () => site.get("b2").report?.holder === "b2");
  expect(site.get("b3").readyEndpoints).toEqual(["10.42.2.2"]);
  expect(board.voter.status("web")).toBeUndefined();

  board.voter.put(buildWebPod("b2"), buildOrder({ epoch: 2, holder: "b2", standby: undefined }));
  await site.advanceUntil("the status is reported", () => Object(board.voter.status("web")).phase === "Running");
  expect(site.get("b2").running).toEqual(containers);
});

it("a holder does not report a deleted pod as gone while the standby may have newer data", async () => {
  await using site = await startSite();
  await cutHolderOff(site);
  const { board, engine } = site.get("b1");
  const pod = buildWebPod("b1");
  board.voter.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
  board.voter.connect();
  await site.advanceUntil("the containers are removed", () => engine.containers.length === 0);
  await eventually("the files are removed", async () => (await readdir(join(board.dataDir, "pods"))).length === 0);
  const endMs = site.clock.monotonicMs() + 5_000;
  await site.advanceUntil("reports have had time", () => site.clock.monotonicMs() > endMs);
  expect(board.voter.isGone("uid-web")).toBe(false);

  board.voter.put(buildOrder({ epoch: 3, standby: undefined }));
  await site.advanceUntil("the pod is gone once it has no standby", () => board.voter.isGone("uid-web"));
});
