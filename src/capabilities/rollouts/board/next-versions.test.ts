import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { formatTime } from "#api/meta/time.ts";
import {
  announcement,
  type RolloutBench,
  rolloutBench,
  sensorPod,
} from "#test/support/capabilities/rollouts/board/rollout-bench.ts";
import { nextVersionCondition, readNextVersionReadiness } from "../contract/next-version.ts";

let bench: RolloutBench;
let isClockTrusted: boolean;

// The virtual clock begins at 22:13:20 UTC, which is 23:13:20 on this board.
beforeEach(async () => {
  bench = await rolloutBench();
  isClockTrusted = true;
  const trustedMs = () => (isClockTrusted ? bench.clock.nowMs() : undefined);
  bench.board.options = { localTime: { trustedMs, zoneName: () => "Europe/Berlin" } };
  bench.losePower();
  bench.board.voter.put(sensorPod("1"));
  await bench.runs("1");
  bench.world.pulls.length = 0;
});
afterEach(() => bench.board.remove());

const announce = (tag: string, more?: object, metadata: object = {}) =>
  bench.board.voter.put(sensorPod("1", { next: announcement(tag, more), metadata }));
const answers = (tag: string, reason: string) =>
  bench.until(reason, () => readNextVersionReadiness(bench.reported("1"), tag)?.reason === reason);
const pulled = () => bench.world.pulls.map(({ image }) => image);
const reports = () => bench.board.voter.items.filter(({ type }) => type === "podStatus").length;
const deletedNow = () => ({
  deletionTimestamp: formatTime(bench.clock.nowMs() + 1_000),
  deletionGracePeriodSeconds: 1,
});

function stallDownload(): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  bench.world.download = promise;
  return resolve;
}

describe("an announced version", () => {
  it("is fetched while the old pod runs, and the next pod starts without a download", async () => {
    const { voter } = bench.board;
    expect(voter.nodes.at(-1)).toMatchObject({
      metadata: { annotations: { "bramble.io/time-zone": "Europe/Berlin" } },
    });
    const before = bench.containers();
    const finish = stallDownload();
    announce("2");
    await answers("2", "Fetching");
    finish();
    await answers("2", "Ready");
    const count = reports();
    Object.assign(bench.engine, { imageSpace: async () => ({ sizeBytes: 10, freeBytes: 0 }) });
    await bench.pass(200_000);
    expect([bench.containers(), reports()]).toEqual([before, count]);
    voter.remove("Pod default/sensor-1");
    await bench.pass(70_000);
    expect(await bench.engine.image("sensor:1")).toBeUndefined();
    voter.put(sensorPod("2"));
    await bench.runs("2");
    expect(pulled()).toEqual(["sensor:2"]);
  });

  it("is no longer fetched or answered when the announcement changes or goes", async () => {
    stallDownload();
    announce("2");
    await answers("2", "Fetching");
    announce("3");
    await answers("3", "Fetching");
    bench.board.voter.put(sensorPod("1"));
    await bench.pass(2_000);
    expect(bench.world.pulls.map(({ signal }) => signal.aborted)).toEqual([true, true]);
    expect(bench.conditionsOf("sensor-1")[nextVersionCondition]).toBeUndefined();
  });

  it("fails if the registry lacks it, and is delayed, with one report, while the registry is out of reach", async () => {
    announce("missing");
    await answers("missing", "FetchFailed");
    expect(readNextVersionReadiness(bench.reported("1"), "missing")?.message).toContain(
      "the registry has no such image",
    );
    bench.world.download = Promise.reject(new Error("no route to host"));
    bench.world.download.catch(() => {});
    announce("2");
    await answers("2", "FetchDelayed");
    const count = reports();
    await bench.pass(60_000);
    expect(reports()).toBe(count);
    bench.world.download = Promise.resolve();
    await answers("2", "Ready");
  });
});

describe("hours", () => {
  const minute = () => formatTime(bench.clock.nowMs()).slice(11, 16);

  it("for fetching pause a download, and those for switching open and close the answer, in the board's zone", async () => {
    const finish = stallDownload();
    announce("2", { hours: { fetch: ["23:14-23:15", "23:16-23:17"], switch: ["23:17-23:18"] } });
    await answers("2", "OutsideFetchHours");
    expect(pulled()).toEqual([]);
    await answers("2", "Fetching");
    await answers("2", "OutsideFetchHours");
    expect([minute(), bench.world.pulls[0]?.signal.aborted]).toEqual(["22:15", true]);
    finish();
    await answers("2", "OutsideSwitchHours");
    expect(minute()).toBe("22:16");
    await answers("2", "Ready");
    expect(minute()).toBe("22:17");
    await answers("2", "OutsideSwitchHours");
    expect(minute()).toBe("22:18");
  });

  it("for fetching do not hold up a version whose images are there", async () => {
    announce("1", { version: "other", hours: { fetch: ["03:00-04:00"] } });
    await answers("other", "Ready");
  });

  it("need a clock that can be trusted, and a known zone", async () => {
    isClockTrusted = false;
    announce("2", { hours: { switch: ["22:00-23:00"], timeZone: "UTC" } });
    await answers("2", "ClockNotTrusted");
    isClockTrusted = true;
    await answers("2", "Ready");
    announce("3", { hours: { switch: ["22:00-23:00"], timeZone: "Mars/Olympus" } });
    await answers("3", "ClockNotTrusted");
  });

  it("keep a pod running whose deletion arrives late, also over a power cut, until they open again", async () => {
    const hours = { switch: ["23:00-23:14", "23:16-23:17"] };
    announce("2", { hours });
    await answers("2", "Ready");
    bench.world.hasLink = () => false;
    await bench.pass(2_000);
    announce("2", { hours }, deletedNow());
    await bench.pass(60_000);
    bench.world.hasLink = () => true;
    await answers("2", "OutsideSwitchHours");
    bench.losePower();
    await bench.runs("1");
    await bench.until("it is gone", () => bench.board.voter.isGone("uid-sensor-1"));
    expect(minute()).toBe("22:16");
  });

  it("do not keep a pod that somebody deletes outside them", async () => {
    announce("2", { hours: { switch: ["03:00-04:00"] } }, deletedNow());
    await bench.until("it is gone", () => bench.board.voter.isGone("uid-sensor-1"), 10_000);
  });
});
