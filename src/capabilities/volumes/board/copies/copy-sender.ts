/** Renews one keeper's copies of one volume, or of a group's volumes, at their interval. It needs no voter. */

import type { LimitFunction } from "p-limit";
import { doublingMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { SendFailure } from "../../contract/copy-report.ts";
import { copyEmptyAnnotation } from "../../contract/copy-settings.ts";
import { verificationRequests } from "../../contract/copy-verification.ts";
import type { WhilePaused } from "../../contract/volume-access.ts";
import { stateOf } from "../../contract/volume-state.ts";
import type { KnownVolume } from "../positions/data-positions.ts";
import { CopyError, type CopyFailure } from "../transfer/copy-error.ts";
import type { SendOptions } from "../transfer/ports.ts";
import { answerSchema, type Offer, readLine, writeLine } from "./greeting.ts";
import { JointPass } from "./joint-pass.ts";
import type { CopyContext, PlannedVolume } from "./ports.ts";
import type { Shipment } from "./shipments.ts";

/** The timeout for the keeper's answer. It is long, as the keeper may first have to apply an earlier journal. */
const answerMsMax = 120_000;
/** How long a failure must last to be reported, as the keeper may be restarting. Less for a move: a user waits. */
const quietMs = { copy: 30_000, move: 6_000 };
/** A move's target listens only once it has read the plan, which a stalling card delays. The leader gives up after five minutes. */
const listeningMsMax = 240_000;
/** How often a move's last pass is repeated, because a receiving board forgets that pass if it restarts. */
const lastPassEveryMs = 5_000;
const keeperFaults: readonly CopyFailure[] = ["TargetFull", "TargetFailed", "LinkLost", "BadPeer"];

export interface SenderOptions {
  readonly shipment: Shipment;
  /** Resolves when the earlier senders of these volumes have ended. */
  readonly after: Promise<unknown>;
  /** Limits the passes that read the board's disks at the same time. */
  readonly passes: LimitFunction;
  /** Returns the latest facts, because a sender outlasts changes of the remembered position. */
  readonly knownOf: (volume: string) => KnownVolume;
  readonly onChange: (volume: string) => void;
}

export class CopySender {
  /** The persistent failure of each volume. The first message is kept, because each change would cost a write. */
  readonly failures = new Map<string, SendFailure>();
  readonly #context: CopyContext;
  readonly #options: SenderOptions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(context: CopyContext, options: SenderOptions) {
    this.#context = context;
    this.#options = options;
    this.#running = this.#runSendLoop().catch((err: unknown) => {
      if (!this.#stopping.signal.aborted) context.log.error("the copies of a volume are no longer updated", { err });
    });
  }

  sendsVolume(volume: string): boolean {
    return this.#options.shipment.volumes.some(({ name }) => name === volume);
  }

  /** Stops sending. Resolves when the pods are resumed and the link is closed. */
  stop(): Promise<void> {
    this.#stopping.abort(new Error("the volume's plan has changed, or the board is stopping"));
    return this.#running;
  }

  async #runSendLoop(): Promise<void> {
    const { clock } = this.#context;
    const { shipment, passes, after } = this.#options;
    const { signal } = this.#stopping;
    const plans = shipment.volumes.map(({ plan }) => plan);
    const isMove = plans.some(({ moveTo }) => moveTo === shipment.keeper);
    const everyMs = Math.min(
      ...plans.map(({ stage, intervalMs }) => (stage === "lastPass" ? lastPassEveryMs : intervalMs)),
    );
    await after;
    let failing: { readonly sinceMs: number; readonly count: number } | undefined;
    let reason: string | undefined;
    for (;;) {
      const startMs = clock.monotonicMs();
      try {
        await (isMove ? this.#runPass() : this.#runQueuedPass(passes));
        [failing, reason] = [undefined, undefined];
        this.#recordFailure(undefined);
      } catch (thrown) {
        signal.throwIfAborted();
        if (!(thrown instanceof PassError)) throw thrown;
        failing = { sinceMs: failing?.sinceMs ?? startMs, count: (failing?.count ?? 0) + 1 };
        const next = thrown.cause instanceof CopyError ? thrown.cause.reason : "";
        const isStalling = thrown.cause instanceof CopyError && hasErrorCode(thrown.cause.cause, "ECONNREFUSED");
        const waitMs = isMove ? (isStalling ? listeningMsMax : quietMs.move) : quietMs.copy;
        if (clock.monotonicMs() - failing.sinceMs >= waitMs && next !== reason) {
          reason = next;
          this.#recordFailure(thrown);
        }
      }
      // A pass that takes longer than the interval must not keep the disk busy all the time.
      const restMs = Math.max(everyMs - (clock.monotonicMs() - startMs), everyMs / 4);
      const retryMs =
        failing && doublingMs({ delayMsMin: 1_000, delayMsMax: isMove ? lastPassEveryMs : everyMs }, failing.count - 1);
      await delay(clock, retryMs ?? restMs, signal);
    }
  }

  /** Runs a pass when a slot is free. Stopping the sender cancels the wait, but waits for a running pass. */
  async #runQueuedPass(passes: LimitFunction): Promise<void> {
    let pass: Promise<void> | undefined;
    const turn = passes(() => {
      pass = this.#runPass();
      return pass;
    });
    try {
      await untilAborted(turn, this.#stopping.signal);
    } finally {
      await pass;
    }
  }

  /** Sends all volumes to the keeper once. If one fails, all are aborted, and this rejects with a `PassError`. */
  async #runPass(): Promise<void> {
    const { clock, whilePaused } = this.#context;
    const { volumes } = this.#options.shipment;
    const failing = new AbortController();
    const signal = AbortSignal.any([this.#stopping.signal, failing.signal]);
    const claims = volumes.map(({ claim }) => claim);
    const pauseWriters: WhilePaused = (pass) => whilePaused(claims, pass);
    const joint = volumes.length > 1 ? new JointPass(volumes.length, pauseWriters, signal) : undefined;
    const group = joint && {
      id: `${volumes[0]?.name} ${epochMs(clock.now())} ${clock.monotonicMs()}`,
      size: volumes.length,
    };
    const options = { signal, whilePaused: joint?.whilePaused ?? pauseWriters, all: joint?.all };
    const send = (volume: PlannedVolume) =>
      this.#sendVolume(volume, group, options).catch((cause: unknown) => failing.abort(new PassError(volume, cause)));
    await Promise.all(volumes.map(send));
    failing.signal.throwIfAborted();
  }

  async #sendVolume(
    volume: PlannedVolume,
    group: Offer["group"],
    options: Omit<SendOptions, "mayBeEmpty">,
  ): Promise<void> {
    const { clock, copier, dial, isUsed, positions } = this.#context;
    const { name, directory, plan } = volume;
    const { keeper } = this.#options.shipment;
    const { signal } = options;
    signal.throwIfAborted();
    const lastPass = stateOf(plan).name === "lastPass" ? plan.round : undefined;
    if (lastPass !== undefined && isUsed(name)) throw new Error("a pod still uses the volume");
    const verify = verificationRequests(plan, volume.verify, keeper);
    const { position = null } = await positions.judge(directory, this.#options.knownOf(name));
    const link = await dial(keeper, signal).catch(throwLinkLostError);
    try {
      const greet = async () => {
        await writeLine(link, {
          volume: name,
          epoch: plan.epoch,
          position,
          lastPass,
          verify,
          group,
          nowMs: epochMs(clock.now()),
        });
        return readLine(link, answerSchema, { clock, timeoutMs: answerMsMax });
      };
      const { message, rest } = await untilAborted(greet(), signal).catch(throwLinkLostError);
      if (message.refusal === undefined || message.ahead !== undefined)
        positions.noteAnswer(directory, keeper, message.ahead);
      // No other keeper would do better than one whose copy is ahead, so this is not its fault.
      if (message.ahead !== undefined) throw new Error(message.refusal);
      if (message.refusal !== undefined) throw new CopyError("TargetFailed", message.refusal);
      if (position !== null) await positions.noteCopy(directory, keeper, [message.kept ?? position, position]);
      const { hasChanged } = await copier.send(directory, rest, { ...options, mayBeEmpty: plan.mayBeEmpty });
      // The copy has the offered position. The volume goes one step further, unless nothing writes to it any more.
      if (hasChanged && lastPass === undefined) await positions.step(directory, { isMilestone: false });
    } finally {
      link.close();
    }
  }

  #recordFailure(error: PassError | undefined): void {
    if (error === undefined && this.failures.size === 0) return;
    const { shipment, onChange } = this.#options;
    this.failures.clear();
    if (error !== undefined) {
      const failure = toSendFailure(shipment.keeper, error.cause);
      const message = `it is copied together with ${error.volume.claim.name}, which fails: ${failure.message}`;
      for (const volume of shipment.volumes)
        this.failures.set(volume.name, volume === error.volume ? failure : { ...failure, message });
      this.#context.log.warn("cannot copy a volume", { volume: error.volume.name, ...failure });
    }
    for (const { name } of shipment.volumes) onChange(name);
  }
}

class PassError extends Error {
  readonly volume: PlannedVolume;

  constructor(volume: PlannedVolume, cause: unknown) {
    super(`copying ${volume.name} has failed`, { cause });
    this.volume = volume;
  }
}

function throwLinkLostError(cause: unknown): never {
  const message = `the board does not answer through the tunnel (${messageOf(cause)}): see bramble doctor, and check that it runs the same release`;
  throw new CopyError("LinkLost", message, { cause });
}

function toSendFailure(keeper: string, thrown: unknown): SendFailure {
  const reason = thrown instanceof CopyError ? thrown.reason : undefined;
  const message =
    reason === "SourceEmpty"
      ? `the volume is empty, and does not replace a copy that has files. To allow that, annotate the claim with ${copyEmptyAnnotation}=true`
      : toOneLine(messageOf(thrown), 400);
  return { keeper, message, isKeepersFault: reason !== undefined && keeperFaults.includes(reason) };
}
