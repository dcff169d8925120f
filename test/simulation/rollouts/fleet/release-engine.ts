/** A board's container engine, whose containers behave as their release does on that board. */
import { label } from "#agent/pod/observed-pod.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { Boot } from "../../rehearsal/fleet/boot.ts";
import { imageOf, mayStopCommand } from "../manifests.ts";
import {
  type BoardPlan,
  defectOf,
  type Flaw,
  flawOn,
  lateMs,
  type Release,
  type Service,
  type Story,
  type TurnEvent,
  type Values,
} from "../story.ts";

const pullMs = 2_000;
const stopMs = 1_000;

/** One run of a service's container. */
export interface Run {
  readonly podUid: string;
  readonly service: Service;
  readonly values: Values;
  /** The one that has brought its template, or its `mode` since. */
  readonly release: Release;
  readonly flaw: Flaw | undefined;
  readonly startedMs: number;
}

export interface EngineEvents {
  /** `others` are the runs that have not ended. */
  started(run: Run, others: readonly Run[]): void;
  /** The run has no flaw, and has had the time to start. */
  serves(run: Run): void;
  /** The agent has stopped the run, or has removed the last container of its pod. `wasBusy` is about the till. */
  givenUp(run: Run, wasBusy: boolean): void;
}

export interface EngineOptions {
  readonly story: Story;
  readonly board: BoardPlan;
  /** The true time. */
  readonly clock: Clock;
  readonly events: EngineEvents;
  readonly hasLink: () => boolean;
  readonly hasCustomer: () => boolean;
  /** Called when `cutsLink` may have changed. */
  readonly onLinkChange: () => void;
  readonly resetBoard: () => void;
  readonly onTurnEvent: (event: TurnEvent) => void;
}

export class ReleaseEngine extends SimulatedRuntime {
  readonly #options: EngineOptions;
  /** By container, until that is removed. */
  readonly #runs = new Map<string, Run>();
  /** Those that have not been told to stop. */
  readonly #running = new Set<Run>();
  /** Those that have not ended, each with the function that crashes it. */
  readonly #alive = new Map<Run, () => void>();
  readonly #cutting = new Set<Run>();

  constructor(options: EngineOptions) {
    const { clock, story, hasLink } = options;
    const missing = story.releases
      .filter(({ flaw }) => flaw === "unfetchable")
      .flatMap(({ services, culprit }) => services.filter(({ role }) => role === culprit).map(imageOf));
    super({
      clock,
      registry: (image) => hasLink() && !missing.includes(image),
      disk: { sizeBytes: 2 ** 34, otherBytes: () => 0, imageBytes: () => 0 },
    });
    this.#options = options;
  }

  get cutsLink(): boolean {
    return this.#cutting.size > 0;
  }

