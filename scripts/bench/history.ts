/** The memory of a full history with its charts, and what saving the charts writes to a device. Needs root. */
import { join } from "node:path";
import type { PodContainer } from "#agent/pod/observed-pod.ts";
import { PodUsageWatch } from "#agent/telemetry/pod-usage-watch.ts";
import { BoardJournal } from "#capabilities/history/board/board-journal.ts";
import { ChartSaver } from "#capabilities/history/leader/charts/chart-saver.ts";
import { DiskChartsFile } from "#capabilities/history/linux/charts-file.ts";
import { Latest } from "#lib/feed.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { usageGauge } from "#platform/host/measurements/container-gauge.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { VoterId } from "#replication/ports.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import { makePod } from "#test/support/client/objects.ts";
import { fillHistory } from "#test/support/history/fill-history.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { openVoterOnDisk } from "#test/support/platform/mqtt/real-voter.ts";
import type { BenchRun } from "./bench-run.ts";
import { FullCharts } from "./full-charts.ts";
import { liveMb } from "./live-memory.ts";
import { makeLoopDisk } from "./loop-disk.ts";

const hourMs = 3_600_000;
const podsPerBoard = 110;

export async function history(bench: BenchRun): Promise<void> {
  const voters = [await measureVoter(bench, 10, 5), await measureVoter(bench, 200, 30)];
  const boardMb = await measureBoard();
  console.log(`a plain board with ${podsPerBoard} pods: ${boardMb.toFixed(2)} MB (goal ≤ 1 MB)`);
  const writes = [await measureWrites(bench, false), await measureWrites(bench, true)];
  bench.keep({ voters, boardMb, writes });
}

/** The entries come in 90 days, so they are measured without the recent log and the cache, which all objects share. */
async function measureVoter({ directory }: BenchRun, boards: number, goalMb: number) {
  const place = join(directory, `voter-${boards}`);
  const measureStore = async () => {
    const closedMb = liveMb();
    return (await withStore(place, async () => liveMb())) - closedMb;
  };
  // The first opening also compiles the store's code.
  await measureStore();
  const emptyMb = await measureStore();
  const entries = await withStore(place, (store) => fillHistory(store, systemClock, boards));
  const entriesMb = (await measureStore()) - emptyMb;
  const beforeMb = liveMb();
  const charts = new FullCharts(boards, Date.now());
  const chartsMb = liveMb() - beforeMb;
  const parts = `${entries} entries ${entriesMb.toFixed(1)} MB, ${charts.count} series ${chartsMb.toFixed(1)} MB`;
  console.log(
    `a voter of ${boards} boards: ${parts}, together ${(entriesMb + chartsMb).toFixed(1)} MB (goal ≤ ${goalMb} MB)`,
  );
  return { boards, entriesMb, chartsMb };
}

/** Opens the store of a fleet's only voter for the time of `use`. */
async function withStore<T>(directory: string, use: (store: ReplicatedVoter) => Promise<T>): Promise<T> {
  const id = "b1.00000001" as VoterId;
  const failure = Promise.withResolvers<never>();
  const store = await openVoterOnDisk(
    {
      id,
      members: [{ id, node: "b1", address: "127.0.0.1:1", role: "voter" }],
      directory,
      logger: silentLogger,
      tuning: { checkpointEntries: 1, retainedEntries: 0 },
      onFailure: failure.reject,
    },
    { send: () => {}, onMessage: () => {}, onEnded: () => {}, setMembers: () => {} },
  );
  try {
    await eventually("the voter leads", () => store.leadership.role === "leader");
    return await Promise.race([use(store), failure.promise]);
  } finally {
    await store.close();
  }
}

/** A plain board keeps its journal, and a counter for each container. This process stands in for each of them. */
async function measureBoard(): Promise<number> {
  const pod = makePod("web");
  const beforeMb = liveMb();
  const watch = new PodUsageWatch(usageGauge, systemClock);
  for (let index = 0; index < podsPerBoard; index += 1) {
    const container = { id: String(index).padStart(64, "c"), pid: process.pid, state: "running" } as PodContainer;
    const uid = crypto.randomUUID();
    await watch.podObserved(pod, { uid, namespace: "default", name: "web", sandboxes: [], containers: [container] });
  }
  await watch.read();
  const journal = await openFullJournal();
  const usedMb = liveMb() - beforeMb;
  // Keeps both alive until they have been measured.
  watch.podGone("");
  await journal.close();
  return usedMb;
}

/** The journal of a board that has been cut off for long, with names as long as they may be. */
async function openFullJournal(): Promise<BoardJournal> {
  const journal = await BoardJournal.open({
    clock: new FleetClock(systemClock, 0),
    log: silentLogger,
    link: { send: async () => {}, onMessage: () => {} },
    isInStep: new Latest(false, console.error),
    file: { read: async () => undefined, write: async () => {} },
    start: { bootId: crypto.randomUUID(), processId: "1", version: "1.0.0", uptimeMs: 0, lastWriteMs: undefined },
  });
  for (let index = 0; index < lifetimes.boardJournal.countMax; index += 1) {
    const pod = String(index).padStart(253, "p");
    journal.note({ type: "crash", namespace: "default", pod, container: "main", exitCode: 1, outOfMemory: false });
  }
  return journal;
}

/** Ten boards with hourly saving, until the file has been rewritten once. `hasProblems` adds as many saves as problems may cause. */
async function measureWrites({ directory }: BenchRun, hasProblems: boolean) {
  const disk = await makeLoopDisk(directory, hasProblems ? "troubled" : "hourly");
  try {
    const clock = new VirtualClock(Date.now());
    const charts = new FullCharts(10, clock.nowMs());
    charts.fill(clock.nowMs());
    const file = new DiskChartsFile(disk.directory);
    const environment = { clock, random: seededRandom(1), log: silentLogger };
    const saver = new ChartSaver(charts.table, file, environment, new AbortController().signal);
    await saver.save(true);
    const before = await disk.bytesWritten();
    let bytes = 0;
    let hours = 0;
    for (let isRewritten = false; !isRewritten;) {
      hours += 1;
      const isTroubled = hasProblems && (hours * hourMs) % lifetimes.savedCharts.everyMs === 0;
      // Only a problem saves the minutes, so other hours need fewer samples.
      const stepMs = isTroubled ? 60_000 : 15 * 60_000;
      for (let passedMs = 0; passedMs < hourMs; passedMs += stepMs) {
        clock.advance(stepMs);
        charts.measure(clock.nowMs());
      }
      for (const withMinutes of isTroubled ? [false, true] : [false]) {
        isRewritten ||= file.needsRewrite;
        await saver.save(withMinutes);
        if (saver.note !== undefined) throw new Error(saver.note);
        bytes = (await disk.bytesWritten()) - before;
      }
    }
    const mbPerDay = (bytes / 1e6 / hours) * 24;
    const what = hasProblems ? "hourly saving and endless problems" : "hourly saving";
    console.log(`${what}, ${charts.count} series: ${mbPerDay.toFixed(2)} MB a day over ${hours} hours (goal ≤ 2 MB)`);
    return { hasProblems, mbPerDay };
  } finally {
    await disk.remove();
  }
}
