/** Images over a thin uplink and a fast one, beside the engines' own pulls; their memory; and differences. */
import { setTimeout as pause } from "node:timers/promises";
import { runLongCommand } from "#platform/host/run-command.ts";
import { brambleProcess, bytesToStorage } from "#test/lab/bramble-process.ts";
import type { LabUplink } from "#test/lab/lab-uplink.ts";
import type { BenchRun } from "./bench-run.ts";
import { memoryOfDifferences, siteDifferences, upgradeDifferences } from "./differences/differences.ts";
import { type ImageLab, imageOf, secondsOf, stores, upImageLab } from "./image-lab.ts";
import { machineCpuSeconds, residentMb } from "./process-figures.ts";
import { median } from "./statistics.ts";

const cut = { everyMs: 30_000, forMs: 3_000 };
const mb = (bytes: number) => `${(bytes / 1e6).toFixed(1)} MB`;

export async function images(bench: BenchRun): Promise<void> {
  const parts = {
    site,
    fast,
    memory,
    differences: siteDifferences,
    upgrade: upgradeDifferences,
    "small-board": memoryOfDifferences,
  };
  const figures: Record<string, unknown> = {};
  for (const [name, measure] of Object.entries(parts))
    if ((bench.only ?? name) === name) figures[name] = await measure(bench);
  bench.keep(figures);
}

/** Ten boards behind 20 Mbit/s. */
async function site({ quick, seconds, boards = 10 }: BenchRun) {
  const image = await imageOf("site", quick ? 40e6 : 200e6);
  const names = Array.from({ length: boards }, (_, at) => `b${at + 1}`);
  const prepare = async ({ registry, uplink }: ImageLab) => {
    await registry.upload(image, "farm/app:1");
    await uplink.limitTo("20mbit");
  };
  const rows: Record<string, Crossing & { readonly done: number }> = {};
  const show = (name: string, row: (typeof rows)[string]) => {
    rows[name] = row;
    const { bytes, linkSeconds } = rows["one pull by an engine"] ?? row;
    const ratios = `${(row.bytes / bytes).toFixed(3)} × its bytes, ${(row.seconds / linkSeconds).toFixed(2)} × its time on the link`;
    console.log(
      `  ${name.padEnd(34)} ${row.done} done, ${mb(row.bytes)}, last byte ${row.linkSeconds.toFixed(0)} s, end ${row.seconds.toFixed(0)} s: ${ratios}`,
    );
  };
  console.log(
    `${boards} boards, 20 Mbit/s, cut for ${cut.forMs / 1_000} s every ${cut.everyMs / 1_000} s (goals: ≤ 1.05 ×, ≤ 1.2 ×)`,
  );
  {
    const half = names.filter((_, at) => at % 2 === 1).join(",");
    await using fleet = await upImageLab(boards, [stores.classic, `${half}=${stores.containerd}`], true);
    await prepare(fleet);
    show("one pull by an engine", {
      done: 1,
      ...(await crossing(fleet.uplink, () => fleet.pullByEngine("b2", "farm/app:1"))),
    });
    await fleet.lab.docker("b2", "rmi", `${fleet.registry.host}/farm/app:1`);
    show("bramble, both stores", {
      done: boards,
      ...(await crossing(fleet.uplink, () => fleet.run("app", "farm/app:1", names))),
    });
  }
  for (const [store, system] of Object.entries(stores)) {
    await using engines = await upImageLab(boards, [system], false);
    await prepare(engines);
    let done = 0;
    const deadlineMs = performance.now() + seconds * 1_000;
    // As a kubelet does, which tries again after a failure.
    const pull = async (board: string) => {
      while (performance.now() < deadlineMs) {
        const left = Math.ceil((deadlineMs - performance.now()) / 1_000);
        if (
          await engines.pullByEngine(board, "farm/app:1", left).then(
            () => true,
            () => false,
          )
        )
          return true;
        await pause(1_000);
      }
      return false;
    };
    const figures = await crossing(engines.uplink, async () => {
      done = (await Promise.all(names.map(pull))).filter(Boolean).length;
    });
    show(`engines, ${store} store`, { done, ...figures });
  }
  return rows;
}

interface Crossing {
  readonly bytes: number;
  readonly seconds: number;
  /** Until the last large piece has left the registry. */
  readonly linkSeconds: number;
}

