/** Renews one keeper's copy of one volume at its interval. It needs no voter. */
import type { SendFailure } from "../../api/rules/volumes/copy-report.ts";
import { copyEmptyAnnotation } from "../../api/rules/volumes/copy-settings.ts";
import { verificationRequests } from "../../api/rules/volumes/copy-verification.ts";
import { doublingMs } from "../../lib/backoff.ts";
import { delay } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import { oneLine } from "../../lib/one-line.ts";
import type { Semaphore } from "../../lib/semaphore.ts";
import { untilAborted } from "../../lib/until-aborted.ts";
import { CopyError, type CopyFailure } from "../copy-error.ts";
import { answerSchema, readLine, writeLine } from "./greeting.ts";
import type { CopyContext, PlannedVolume } from "./ports.ts";

/** The keeper may first have to finish the journal of an earlier pass. */
const answerMsMax = 120_000;
/** A failure is reported once it has lasted: a keeper may only be restarting. Somebody waits for a move. */
const quietMs = { copy: 30_000, move: 6_000 };
/** A keeper that restarts forgets that it has got the last pass. */
const lastPassEveryMs = 5_000;
const keepersFaults: readonly CopyFailure[] = ["TargetFull", "TargetFailed", "LinkLost", "BadPeer"];

export interface SenderOptions {
  readonly volume: PlannedVolume;
  readonly keeper: string;
  /** Limits the passes that read the board's disks at the same time. */
  readonly passes: Semaphore;
  readonly onChange: () => void;
}

export class CopySender {
  /** The first cause of a failure that lasts. Later texts may differ in figures, and each would be a write. */
  failure: SendFailure | undefined;
  readonly #context: CopyContext;
  readonly #options: SenderOptions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(context: CopyContext, options: SenderOptions) {
    this.#context = context;
    this.#options = options;
    this.#running = this.#run().catch((err: unknown) => {
      if (!this.#stopping.signal.aborted) context.log.error("copies of a volume have stopped", { err });
    });
  }

  /** Resolves when the pods run on, and the link is closed. */
  stop(): Promise<void> {
    this.#stopping.abort(new Error("the volume's plan has changed, or the board is stopping"));
    return this.#running;
  }

  async #run(): Promise<void> {
    const { clock } = this.#context;
    const { volume, keeper, passes } = this.#options;
    const { signal } = this.#stopping;
    const isMove = volume.plan.moveTo === keeper;
    const everyMs = volume.plan.stage === "lastPass" ? lastPassEveryMs : volume.plan.intervalMs;
    let failing: { readonly sinceMs: number; readonly count: number } | undefined;
    let reason: string | undefined;
    for (;;) {
      const startMs = clock.monotonicMs();
      try {
        await (isMove ? this.#pass() : this.#passInTurn(passes));
        [failing, reason] = [undefined, undefined];
        this.#note(undefined);
      } catch (thrown) {
        signal.throwIfAborted();
        failing = { sinceMs: failing?.sinceMs ?? startMs, count: (failing?.count ?? 0) + 1 };
        const next = thrown instanceof CopyError ? thrown.reason : "";
        if (clock.monotonicMs() - failing.sinceMs >= (isMove ? quietMs.move : quietMs.copy) && next !== reason) {
          reason = next;
          this.#note(failureOf(keeper, thrown));
        }
      }
      // A pass that takes longer than the interval must not keep the disk busy all the time.
      const restMs = Math.max(everyMs - (clock.monotonicMs() - startMs), everyMs / 4);
      const retryMs = failing && doublingMs({ delayMsMin: 1_000, delayMsMax: everyMs }, failing.count - 1);
      await delay(clock, retryMs ?? restMs, signal);
    }
  }

  /** A sender that is stopped does not wait for its turn, but for a pass that has begun. */
  async #passInTurn(passes: Semaphore): Promise<void> {
    let pass: Promise<void> | undefined;
    const turn = passes.run(() => {
      pass = this.#pass();
      return pass;
    });
    try {
      await untilAborted(turn, this.#stopping.signal);
    } finally {
      await pass;
    }
  }

  async #pass(): Promise<void> {
    const { clock, copier, dial, holdStill, isUsed } = this.#context;
    const { name, directory, claim, plan } = this.#options.volume;
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    const lastPass = plan.stage === "lastPass" ? plan.round : undefined;
    if (lastPass !== undefined && isUsed(name)) throw new Error("a pod still uses the volume");
    const verify = verificationRequests(plan, this.#options.volume.verify, this.#options.keeper);
    const link = await dial(this.#options.keeper, signal).catch(unreachable);
    try {
      const greet = async () => {
        await writeLine(link, { volume: name, epoch: plan.epoch, lastPass, verify, nowMs: clock.nowMs() });
        return readLine(link, answerSchema, { clock, timeoutMs: answerMsMax });
      };
      const { message, rest } = await untilAborted(greet(), signal).catch(unreachable);
      if (message.refusal !== undefined) throw new CopyError("TargetFailed", message.refusal);
      const { mayBeEmpty } = plan;
      await copier.send(directory, rest, { mayBeEmpty, signal, holdStill: (pass) => holdStill([claim], pass) });
    } finally {
      link.close();
    }
  }

  #note(failure: SendFailure | undefined): void {
    if (failure === this.failure) return;
    this.failure = failure;
    const { volume, onChange } = this.#options;
    if (failure !== undefined) this.#context.log.warn("cannot copy a volume", { volume: volume.name, ...failure });
    onChange();
  }
}

function unreachable(cause: unknown): never {
  const message = `the board does not answer through the tunnel (${messageOf(cause)}): see bramble doctor, and check that it runs the same release`;
  throw new CopyError("LinkLost", message, { cause });
}

function failureOf(keeper: string, thrown: unknown): SendFailure {
  const reason = thrown instanceof CopyError ? thrown.reason : undefined;
  const message =
    reason === "SourceEmpty"
      ? `the volume is empty, and does not replace a copy that has files. If it may, annotate the claim with ${copyEmptyAnnotation}=true`
      : oneLine(messageOf(thrown), 400);
  return { keeper, message, isKeepersFault: reason !== undefined && keepersFaults.includes(reason) };
}