  /** The runs that do their work now. */
  listServing(): readonly Run[] {
    return [...this.#running].filter((run) => run.flaw === undefined && this.#answers(run));
  }

  override async pull(reference: string): Promise<void> {
    await pause(pullMs);
    return super.pull(reference);
  }

  override async start(id: string): Promise<void> {
    const starting = super.start(id);
    // A Compose service starts the same container again.
    const last = this.#runs.get(id);
    const run = last !== undefined && this.#alive.has(last) ? undefined : this.#openRun(id);
    if (run === undefined) return starting;
    await starting;
    this.#runs.set(id, run);
    this.#running.add(run);
    this.#options.events.started(run, [...this.#alive.keys()]);
    const boot = Boot.current;
    this.#alive.set(run, () => boot?.run(() => this.exit(id, 1)));
    this.#behave(run);
    this.#options.onTurnEvent("start");
  }

  override async stop(id: string, graceSeconds: number): Promise<void> {
    const run = this.#runs.get(id);
    if (run !== undefined && this.#running.has(run)) {
      const wasBusy = this.#running.values().some((each) => this.#isBusy(each));
      this.#running.delete(run);
      this.#options.events.givenUp(run, wasBusy);
      this.#options.onTurnEvent("stop");
      await pause(stopMs);
    }
    return super.stop(id, graceSeconds);
  }

  override exit(id: string, exitCode: number): void {
    this.#end(id);
    super.exit(id, exitCode);
  }

  override async remove(id: string): Promise<void> {
    await super.remove(id);
    const run = this.#runs.get(id);
    this.#end(id);
    this.#runs.delete(id);
    if (run === undefined || this.#runs.values().some(({ podUid }) => podUid === run.podUid)) return;
    this.#options.events.givenUp(run, false);
    this.#options.onTurnEvent("removal");
  }

  override async exec(id: string, command: readonly string[]): Promise<{ exitCode: number; output: string }> {
    const run = this.#runs.get(id);
    if (run === undefined || !this.#running.has(run)) throw new Error(`Container ${id} is not running`);
    const isYes = command.join(" ").includes(mayStopCommand) ? !this.#isBusy(run) : this.#answers(run);
    return { exitCode: isYes ? 0 : 1, output: "" };
  }

  #isBusy(run: Run): boolean {
    return run.service.role === "till" && run.flaw === undefined && this.#answers(run) && this.#options.hasCustomer();
  }

  #answers({ flaw, startedMs }: Run): boolean {
    const { clock, story } = this.#options;
    return flaw !== "unready" && clock.monotonicMs() - startedMs >= story.settings.startMs;
  }

  /** Undefined for a sandbox. */
  #openRun(id: string): Run | undefined {
    const { story, board, clock } = this.#options;
    const { env, labels } = this.specOf(id);
    const read = (name: string) => env.find((line) => line.startsWith(`${name}=`))?.slice(name.length + 1);
    const values = {
      mode: Number(read("MODE") ?? 0),
      group: Number(read("GROUP") ?? 0),
      own: Number(read("OWN") ?? 0),
    };
    const template = story.releases[Number(read("RELEASE"))];
    const value = story.releases[values.mode];
    const service = template?.services.find(({ role }) => role === read("ROLE"));
    if (template === undefined || value === undefined || service === undefined) return undefined;
    const isValue = value.changes === "value" && (value.flaw !== undefined || value.number > template.number);
    const release = isValue ? value : template;
    const flaw = defectOf(service, board) ?? (release.culprit === service.role ? flawOn(release, board) : undefined);
    const isNoticed = flaw !== "unready" || story.settings.probe !== undefined;
    const podUid = labels[label.uid] ?? "";
    return { podUid, service, values, release, flaw: isNoticed ? flaw : "crashes", startedMs: clock.monotonicMs() };
  }

  #behave(run: Run): void {
    const { clock, story, events, onLinkChange, resetBoard } = this.#options;
    const { startMs } = story.settings;
    const after = (delayMs: number, action: () => void) =>
      clock.after(delayMs, () => this.#running.has(run) && action());
    const crash = () => this.#alive.get(run)?.();
    const isTill = ({ service }: Run) => service.role === "till";
    const isBroken = isTill(run) && this.#running.values().some(({ flaw }) => flaw === "breaks-till");
    // Without a probe, a container that runs for a moment would be Ready, and nothing could tell it from a good one.
    if ((run.flaw === "crashes" || isBroken) && startMs === 0) crash();
    else if (run.flaw === "crashes" || isBroken) after(1_000, crash);
    else if (run.flaw === undefined) after(startMs, () => events.serves(run));
    else if (run.flaw === "breaks-till") for (const [other, end] of this.#alive) isTill(other) && end();
    else if (run.flaw === "fails-late") after(startMs + lateMs, crash);
    else if (run.flaw === "kills-board") after(startMs + lateMs, resetBoard);
    else if (run.flaw === "cuts-link")
      after(startMs + lateMs, () => {
        this.#cutting.add(run);
        onLinkChange();
      });
  }

  #end(id: string): void {
    const run = this.#runs.get(id);
    if (run === undefined) return;
    this.#running.delete(run);
    this.#alive.delete(run);
    if (this.#cutting.delete(run)) this.#options.onLinkChange();
  }
}

/** Never ends if the board loses its power meanwhile. */
function pause(delayMs: number): Promise<void> {
  const boot = Boot.current;
  assert(boot !== undefined, "only a board calls its engine");
  return new Promise((resolve) => boot.clock.after(delayMs, resolve));
}
