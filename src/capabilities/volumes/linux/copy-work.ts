/** Connects the copies of volumes to this board's slice, pods, disks and mesh. */

import { basename, dirname, join } from "node:path";
import type { Traffic } from "#agent/agent-services.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { Feed } from "#lib/feed.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import type { BoardTelemetry } from "#protocol/telemetry/carriers.ts";
import type { BoardClaims } from "../board/board-claims.ts";
import { BoardCopies } from "../board/copies/board-copies.ts";
import type { PlannedVolume } from "../board/copies/ports.ts";
import { findProvisionedDirectory } from "../board/own-directory.ts";
import type { CopyLink } from "../board/transfer/ports.ts";
import type { VolumeDirectories } from "../board/volume-directories.ts";
import { getCopyPlan, hasUnreadablePlan } from "../contract/copy-plan.ts";
import { readCopyReports, serializeCopyReports } from "../contract/copy-report.ts";
import { copyPrefix } from "../contract/directory-names.ts";
import { copyReportsAnnotation, promoteDamagedAnnotation, verifyAnnotation } from "../contract/volume-names.ts";
import { BlockCopier } from "./copier/block-copier.ts";
import { createCopyFiles } from "./copier/copy-files.ts";
import { type CopyListener, copyPort, dialBoard, listenForCopies } from "./copier/mesh-links.ts";
import type { MakeSpace } from "./copier/target/place.ts";

/** How often the copies' ages are sent again, for voters that have restarted since the last pass. */
const agesEveryMs = { usual: 30_000, metered: 600_000 };

const recordsEveryMs = 10_000;

const failure: Fault = {
  reason: "CopiesNotKept",
  message: "the board cannot maintain its copies of volumes",
  remedy: `see bramble doctor on the board; if port ${copyPort} is in use, find the program with: ss -ltnp`,
  condition: "Degraded",
};

type Context = BoardPartContext<{
  readonly claims: BoardClaims;
  readonly traffic: Feed<Traffic>;
}>;

export class CopyWork {
  readonly #context: Context;
  readonly #recordsDirectory: string;
  readonly #loop: PartLoop;
  readonly #endRenewals: () => void;
  #copies: BoardCopies | undefined;
  #server: { readonly address: string; readonly listener: CopyListener } | undefined;
  #reported: string | undefined;
  /** The copy times in the last telemetry message, and when that message was sent. */
  #lastSent: { readonly times: string; readonly atMs: number } | undefined;

