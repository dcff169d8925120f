/** The charts of voters, from the boards' messages to the file and back. */
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { podResource } from "#api/kinds/pod.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { AttentionWatch } from "#telemetry/attention/attention-watch.ts";
import { ChartFleet } from "#test/support/capabilities/history/chart-fleet.ts";
import { makeDaemonSet, makePod } from "#test/support/client/objects.ts";
import { historySettingsMap } from "../contract/chart-settings.ts";
import type { ChartRange } from "../contract/charts.ts";
import type { FleetCharts } from "../leader/charts/fleet-charts.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const b1 = { board: "b1" };

async function readHeat({ charts }: { charts: FleetCharts }, range: ChartRange = "hour"): Promise<number[]> {
  return (await charts.read(b1, range)).lines["celsius"]?.peak.filter((value) => value !== null) ?? [];
}

/** At 90 °C the board's clock is also wrong, which is a problem that follows from the measurement alone. */
function measureHeat(fleet: ChartFleet, values: readonly number[], everyMs = minuteMs): void {
  for (const temperatureCelsius of values) {
    fleet.measure("b1", { temperatureCelsius, ...(temperatureCelsius === 90 && { clockBehindSeconds: 600 }) });
    fleet.clock.advance(everyMs);
  }
}

function setSwitch({ client }: ChartFleet, data: Record<string, string>) {
  return client.create(configMapResource, { apiVersion: "v1", kind: "ConfigMap", metadata: historySettingsMap, data });
}

it("writes nothing in an idle day, and once at a clean stop", async () => {
  const fleet = await ChartFleet.open();
  const voter = await fleet.startVoter("b1.1");
  voter.lead();
  measureHeat(fleet, Array(95).fill(40), 15 * minuteMs);
  await voter.stop();
  expect(voter.file.writes).toBe(1);
  expect(await readHeat(await fleet.startVoter("b1.1", voter.dataDir), "day")).toEqual(Array(95).fill(40));
});

it("shows on every voter what led to a problem, after all have lost power", async () => {
  const fleet = await ChartFleet.open();
  const leader = await fleet.startVoter("b1.1");
  const follower = await fleet.startVoter("b2.1");
  leader.lead();
  measureHeat(fleet, [50, 60, 70, 90]);
  await expect.poll(() => [leader.file.writes, follower.file.writes]).toEqual([1, 1]);
  leader.cutPower();
  follower.cutPower();
  fleet.clock.advance(10 * minuteMs);
  expect(await readHeat(await fleet.startVoter("b2.1", follower.dataDir))).toEqual([50, 60, 70, 90]);
});

it("saves a problem that flaps 12 times, and then every six hours", async () => {
  const fleet = await ChartFleet.open();
  const voter = await fleet.startVoter("b1.1");
  voter.lead();
  for (let flap = 0; flap < 70; flap += 1) {
    measureHeat(fleet, [90, 40], 3 * minuteMs);
    await new Promise(setImmediate);
  }
  await voter.stop();
  expect(voter.file.writes).toBe(12 + 1 + 1);
});

it("does not make a busy leader look for problems each second", async () => {
  const fleet = await ChartFleet.open();
  (await fleet.startVoter("b1.1")).lead();
  const check = vi.spyOn(AttentionWatch.prototype, "check");
  onTestFinished(() => check.mockRestore());
  measureHeat(fleet, Array(600).fill(40), 100);
  expect(check).toHaveBeenCalledTimes(30);
});

it("with the switch, appends a few hundred bytes each hour, which outlast a power cut", async () => {
  const fleet = await ChartFleet.open();
  await setSwitch(fleet, { saveChartsHourly: "true" });
  const voter = await fleet.startVoter("b1.1");
  for (let hour = 1; hour <= 20; hour += 1) {
    measureHeat(fleet, Array(60).fill(40 + hour));
    await expect.poll(() => voter.file.writes, { interval: 1 }).toBe(hour);
  }
  voter.cutPower();
  expect(statSync(join(voter.dataDir, "charts")).size).toBeLessThan(20 * 300);
  const again = await fleet.startVoter("b1.1", voter.dataDir);
  expect(await readHeat(again, "month")).toEqual([44, 48, 52, 56, 60]);
  expect([again.file.needsRewrite, (await again.charts.read(b1, "day")).savesHourly]).toEqual([false, true]);
});

it.each([{ saveChartsHourly: "yes" }, { savechartshourly: "true" }])("refuses the setting %o", async (data) => {
  await expect(setSwitch(await ChartFleet.open(), data)).rejects.toThrow("write saveChartsHourly=true or");
});

