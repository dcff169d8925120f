/** A board's container engine, whose containers behave as their release does on that board. */
import { label } from "#agent/pod/observed-pod.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { Boot } from "../../rehearsal/fleet/boot.ts";
import { imageOf, mayStopCommand } from "../manifests.ts";
import { type BoardPlan, type Flaw, flawOn, lateMs, type Release, type Story } from "../story.ts";

const pullMs = 2_000;
const stopMs = 1_000;

/** One run of the application's container. */
export interface Run {
  readonly podUid: string;
  readonly release: Release;
  readonly flaw: Flaw | undefined;
  readonly startedMs: number;
}

export interface EngineEvents {
  started(run: Run): void;
  /** The run has no flaw, and has had the time to start. */
  serves(run: Run): void;
  /** The agent has stopped the run, or has removed the last container of its pod. */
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
}

export class ReleaseEngine extends SimulatedRuntime {
  readonly #options: EngineOptions;
  /** By container, until that is removed. */
  readonly #runs = new Map<string, Run>();
  readonly #running = new Set<Run>();
  readonly #cutting = new Set<Run>();

  constructor(options: EngineOptions) {
    const { clock, story, hasLink } = options;
    const missing = story.releases.filter(({ flaw }) => flaw === "unfetchable").map(({ number }) => imageOf(number));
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

  /** The releases that do their work now. */
  listServing(): readonly Release[] {
    return [...this.#running]
      .filter((run) => run.flaw === undefined && this.#answers(run))
      .map(({ release }) => release);
  }

  override async pull(reference: string): Promise<void> {
    await pause(pullMs);
    return super.pull(reference);
  }

  override async start(id: string): Promise<void> {
    const starting = super.start(id);
    const run = this.#runs.has(id) ? undefined : this.#openRun(id);
    if (run === undefined) return starting;
    await starting;
    this.#runs.set(id, run);
    this.#running.add(run);
    this.#options.events.started(run);
    this.#behave(id, run);
  }

  override async stop(id: string, graceSeconds: number): Promise<void> {
    const run = this.#runs.get(id);
    if (run !== undefined && this.#running.delete(run)) {
      this.#options.events.givenUp(run, this.#isBusy(run));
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
    if (run !== undefined && !this.#runs.values().some(({ podUid }) => podUid === run.podUid))
      this.#options.events.givenUp(run, false);
  }

  override async exec(id: string, command: readonly string[]): Promise<{ exitCode: number; output: string }> {
    const run = this.#runs.get(id);
    if (run === undefined || !this.#running.has(run)) throw new Error(`Container ${id} is not running`);
    const isYes = command.join(" ").includes(mayStopCommand) ? !this.#isBusy(run) : this.#answers(run);
    return { exitCode: isYes ? 0 : 1, output: "" };
  }

  #isBusy(run: Run): boolean {
    return run.flaw === undefined && this.#answers(run) && this.#options.hasCustomer();
  }

  #answers({ flaw, startedMs }: Run): boolean {
    const { clock, story } = this.#options;
    return flaw !== "unready" && clock.monotonicMs() - startedMs >= story.settings.startMs;
  }

  /** Undefined for a sandbox. */
  #openRun(id: string): Run | undefined {
    const { story, board, clock } = this.#options;
    const { env, labels } = this.specOf(id);
    const [template, value] = ["RELEASE=", "MODE="].map(
      (prefix) => story.releases[Number(env.find((line) => line.startsWith(prefix))?.slice(prefix.length))],
    );
    if (template === undefined || value === undefined) return undefined;
    const isValue = value.changes === "value" && (value.flaw !== undefined || value.number > template.number);
    const release = isValue ? value : template;
    const flaw = flawOn(release, board);
    const isNoticed = flaw !== "unready" || story.settings.probe !== undefined;
    const podUid = labels[label.uid] ?? "";
    return { podUid, release, flaw: isNoticed ? flaw : "crashes", startedMs: clock.monotonicMs() };
  }

  #behave(id: string, run: Run): void {
    const { clock, story, events, onLinkChange, resetBoard } = this.#options;
    const { startMs } = story.settings;
    const after = (delayMs: number, action: () => void) =>
      clock.after(delayMs, () => this.#running.has(run) && action());
    const boot = Boot.current;
    const crash = () => boot?.run(() => this.exit(id, 1));
    if (run.flaw === undefined) after(startMs, () => events.serves(run));
    // Without a probe, a container that runs for a moment would be Ready, and nothing could tell it from a good one.
    else if (run.flaw === "crashes" && startMs === 0) crash();
    else if (run.flaw === "crashes") after(1_000, crash);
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
    if (this.#cutting.delete(run)) this.#options.onLinkChange();
  }
}

/** Never ends if the board loses its power meanwhile. */
function pause(delayMs: number): Promise<void> {
  const boot = Boot.current;
  assert(boot !== undefined, "only a board calls its engine");
  return new Promise((resolve) => boot.clock.after(delayMs, resolve));
}
