/** Runs a voter and some commands, and notes the functions that they call. The voter has no pods, so it needs no root. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Part } from "#daemon/parts-format.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { bundleEntry } from "../bundle.ts";
import { writeParts } from "../releasing/parts-file.ts";
import { runTool } from "../releasing/run-tool.ts";
import { type CalledFunctions, listedName } from "./called-functions.ts";
import { findFunctions } from "./find-functions.ts";

const root = join(import.meta.dirname, "../..");
const voterMsMax = 180_000;

const commands: readonly (readonly string[])[] = [
  ["get", "nodes"],
  ["apply", "--filename", join(root, "config/samples/web.yaml")],
  ["wait", "deployment/web", "--for=condition=Progressing", "--timeout=2m"],
  ["get", "pods"],
];

/** Throws with the program's output if the voter or a command fails. */
export async function runTraining(parts: readonly Part[]): Promise<CalledFunctions> {
  const directory = mkdtempSync(join(tmpdir(), "bramble-training-"));
  try {
    const entry = join(directory, "bramble.cjs");
    writeFileSync(entry, await bundleEntry(join(root, "src/daemon/program-beside.ts")));
    writeParts(join(directory, "bramble.parts"), parts);
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    writeFileSync(join(directory, "config.yaml"), "");
    const coverage = join(directory, "coverage");
    mkdirSync(coverage);
    // Nothing of this machine's own settings.
    const env = { BRAMBLE_CONFIG: join(directory, "config.yaml"), BRAMBLE_DATA_DIR: join(directory, "data") };
    await foundFleet(entry, env);
    await useFleet(entry, { ...env, NODE_V8_COVERAGE: coverage });
    return readCoverage(coverage, parts);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function foundFleet(entry: string, env: { readonly BRAMBLE_DATA_DIR: string }): Promise<void> {
  const [api, mqtt, telemetry] = await freePorts(3);
  const ports = [`--api-port=${api}`, `--mqtt-port=${mqtt}`, `--telemetry-port=${telemetry}`];
  await runTool([process.execPath, entry, "init", "--name=training", "--address=127.0.0.1", ...ports], { env });
  // Only `join` has a flag for this.
  const identity = join(env.BRAMBLE_DATA_DIR, "identity.json");
  writeFileSync(identity, JSON.stringify({ ...JSON.parse(readFileSync(identity, "utf8")), voterOnly: true }));
}

/** Starts the voter twice: with no state, and with that of the commands. */
async function useFleet(entry: string, env: NodeJS.ProcessEnv): Promise<void> {
  const run = (words: readonly string[]) => runTool([process.execPath, entry, ...words], { env });
  await whileVoterLeads(entry, env, async () => {
    const isSetUp = () => run(["get", "serviceaccount", "default"]).then(Boolean, () => false);
    await waitUntil("the new fleet has its default namespace", voterMsMax, isSetUp);
    for (const words of commands) await run(words);
  });
  await whileVoterLeads(entry, env, () => run(["get", "pods"]));
}

async function whileVoterLeads(entry: string, env: NodeJS.ProcessEnv, work: () => Promise<unknown>): Promise<void> {
  const voter = spawn(process.execPath, [entry, "run"], { env, timeout: voterMsMax, killSignal: "SIGKILL" });
  const closed = once(voter, "close");
  const leads = Promise.withResolvers<boolean>();
  let log = "";
  for (const output of [voter.stdout, voter.stderr]) {
    output.setEncoding("utf8").on("data", (text: string) => {
      log += text;
      if (log.includes('"msg":"leading"')) leads.resolve(true);
    });
  }
  const hasLed = await Promise.race([leads.promise, closed.then(() => false)]);
  try {
    if (hasLed) await work();
  } finally {
    voter.kill();
    await closed;
  }
  if (!hasLed || voter.exitCode !== 0) throw new Error(`the training's voter has failed:\n${log}`);
}

function readCoverage(directory: string, parts: readonly Part[]): CalledFunctions {
  const scripts = readdirSync(directory).flatMap(
    (file) => (JSON.parse(readFileSync(join(directory, file), "utf8")) as { result: Profiler.ScriptCoverage[] }).result,
  );
  const byUrl = Map.groupBy(scripts, ({ url }) => url);
  const called = new Map<string, Set<string>>();
  for (const { name, text } of parts) {
    const covered = byUrl.get(`bramble/${name}`)?.flatMap(({ functions }) => functions);
    if (covered === undefined) continue;
    // The first function is the part itself, which is compiled in any case.
    const functions = findFunctions(text).slice(1);
    const names = called.get(listedName(name)) ?? new Set();
    for (const at of new Set(covered.flatMap(offsetIfCalled))) {
      const innermost = functions.findLast(({ start, end }) => start <= at && at < end);
      if (innermost !== undefined) names.add(innermost.name);
    }
    if (names.size > 0) called.set(listedName(name), names);
  }
  return called;
}

function offsetIfCalled({ functionName, ranges: [whole] }: Profiler.FunctionCoverage): readonly number[] {
  if (whole === undefined || whole.count === 0) return [];
  // The function that sets the fields of a class may end with another one.
  return [functionName.startsWith("<") ? whole.startOffset : whole.endOffset - 1];
}