async function crossing(uplink: LabUplink, work: () => Promise<unknown>): Promise<Crossing> {
  const before = await uplink.sentBytes();
  const startMs = performance.now();
  let last = before;
  let linkMs = 0;
  let isCut = false;
  let isOver = false;
  const watching = (async () => {
    for (; !isOver; await pause(250)) {
      const sent = await uplink.sentBytes();
      const atMs = performance.now() - startMs;
      if (sent - last > 50_000) linkMs = atMs;
      last = sent;
      const isDue = atMs % cut.everyMs > cut.everyMs - cut.forMs;
      if (isDue !== isCut) await uplink.setCut(isDue);
      isCut = isDue;
    }
    await uplink.setCut(false);
  })();
  const seconds = await secondsOf(work).finally(() => {
    isOver = true;
  });
  await watching;
  return { bytes: (await uplink.sentBytes()) - before, seconds, linkSeconds: linkMs / 1_000 };
}

/** One board at 1 Gbit/s, until its pod is ready: with the agent's pull, and after `docker pull`. */
async function fast({ quick }: BenchRun) {
  const ratios: Record<string, number> = {};
  console.log("one board, 1 Gbit/s, 200 MB (goal: ≤ 1.1 ×)");
  for (const [store, system] of Object.entries(stores)) {
    await using fleet = await upImageLab(1, [system], true);
    await fleet.uplink.limitTo("1gbit");
    const times = { engine: [] as number[], bramble: [] as number[] };
    const busy = { engine: [] as number[], bramble: [] as number[] };
    for (let round = 0; round < (quick ? 1 : 5); round += 1) {
      for (const who of ["engine", "bramble"] as const) {
        const app = `${who}-${round}`;
        const image = `farm/${who}:${round}`;
        await fleet.registry.upload(await imageOf(app, 200e6), image);
        await runLongCommand(["sync"]);
        const busyBefore = machineCpuSeconds();
        const pulling = who === "engine" ? await secondsOf(() => fleet.pullByEngine("b1", image)) : 0;
        times[who].push(pulling + (await secondsOf(() => fleet.run(app, image, ["b1"]))));
        busy[who].push(machineCpuSeconds() - busyBefore);
      }
    }
    const engine = median(times.engine);
    const bramble = median(times.bramble);
    ratios[store] = bramble / engine;
    const shown = (who: keyof typeof times) =>
      `${who} ${median(times[who]).toFixed(2)} s (processors ${median(busy[who]).toFixed(2)} s)`;
    console.log(`  ${store} store: ${shown("engine")}, ${shown("bramble")}: ${(bramble / engine).toFixed(2)} ×`);
  }
  return ratios;
}

/** b2 pulls, and then serves b3. */
async function memory({ quick }: BenchRun) {
  const [bytes, restMs] = quick ? [400e6, 30_000] : [2e9, 60_000];
  await using fleet = await upImageLab(3, [stores.classic], true);
  await fleet.registry.upload(await imageOf("memory", bytes), "farm/large:1");
  const boards = ["b2", "b3"];
  // A board's first pod loads code that has nothing to do with images.
  await fleet.lab.kubectl([
    "apply",
    "-f",
    new URL("../../config/samples/hello-daemonset.yaml", import.meta.url).pathname,
  ]);
  await pause(restMs);
  const pids = boards.map((board) => brambleProcess(fleet.lab.record.name, board));
  const before = pids.map(residentMb);
  await fleet.registry.upload(await imageOf("small", 1e6), "farm/small:1");
  await fleet.run("small", "farm/small:1", boards);
  await pause(restMs);
  const loaded = pids.map(residentMb);
  let peaks = before;
  const sampling = setInterval(() => {
    peaks = pids.map((pid, at) => Math.max(residentMb(pid), peaks[at] ?? 0));
  }, 50);
  await fleet.run("first", "farm/large:1", ["b2"]);
  await pause(5_000);
  const [server = 0] = pids;
  const writtenBefore = bytesToStorage(server);
  await fleet.run("second", "farm/large:1", ["b3"]).finally(() => clearInterval(sampling));
  const writtenBytes = bytesToStorage(server) - writtenBefore;
  await pause(restMs);
  const rows = pids.map((pid, at) => {
    const start = before[at] ?? 0;
    return { start, small: (loaded[at] ?? 0) - start, peak: (peaks[at] ?? 0) - start, after: residentMb(pid) - start };
  });
  console.log(`an image of ${mb(bytes)} (goals: ≤ 30 MB more, none afterwards, nothing written while serving)`);
  for (const [at, row] of rows.entries()) {
    const role = at === 0 ? "from the registry, then serving" : "from its neighbour";
    console.log(
      `  ${role}: ${row.start.toFixed(1)} MB; more after an image of 1 MB ${row.small.toFixed(1)}, at most ${row.peak.toFixed(1)}, afterwards ${row.after.toFixed(1)}`,
    );
  }
  console.log(`  written while serving: ${writtenBytes} bytes`);
  return { rows, writtenBytes };
}
