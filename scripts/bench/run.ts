/** `npm run bench -- <name>`: runs one benchmark, and with `--out` writes its results to a file. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "#lib/errors.ts";
import { holdLogs } from "#test/lab/kept-logs.ts";
import { apiServer } from "./api-server.ts";
import type { BenchRun } from "./bench-run.ts";
import { boardLoss } from "./board-loss.ts";
import { boards } from "./boards.ts";
import { churn } from "./churn.ts";
import { commit } from "./commit.ts";
import { composeSource } from "./compose-source.ts";
import { copies } from "./copies.ts";
import { dashboard } from "./dashboard.ts";
import { failover } from "./failover.ts";
import type { Figures } from "./figures.ts";
import { firstDemo } from "./first-demo.ts";
import { earlierRelease, fleet } from "./fleet/fleet.ts";
import { gradual } from "./gradual.ts";
import { history } from "./history.ts";
import { hostile } from "./hostile.ts";
import { idle } from "./idle.ts";
import { images } from "./images.ts";
import { leaves, takeDownOnSignals } from "./leftovers.ts";
import { memory } from "./memory.ts";
import { network } from "./network.ts";
import { podChurn } from "./pod-churn.ts";
import { pods } from "./pods.ts";
import { drawProfiles, keepProfile, profileInto } from "./profile/profiles.ts";
import { readings } from "./readings.ts";
import { record } from "./record/record.ts";
import { rollout } from "./rollout.ts";
import { scheduler } from "./scheduler.ts";
import { services } from "./services.ts";
import { speed, speedRows } from "./speed/speed.ts";
import { aimsCommit } from "./speed/speed-table.ts";
import { storeMemory } from "./store-memory.ts";
import { working } from "./working.ts";

const benches: Readonly<Record<string, (run: BenchRun) => Promise<void>>> = {
  record: (run) => record("main", run),
  "record-working": (run) => record("working", run),
  "record-fleet": (run) => record("fleet", run),
  "record-images": (run) => record("images", run),
  "record-demo": (run) => record("demo", run),
  speed,
  network,
  memory,
  idle,
  working,
  boards,
  "board-loss": boardLoss,
  pods,
  "pod-churn": podChurn,
  "api-server": apiServer,
  churn,
  commit,
  "compose-source": composeSource,
  copies,
  dashboard,
  failover,
  "first-demo": firstDemo,
  fleet,
  gradual,
  history,
  hostile,
  images,
  readings,
  rollout,
  scheduler,
  services,
  "store-memory": storeMemory,
};

const defaultSeconds: Readonly<Record<string, number>> = { churn: 7_200, hostile: 60, idle: 600, images: 1_100 };

/** These measure their own process; all others, voters and boards. */
const inOwnProcess = new Set(["scheduler", "pod-churn"]);

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string" },
    quick: { type: "boolean", default: false },
    only: { type: "string" },
    boards: { type: "string" },
    sizes: { type: "string" },
    builds: { type: "string" },
    silence: { type: "string" },
    out: { type: "string" },
    dir: { type: "string", default: tmpdir() },
    profile: { type: "string" },
    kubernetes: { type: "string" },
    beside: { type: "string", default: aimsCommit },
    help: { type: "boolean", short: "h", default: false },
  },
});
const [name = ""] = positionals;
const bench = Object.hasOwn(benches, name) ? benches[name] : undefined;
const boardCount = values.boards === undefined ? undefined : Number(values.boards);
const seconds = Number(values.seconds ?? defaultSeconds[name] ?? 300);
const isCount = boardCount === undefined || (Number.isSafeInteger(boardCount) && boardCount > 0);
const sizes = values.sizes?.split(",").map(Number);
const silenceSeconds = Number(values.silence ?? 0);
const areNumbers = seconds > 0 && silenceSeconds >= 0 && (sizes ?? []).every(Number.isSafeInteger);
if (values.help || bench === undefined || positionals.length !== 1 || !areNumbers || !isCount) {
  console[
    values.help ? "log" : "error"
  ](`usage: npm run bench -- ${Object.keys(benches).join("|")} [--quick] [--out FILE] [--dir DIRECTORY]
  --seconds N   how long memory, idle, working and churn last, each input of hostile lasts, engines may pull in images, and
                fleet idles
  --only NAME   only this one of hostile's inputs, of api-server's rows, of failover's losses, or of network's parts:
                boards, ingress, policies; or of images': site, fast, memory, differences, upgrade, small-board;
                of rollout's: bramble, swarm;
                of copies: database, memory, million; of readings: rates, memory, client; of memory, the engines with this in
                their name: Podman; of working, those that begin so; of speed, some of ${speedRows.join(",")};
                of fleet, some of lan,sites,simulated; of record, the measurements to repeat
  --boards N    how many boards join in boards, speed (200) and fleet (300), or are there in scheduler (100), gradual (48) and images (10)
  --sizes N,N   how many complete boards the labs of fleet have (8,48)
  --builds A,B  what they run: commits, or checkout (checkout,${earlierRelease})
  --silence N   seconds without traffic before fleet's first connection between two sites, if more than its rest and idling
  --beside COMMIT  the earlier commit that speed compares with (${aimsCommit})
  --kubernetes D  folder or kubeconfig of a Kubernetes API server, for api-server and speed to measure beside; if there is a
                program kube-scheduler in the folder, api-server compares schedulers, too
  --quick       a short run, in about a minute: less exact
  --out FILE    the figures and the raw data as JSON
  --dir D       on whose disk the others write
  --profile D   leaves profiles of time and memory there, with flame graphs; the figures are slower then`);
  process.exit(values.help ? 0 : 1);
}

const directory = mkdtempSync(join(values.dir, "bramble-bench-"));
const removeDirectory = () => rmSync(directory, { recursive: true, force: true });
takeDownOnSignals();
leaves(removeDirectory);
const results: { bench: string; figures: Figures; data?: unknown; failure?: string } = { bench: name, figures: {} };
/** At once, so that a later failure loses nothing. */
const save = (change: Partial<typeof results>) => {
  Object.assign(results, change);
  if (values.out !== undefined) writeFileSync(values.out, `${JSON.stringify(results, undefined, 1)}\n`);
};
const keep: BenchRun["keep"] = (data) => save({ data });
const report: BenchRun["report"] = (key, figure) => save({ figures: { ...results.figures, [key]: figure } });
const settleLogs = holdLogs(directory);
try {
  if (values.profile !== undefined) await profileInto(values.profile, inOwnProcess.has(name));
  const { quick, only, kubernetes, beside } = values;
  const builds = values.builds?.split(",");
  await bench({
    quick,
    seconds,
    only,
    kubernetes,
    beside,
    boards: boardCount,
    sizes,
    builds,
    silenceSeconds,
    directory,
    keep,
    report,
  });
  if (inOwnProcess.has(name)) await keepProfile(process.pid, name);
} catch (error) {
  console.error(`bench: ${messageOf(error)}`);
  save({ failure: messageOf(error) });
  process.exitCode = 1;
} finally {
  settleLogs(results.failure === undefined ? "passed" : "failed");
  removeDirectory();
}
drawProfiles();
