/** Plays sessions at a shell against a fleet of three, through a voter that does not lead. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, describe, it } from "vitest";
import type { DockerRegistry } from "#test/support/docker-registry.ts";
import { toolsDirectory } from "./kubectl.ts";
import { type LabRequest, openLab, upLab } from "./lab.ts";
import { brambleProgram, dockerOf } from "./lab-board.ts";
import { loadImage } from "./lab-images.ts";
import { kubeconfigOfNobody } from "./lab-kubeconfig.ts";
import { startLabRegistry } from "./lab-registry.ts";
import { mixedSystems } from "./lab-systems.ts";
import { addVisitor } from "./lan.ts";
import { leaderOf } from "./leader.ts";
import { writeRedisImage } from "./redis-image.ts";
import { removeLab } from "./remove-lab.ts";
import { playStep } from "./run-transcript.ts";
import { parseGuide, parseTranscript, type Step } from "./transcript.ts";

const root = join(import.meta.dirname, "../..");

/** The first of its lab's sessions: the registry is gone once its board has lost its power. */
const withRegistry = "tutorial-private-image";

/** Played only with `--long`: a guide or another lab covers each subject, and no other session needs what they leave. */
const longSessions = ["tutorial-ingress", "tutorial-policies", "first-fleet.md"];

const noPodsEnd: Step = {
  line: 0,
  command: "! kubectl get pods --all-namespaces 2>&1 | grep Terminating",
  expected: [],
  exitCode: 0,
  eventually: true,
};

/** After so many failed steps the lab is taken for broken: each further one would only wait out its deadline, for hours in all. */
const failuresMax = 3;

/** A fleet of two releases. */
export type Mix = Pick<LabRequest, "builds" | "systems">;

/**
 * Declares the tests of `transcripts/<session>.txt`, or of `docs/guides/<session>` where it ends in `.md`, in this order: later ones find what
 * earlier ones left. `lab` is the name of a lab of their own. Besides `kubectl` they find `bramble`, and `lab` for power and
 * cables, `visit` for a browser, and `await TEXT FILE`, which waits for a command in the background; its boards b1, b2 and b3
 * stand for 192.168.1.11, .12 and .13, and its name for the fleet `bramble` in topics.
 */
export function playSessions(lab: string, sessions: readonly string[], mix: Mix = {}): void {
  const home = mkdtempSync(join(tmpdir(), "session-"));
  let env: Record<string, string> = {};
  let registry: DockerRegistry | undefined;
  const inLab = (text: string) =>
    text
      .replace(/\b192\.168\.1\.1([1-3])\b/g, (_, number: string) => env[`BOARD_${number}`] ?? "")
      .replaceAll("bramble/bramble/telemetry/", `bramble/${lab}/telemetry/`);
  let failures = 0;
  const play = async (file: string, step: Step) => {
    try {
      await playStep(file, step, env);
    } catch (error) {
      failures += 1;
      throw error;
    }
  };

  beforeAll(async () => {
    await removeLab(lab);
    env = await openShell(lab, home, mix);
    if (sessions.includes(withRegistry)) registry = await startLabRegistry(openLab(lab));
  });
  afterAll(async () => {
    await removeLab(lab);
    await registry?.stop();
    rmSync(home, { recursive: true });
  });

  // A command that is repeated finds what it did the first time.
  describe.each(sessions)("at a shell, %s", (session) => {
    const isGuide = session.endsWith(".md");
    const path = isGuide ? `docs/guides/${session}` : `test/lab/transcripts/${session}.txt`;
    const parse = isGuide ? parseGuide : parseTranscript;
    const written = readFileSync(join(root, path), "utf8");
    const text = mix.builds === undefined ? written : allowPreviousRelease(written);
    // Objects that the session before has deleted go before their pods do.
    beforeAll(async () => {
      if (failures < failuresMax) await play(basename(path), noPodsEnd);
    });
    const tags = longSessions.includes(session) ? ["long"] : [];
    for (const step of parse(text)) {
      it(`${step.line}: ${step.command.split("\n")[0]}`, { tags }, ({ skip }) => {
        skip(failures >= failuresMax, `${failures} steps before it have failed`);
        const here = { ...step, command: inLab(step.command), expected: step.expected.map(inLab) };
        return play(basename(path), here);
      });
    }
  });
}

/** The Nodes of two releases show two versions, and the previous release does not warn this kubectl about Endpoints. */
function allowPreviousRelease(session: string): string {
  return session.replaceAll(/\bv1\.\d+\.…/g, "v1.…").replaceAll(/^Warning: v1 Endpoints .*/gm, "…");
}

/** Starts the lab and returns the variables of a shell that speaks to it. */
async function openShell(name: string, home: string, mix: Mix): Promise<Record<string, string>> {
  // Sessions may write settings, which count when a board starts again.
  const settings = join(home, "board.yaml");
  writeFileSync(settings, "");
  const runOptions = Object.fromEntries(["b1", "b2", "b3"].map((board) => [board, ["--config", settings]]));
  const systems = mixedSystems(3, "b3=debian-testing");
  const lab = await upLab({
    name,
    boards: 3,
    voters: 3,
    bramble: true,
    runOptions,
    systems,
    shared: [home],
    ...mix,
    say: () => {},
  });
  const { record } = lab;
  // Further images to change to.
  for (const image of ["bramble/hello:2", "bramble/hello:3"])
    await Promise.all(record.boards.map((board) => dockerOf(record, board)("tag", "bramble/hello:1", image)));
  const redis = join(home, "redis.tar");
  await writeRedisImage(redis);
  await loadImage(record, redis);
  const leader = await leaderOf(lab);
  const follower = record.boards.find((board) => board.name !== leader);
  if (follower === undefined) throw new Error("there are three");
  const kubeconfig = join(home, "kubeconfig");
  const nobody = join(home, "nobody.kubeconfig");
  const administrator = readFileSync(lab.kubeconfig, "utf8");
  writeFileSync(kubeconfig, administrator.replace(/^current-context: .*$/m, `current-context: ${follower.name}`));
  writeFileSync(nobody, kubeconfigOfNobody(record, follower));
  writeProgram(join(home, "bramble"), `exec ${brambleProgram} "$@"`);
  writeProgram(join(home, "lab"), `command=$1; shift; exec ${root}/scripts/lab "$command" --name ${name} "$@"`);
  const visit = join(root, "test/lab/visit-site.ts");
  writeProgram(join(home, "visit"), `exec ${process.execPath} ${visit} ${await addVisitor(record)} "$@"`);
  writeProgram(join(home, "await"), `exec timeout 60 sh -c 'until grep -qs -- "$0" "$1"; do sleep 0.1; done' "$@"`);
  // Sessions name the project's files, and leave files of their own.
  for (const folder of ["config", "test"]) symlinkSync(join(root, folder), join(home, folder));
  const { PATH: path = "" } = process.env;
  return {
    PATH: `${toolsDirectory}:${home}:${path}`,
    HOME: home,
    TMP: home,
    // For programs in pods, whose image has none.
    NODE: dirname(process.execPath),
    ADAPTER: join(import.meta.dirname, "metrics-adapter.ts"),
    SAMPLES: join(root, "config/samples"),
    KUBECONFIG: kubeconfig,
    BARE: nobody,
    BRAMBLE_KUBECONFIG: lab.kubeconfig,
    ...Object.fromEntries(record.boards.map(({ number, address }) => [`BOARD_${number}`, address])),
  };
}

function writeProgram(path: string, line: string): void {
  writeFileSync(path, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
}