  constructor(context: Context, recordsDirectory: string) {
    const { board, desired } = context;
    this.#context = context;
    this.#recordsDirectory = recordsDirectory;
    this.#loop = new PartLoop({ name: "copies", failure, reconcile: () => this.#reconcile() }, context);
    this.#endRenewals = board.credentials.onChange((pki) => this.#server?.listener.renew(pki));
    desired.slice.subscribe(() => this.#loop.wake());
    context.services.claims.standbys.sitePods.subscribe(() => this.#loop.wake());
    desired.isInStep.follow(() => {
      this.#lastSent = undefined;
      this.#loop.wake();
    });
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    this.#endRenewals();
    this.#server?.listener[Symbol.dispose]();
    await this.#copies?.stop();
  }

  async #reconcile(): Promise<Outcome> {
    const { desired, reporter, services } = this.#context;
    const { standbys } = services.claims;
    this.#copies ??= await this.#openBoardCopies();
    const copies = this.#copies;
    if (copies.damagedRecords.length > 0) await copies.readRecords();
    const volumes = this.#listPlannedVolumes();
    const unreadable = desired.slice.value.view.persistentVolumes.filter(hasUnreadablePlan);
    copies.update(
      volumes,
      desired.isInStep.value,
      unreadable.map(({ metadata }) => metadata.name),
      standbys.sitePods.value,
    );
    standbys.setStates(copies.standbyStates);
    const text = serializeCopyReports(copies.reports);
    if (text !== this.#reported) reporter.node.annotate({ [copyReportsAnnotation]: text });
    this.#reported = text;
    const againMs = this.#sendAges(copies);
    await this.#updateListener(copies);
    const damaged = copies.damagedRecords.slice(0, 1).map((name) => join(this.#recordsDirectory, `${name}.json`));
    return {
      faults: [...copies.orphans.slice(0, 1).map(orphanedCopyFault), ...damaged.map(damagedRecordFault)],
      againMs: damaged.length > 0 ? recordsEveryMs : againMs,
    };
  }

  #openBoardCopies(): Promise<BoardCopies> {
    const { node, board, clock, log, desired, services } = this.#context;
    const { claims } = services;
    const { directories } = claims;
    const own = desired.slice.value.view.node(node);
    return BoardCopies.open({
      node,
      clock,
      log: log.with({ room: "copies" }),
      whilePaused: (data, lastPass) => claims.runWhilePaused(data, lastPass),
      isUsed: (volume) => claims.isUsed(volume),
      copier: new BlockCopier(clock, join(board.directory.path, "copy-scratch"), makeSpaceForCopies(directories)),
      files: createCopyFiles({ recordsDirectory: this.#recordsDirectory, directories }),
      positions: directories.positions,
      dial: (keeper, signal) => this.#connectToBoard(keeper, signal),
      warn: (volume, reason, message) => this.#recordClaimWarning(volume, reason, message),
      reports: own === undefined ? new Map() : readCopyReports(own),
      onChange: () => this.#loop.wake(),
    });
  }

  #listPlannedVolumes(): readonly PlannedVolume[] {
    return this.#context.desired.slice.value.view.persistentVolumes.flatMap((volume) => {
      const plan = getCopyPlan(volume);
      const directory = findProvisionedDirectory(volume, this.#context.services.claims.directories.volumesDirectory);
      if (plan === undefined || directory === undefined) return [];
      const { name, labels, annotations, deletionTimestamp } = volume.metadata;
      const claim = { namespace: volume.spec.claimRef?.namespace ?? "", name: volume.spec.claimRef?.name ?? "" };
      // Suspends copying if a command has given the volume to another board, and the plan is not yet updated.
      const current = labels?.[boardLabel] === plan.source ? plan : { ...plan, stage: "held" as const };
      const isDeleted = deletionTimestamp !== undefined && volume.spec.persistentVolumeReclaimPolicy !== "Retain";
      const verify = annotations?.[verifyAnnotation];
      const promotesDamaged = annotations?.[promoteDamagedAnnotation];
      const remembered = volume.status.position;
      return [{ name, directory, claim, plan: current, remembered, isDeleted, verify, promotesDamaged }];
    });
  }

  #recordClaimWarning(volume: string, reason: string, message: string): void {
    const { desired, reporter } = this.#context;
    const found = desired.slice.value.view.persistentVolumes.find(({ metadata }) => metadata.name === volume);
    const { namespace, name, uid } = found?.spec.claimRef ?? {};
    if (namespace === undefined || name === undefined || uid === undefined) return;
    reporter.events.recordForSubject(
      { kind: "PersistentVolumeClaim", namespace, name, uid },
      "Warning",
      reason,
      message,
    );
  }

  #findMeshAddress(board: string): string | undefined {
    const range = this.#context.desired.slice.value.view.node(board)?.spec.podCIDR;
    return range === undefined ? undefined : gatewayOf(range).address;
  }

  async #connectToBoard(name: string, signal: AbortSignal): Promise<CopyLink> {
    const { node, board } = this.#context;
    const address = this.#findMeshAddress(name);
    const localAddress = this.#findMeshAddress(node);
    if (address === undefined || localAddress === undefined)
      throw new Error("one of the two boards has no mesh address");
    return dialBoard({ name, address }, { localAddress, credentials: board.credentials.current }, signal);
  }

  async #updateListener(copies: BoardCopies): Promise<void> {
    const { node, board } = this.#context;
    const address = copies.isKeeper ? this.#findMeshAddress(node) : undefined;
    if (address === this.#server?.address) return;
    this.#server?.listener[Symbol.dispose]();
    this.#server = undefined;
    if (address === undefined) return;
    const accept = (from: string, link: CopyLink) => void copies.accept(from, link);
    this.#server = { address, listener: await listenForCopies(address, board.credentials.current, accept) };
  }

  /** Sends the ages after each pass, and periodically. Returns the time until the next message. */
  #sendAges({ ages }: BoardCopies): number | undefined {
    const { link, clock, board, services } = this.#context;
    if (ages.length === 0) return undefined;
    const everyMs = board.telemetry.metered ? agesEveryMs.metered : agesEveryMs.usual;
    const times = ages.map(({ volume, time }) => `${volume} ${time}`).join();
    const leftMs = this.#lastSent?.times === times ? this.#lastSent.atMs + everyMs - clock.monotonicMs() : 0;
    if (leftMs > 0) return leftMs;
    this.#lastSent = { times, atMs: clock.monotonicMs() };
    const payload = Buffer.from(JSON.stringify({ copies: [...ages] } satisfies BoardTelemetry));
    services.traffic.send({ kind: "telemetry", bytes: link.sendTelemetry(payload) });
    return everyMs;
  }
}

function damagedRecordFault(path: string): Fault {
  return {
    reason: "CopyRecordDamaged",
    message: `${path} is damaged or from a later release, so the board leaves that volume and its copy as they are`,
    remedy: "upgrade the board, or delete the file: the board then looks for the copy itself",
    condition: "Degraded",
  };
}

function orphanedCopyFault(place: string): Fault {
  return {
    reason: "CopyWithoutVolume",
    message: `${place} is the copy of a volume that the fleet no longer has`,
    remedy: "create its PersistentVolume again; or see `bramble volume strays`, and adopt or discard it",
    condition: "Degraded",
  };
}

/** A copy gets space as its volume would. */
export function makeSpaceForCopies(directories: VolumeDirectories): MakeSpace {
  return async (place, bytes) => {
    const directory = join(dirname(place), basename(place).slice(copyPrefix.length));
    return (await directories.spaceFor(directory)).make(bytes);
  };
}
