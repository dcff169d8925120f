/** Takes projects through all stages on one board, with Docker Compose or with Bramble. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { CommandError, runLongCommand } from "#platform/host/run-command.ts";
import type { Lab } from "../lab.ts";
import { enterBoard } from "../lab-board.ts";
import { cgroupOf, labDirectory } from "../lab-names.ts";
import { boardNamed } from "../lab-record.ts";
import { startLanServers } from "./lan-servers.ts";
import { lanPrefix, type Moment, observeProject, observeStates, type ProjectFacts } from "./observe.ts";
import { loadProbeImages } from "./probe-images.ts";
import { askProbe, findProbeFolders, findProbes, type Probe, tellProbe } from "./probes.ts";
import { copyProject, type Project, type Stage, stages } from "./projects.ts";

export interface Outcome {
  /** All that the applies have printed. */
  output: string;
  readonly stages: Partial<Record<Stage, ProjectFacts>>;
}

export interface Runner {
  /** The command that applies the project in the current folder. */
  command(project: Project, lab: Lab): { readonly words: readonly string[]; readonly isOnBoard: boolean };
  /** Whether these facts need no further waiting. Without this, a stage ends when two observations are equal. */
  accepts?(project: Project, stage: Stage, facts: ProjectFacts, output: string): boolean;
  /** Called after each observation, so that an interrupted run leaves its results. */
  save(project: Project, outcome: Outcome): void;
}

/** A stage ends with other facts than expected when no container has started or ended for this long. */
const quietMs = 120_000;
/** Without expected facts, the first observation waits until no container has started or ended for this long. */
const shortQuietMs = 6_000;
const stageMsMax = 600_000;
/** Names and firewall rules follow a container's start, so unexpected facts are observed again. */
const observationsMax = 3;
/** While many containers start on a small machine, the voter may not answer in time. The apply is then repeated. */
const busyVoter = /does not answer|socket hang up|ECONNRESET/;
const applyAttemptsMax = 6;

export class ProjectRun {
  readonly outcomes = new Map<Project, Outcome>();
  /** The last output of each apply that has failed. The other projects go on. */
  readonly failures: string[] = [];
  readonly #lab: Lab;
  readonly #runner: Runner;
  #earlier: readonly Probe[] = [];

  constructor(lab: Lab, runner: Runner) {
    this.#lab = lab;
    this.#runner = runner;
  }

  async run(projects: readonly Project[]): Promise<void> {
    await loadProbeImages(this.#lab);
    const stopServers = await startLanServers(`${lanPrefix(this.#lab)}.254`);
    try {
      const lasting = projects.filter((project) => project.stages.length > 0);
      const others = projects.filter((project) => !lasting.includes(project));
      await this.#runStage("start", lasting);
      await Promise.all(this.#earlier.map((probe) => askProbe(probe, "leave_files")));
      for (const stage of stages.slice(1))
        await this.#runStage(
          stage,
          lasting.filter((project) => project.stages.includes(stage)),
        );
      // These come last, so that the reboot need not start their containers again. They start one after another,
      // because the starts of a large project leave a small machine no time for another apply.
      for (const project of others) await this.#runStage("start", [project]);
    } finally {
      stopServers();
    }
  }

  async #runStage(stage: Stage, projects: readonly Project[]): Promise<void> {
    if (projects.length === 0) return;
    if (stage === "reboot") {
      await this.#lab.kill("b1");
      await this.#lab.start("b1");
    } else if (stage === "crash") {
      for (const probe of this.#earlier)
        if (projects.some(({ name, crash }) => name === probe.project && crash.includes(probe.service)))
          tellProbe(probe, "exit 1");
    } else {
      for (const project of projects) await this.#apply(project, stage === "start" ? 1 : 2);
    }
    await this.#observeUntilSettled(stage, projects);
  }

  async #apply(project: Project, edition: number, attempt = 1): Promise<void> {
    const { record } = this.#lab;
    const folder = join(labDirectory(record.name), "projects", project.name);
    if (edition === 1 && attempt === 1) copyProject(project, folder);
    const { words, isOnBoard } = this.#runner.command(project, this.#lab);
    const variables = [
      `EDITION=${edition}`,
      `LAN=${lanPrefix(this.#lab)}`,
      `CGROUP=${cgroupOf(record.name)}/b1`,
      // An empty folder, so that the machine's own settings of Docker do not count.
      `DOCKER_CONFIG=${folder}.docker`,
      "DOCKER_BUILDKIT=0",
    ];
    const board = isOnBoard ? enterBoard(record, boardNamed(record, "b1")) : [];
    const command = ["env", "-C", folder, ...variables, "sh", "-c", '"$@" 2>&1', "sh", ...words];
    const outcome = this.#outcome(project);
    try {
      outcome.output += await runLongCommand(["env", ...board, ...command]);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      outcome.output += error.stdout;
      if (busyVoter.test(error.stdout) && attempt < applyAttemptsMax) return this.#apply(project, edition, attempt + 1);
      if (!project.failsAtFirst || edition > 1) this.failures.push(`${project.name}: ${error.stdout.slice(-600)}`);
    }
  }

  async #observeUntilSettled(stage: Stage, projects: readonly Project[]): Promise<void> {
    const { name } = this.#lab.record;
    const startMs = performance.now();
    const open = new Map(projects.map((project) => [project, 0]));
    let changedMs = startMs;
    let moment: Moment = { lab: this.#lab, probes: [], earlier: this.#earlier };
    while (open.size > 0) {
      await pause(3_000);
      if (
        !isDeepStrictEqual(
          findProbeFolders(name),
          moment.probes.map(({ folder }) => folder),
        )
      ) {
        const probes = await findProbes(name);
        if (!isDeepStrictEqual(probes, moment.probes)) changedMs = performance.now();
        moment = { ...moment, probes };
      }
      const calmMs = performance.now() - startMs > stageMsMax ? quietMs : performance.now() - changedMs;
      const due = [...open].filter(
        ([project]) => calmMs >= quietMs || this.#isComplete(project, stage, moment, calmMs),
      );
      const checks = due.map(async ([project, count]) => {
        if ((await this.#observe(project, stage, moment)) || count + 1 === observationsMax) open.delete(project);
        else open.set(project, count + 1);
      });
      await Promise.all(checks);
    }
    this.#earlier = await findProbes(name);
  }

  /** Whether the expected containers run. */
  #isComplete(project: Project, stage: Stage, moment: Moment, calmMs: number): boolean {
    const { output } = this.#outcome(project);
    return this.#runner.accepts?.(project, stage, observeStates(project, moment), output) ?? calmMs >= shortQuietMs;
  }

  /** Returns whether the facts are final. */
  async #observe(project: Project, stage: Stage, moment: Moment): Promise<boolean> {
    const { stages, output } = this.#outcome(project);
    const previous = stages[stage];
    const facts = await observeProject(project, moment);
    stages[stage] = facts;
    this.#runner.save(project, this.#outcome(project));
    return this.#runner.accepts?.(project, stage, facts, output) ?? isDeepStrictEqual(facts, previous);
  }

  #outcome(project: Project): Outcome {
    const outcome = this.outcomes.get(project) ?? { output: "", stages: {} };
    this.outcomes.set(project, outcome);
    return outcome;
  }
}