it("fills the gaps of a voter that was away, or is new, from the others", async () => {
  const fleet = await ChartFleet.open();
  const first = await fleet.startVoter("b1.1");
  measureHeat(fleet, [41, 42]);
  const second = await fleet.startVoter("b2.1");
  await first.stop();
  measureHeat(fleet, [43]);
  const again = await fleet.startVoter("b1.1", first.dataDir);
  expect([await readHeat(again), await readHeat(second)]).toEqual(Array(2).fill([41, 42, 43]));
});

it("loses only the damaged part of its file, says so, and mends it", async () => {
  const fleet = await ChartFleet.open();
  let voter = await fleet.startVoter("b1.1");
  for (const celsius of [41, 42, 43]) {
    measureHeat(fleet, [celsius]);
    await voter.stop();
    voter = await fleet.startVoter("b1.1", voter.dataDir);
  }
  voter.cutPower();
  const path = join(voter.dataDir, "charts");
  writeFileSync(path, readFileSync(path).fill(255, 8, 40).subarray(0, -5));
  voter = await fleet.startVoter("b1.1", voter.dataDir);
  expect(await readHeat(voter)).toEqual([42]);
  expect((await voter.charts.read(b1, "hour")).notes).toEqual([expect.stringContaining("were damaged")]);
  await voter.stop();
  expect((await (await fleet.startVoter("b1.1", voter.dataDir)).charts.read(b1, "hour")).notes).toEqual([]);
});

it("tells readers that it cannot save, and saves everything once it can", async () => {
  const fleet = await ChartFleet.open();
  await setSwitch(fleet, { saveChartsHourly: "true" });
  const voter = await fleet.startVoter("b1.1");
  rmSync(voter.dataDir, { recursive: true });
  measureHeat(fleet, [41], hourMs);
  await expect.poll(async () => (await voter.charts.read(b1, "day")).notes.join()).toContain("cannot keep the charts");
  mkdirSync(voter.dataDir);
  await voter.stop();
  expect(readdirSync(voter.dataDir)).toEqual(["charts"]);
  expect(await readHeat(await fleet.startVoter("b1.1", voter.dataDir), "day")).toEqual([41]);
});

it("adds up an application's pods on all boards, and ignores a board's report of another board's pod", async () => {
  const fleet = await ChartFleet.open();
  const namespace = "default";
  const addPod = async (workload: string, nodeName: string) => {
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "DaemonSet", name: workload, uid: "1", controller: true }];
    const metadata = { namespace, name: `${workload}-${nodeName}`, ownerReferences };
    const pod = await fleet.client.create(podResource, { ...makePod("pod", { spec: { nodeName } }), metadata });
    return pod.metadata.uid ?? "";
  };
  for (const name of ["web", "store"]) {
    const metadata = { namespace, name, labels: { [composeProjectLabel]: "default.wiki" } };
    await fleet.client.create(daemonSetResource, { ...makeDaemonSet(name), metadata });
  }
  const web1 = await addPod("web", "b1");
  const web2 = await addPod("web", "b2");
  const store = await addPod("store", "b2");
  const { charts } = await fleet.startVoter("b1.1");
  fleet.measure("b2", {}, [
    [web2, 200, 20_480],
    [store, 50, 102_400],
  ]);
  fleet.clock.advance(minuteMs);
  fleet.measure("b1", {}, [
    [web1, 100, 10_240],
    [store, 9_000, 9_000_000],
  ]);
  const readLatest = async (type: string, name: string) =>
    Object.values((await charts.read({ namespace, type, name }, "hour")).lines).map(({ mean }) => mean.at(-1));
  expect(await readLatest("compose", "wiki")).toEqual([0.35, 130]);
  expect(await readLatest("daemonsets", "web")).toEqual([0.3, 30]);
});

it("publishes a board's last day in its topic: minutes for an hour, and means of 15 minutes before", async () => {
  const fleet = await ChartFleet.open();
  const { telemetry } = await fleet.startVoter("b1.1");
  for (let minute = 0; minute < 30 * 60; minute += 1) {
    fleet.clock.advance(minute === 0 ? 0 : minuteMs);
    fleet.measure("b1", { cpuShare: minute % 3 === 0 ? 0.9 : 0 });
  }
  const said = new Map<string, string | undefined>();
  telemetry.outlets.add(
    {
      hasReaders: true,
      onReadersChange: (handler) => handler(true),
      retain: (...words) => void said.set(...words),
      publish: () => {},
    },
    { homeAssistant: false, hasWill: false },
  );
  const { samples } = JSON.parse(said.get("bramble/home/telemetry/v1/nodes/b1/history") ?? "{}");
  expect(samples).toHaveLength(23 * 4 + 60);
  expect(samples[0]).toEqual([Date.parse("2027-01-01T06:00:00Z") / 1_000, 30, 25, null]);
});
