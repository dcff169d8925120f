/** The processor time from a fresh clone to the running demo, beside `npm pack` of the release that needed it for the demo. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { runTool } from "../releasing/run-tool.ts";
import type { BenchRun } from "./bench-run.ts";
import { medianText, ratioText, table } from "./figures.ts";
import { earlierRelease } from "./fleet/fleet.ts";

const repository = join(import.meta.dirname, "../..");

/** Starts the demo in a process group of its own, fetches its dashboard, and ends it. */
const visitDemo = `setsid npm run demo -- --no-open >../log 2>&1 & demo=$!
  until grep -qs Ctrl-C ../log; do kill -0 $demo || { cat ../log >&2; exit 1; }; sleep 0.5; done
  curl --silent --show-error --fail --output /dev/null "$(grep ^http ../log)" || exit
  kill -TERM -$demo
  while kill -0 -$demo 2>/dev/null; do sleep 0.5; done`;
const pack = "npm pack --loglevel=error >&2 || exit; sleep 1";

export async function firstDemo({ quick, directory, report }: BenchRun): Promise<void> {
  const first = { ours: [] as number[], theirs: [] as number[] };
  const again = { ours: [] as number[] };
  for (let round = 0; round < (quick ? 1 : 3); round += 1) {
    const ours = await clone("HEAD", join(directory, `ours-${round}`));
    first.ours.push(await measureSeconds(visitDemo, ours));
    again.ours.push(await measureSeconds(visitDemo, ours));
    first.theirs.push(await measureSeconds(pack, await clone(earlierRelease, join(directory, `theirs-${round}`))));
  }
  report("first demo", first);
  report("second demo", again);
  const rows = [
    ["in a fresh clone", medianText(first.ours, "s"), medianText(first.theirs, "s"), ratioText(first)],
    ["the second time", medianText(again.ours, "s"), "", ""],
  ];
  console.log(table(["processor time", "npm run demo", `npm pack of ${earlierRelease}`, "ratio (goal ≤ 0.33)"], rows));
}

/** Returns the clone's path. `home` also gets the log, and npm's cache, which is empty at first. */
async function clone(commit: string, home: string): Promise<string> {
  const checkout = join(home, "bramble");
  mkdirSync(home);
  await runTool(["git", "clone", "--quiet", "--shared", repository, checkout]);
  await runTool(["git", "-C", checkout, "checkout", "--quiet", "--detach", commit]);
  return checkout;
}

/** The shell is the first process of a namespace, so it also counts processes that outlive their parent, as esbuild does. */
async function measureSeconds(line: string, cwd: string): Promise<number> {
  const env = { ...process.env, npm_config_cache: join(cwd, "../cache"), LC_ALL: "C" };
  const shell = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-c"];
  const printed = await runTool([...shell, `rm -f ../log; ${line}; times`], { cwd, env });
  const times = Array.from(printed.matchAll(/(\d+)m([\d.]+)s/g));
  return times.reduce((sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds), 0);
}
