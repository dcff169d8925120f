import { expect, it, onTestFinished } from "vitest";
import { SharedInformers } from "#client/shared-informers.ts";
import { epochMs } from "#lib/dates.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import { Findings } from "#telemetry/attention/trouble.ts";
import { LeaderWatch } from "#telemetry/availability/leader-watch.ts";
import { StandbyFleet } from "#test/support/capabilities/sites/leader/standbys/standby-fleet.ts";
import { standbysTelemetry } from "./standbys-telemetry.ts";

it("a workload that lacks a standby for five minutes needs attention, unless a board is offline", async () => {
  const fleet = await StandbyFleet.start(["b1", "b2"]);
  const { client, environment } = fleet.small;
  const { clock } = environment;
  const informers = new SharedInformers(client, environment);
  const boards = { copyAges: () => [], presenceOf: () => ({ state: "online" }) as const, telemetryOf: () => undefined };
  const source = standbysTelemetry({
    clock,
    ownBoard: "b1",
    informers,
    boards,
    leaders: new LeaderWatch(clock),
    problemAges: { recall() {} },
    follow: (resource) => informers.for(resource).cache,
    republish() {},
  });
  const ended = new AbortController();
  const following = informers.run(ended.signal);
  onTestFinished(async () => {
    ended.abort();
    await Promise.all([following, fleet.small.stop()]);
  });
  const findProblemsIn = (laterMs: number) => {
    const found = new Findings(new Map(), epochMs(clock.now()) + laterMs);
    source.findInFleet?.(found, {} as TroubleView);
    return Array.from(found.troubles.values());
  };

  await fleet.create();
  const { standby = "" } = (await fleet.reaches("Ready")).spec;
  expect(findProblemsIn(300_000)).toEqual([]);
  const problem = { reason: "ImageMissing", message: "the image v1 is missing" };
  fleet.amendments.set(standby, (entry) => ({ ...entry, problem }));
  await fleet.reaches("ImageMissing");
  expect(findProblemsIn(0)).toEqual([]);
  expect(findProblemsIn(300_000)).toMatchObject([
    { title: "web has no standby", advice: expect.stringContaining(`on ${standby}: the image v1 is missing`) },
  ]);
  fleet.unplug([standby]);
  await fleet.reaches("BoardOffline");
  expect(findProblemsIn(300_000)).toEqual([]);
});
