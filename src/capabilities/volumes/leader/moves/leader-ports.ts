/** Gives the steps of drains and moves the leader's client, caches and streams to the boards. */

import { z } from "zod";
import { nodeResource } from "#api/kinds/node.ts";
import type { DrainStatus } from "#api/kinds/node-drain.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { withCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { patch } from "#api/typed-requests.ts";
import { toApiError } from "#apiserver/streams/board-refusal.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Informer } from "#client/informer.ts";
import { successBody } from "#client/reply.ts";
import { formatMegabytes } from "#lib/byte-text.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { Stopwatch } from "#lib/stopwatch.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { ArchiveRequest, TransferSession } from "../../contract/archive-transfer.ts";
import type { OrderBook, StepPorts } from "../../contract/moves/step-ports.ts";
import { drainedCondition } from "../../contract/volume-names.ts";
import { openBoardSink, openBoardSource, pipeArchive } from "../archives/archive-ends.ts";

export interface LeaderPortOptions {
  readonly context: ControllerContext;
  readonly boards: BoardStreams;
  readonly stopwatch: Stopwatch;
  /** Aborts at the end of the term. */
  readonly signal: AbortSignal;
  /** Also aborts when the order is withdrawn. */
  readonly calledOff: AbortSignal;
  /** The volume whose status shows the progress of archives. */
  readonly moved?: PersistentVolume;
}

/** Each note is a write on every voter. */
const progressEveryMs = 30_000;

const writtenSchema = z.object({ kind: z.string(), metadata: z.object({ resourceVersion: z.string() }) });

export function openLeaderPorts(options: LeaderPortOptions): StepPorts {
  const session = openSession(options);
  return {
    session,
    stopwatch: options.stopwatch,
    dateMs: () => epochMs(options.context.clock.now()),
    orders: openStoredOrders(options, session),
    async transfer(request, signal) {
      await transferArchive(options, request, signal).catch((thrown: unknown) => Promise.reject(toApiError(thrown)));
      return [];
    },
  };
}

/** A patch resolves once the cache shows it, so that the next step is planned from its result. */
function openSession({ context, signal, calledOff }: LeaderPortOptions): TransferSession {
  const { client, informers, clock, log } = context;
  const caches: Readonly<Record<string, Pick<Informer<ApiObject>, "whenCaughtUp">>> = {
    Node: informers.for(nodeResource),
    PersistentVolume: informers.for(persistentVolumeResource),
    PersistentVolumeClaim: informers.for(persistentVolumeClaimResource),
  };
  const warn = (text: string) =>
    log.warn("a move or an operation has left something undone", { reason: text.trimEnd() });
  return {
    async request(request) {
      signal.throwIfAborted();
      const body = successBody(await client.transport.request(request, signal));
      const written = request.method === "PATCH" ? writtenSchema.parse(body) : undefined;
      if (written) await caches[written.kind]?.whenCaughtUp(written.metadata.resourceVersion, signal);
      return body;
    },
    io: {
      signal,
      random: context.random,
      nowMs: () => clock.monotonicMs(),
      pause: (delayMs) => delay(clock, delayMs, signal),
      out: warn,
      err: warn,
      interruptible: (action) => action(calledOff),
    },
  };
}

/** An order is changed only in the version that the step has seen, because a user may have given a new one. */
function openStoredOrders({ context, signal }: LeaderPortOptions, session: TransferSession): OrderBook {
  const { client, informers, clock } = context;
  return {
    isStored: true,
    saveMoveOrder: ({ metadata }, order) =>
      patch(session, persistentVolumeResource, metadata, {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { move: order ?? null },
      }),
    async saveMoveStatus({ metadata: { name, uid } }, status) {
      // The JSON form has no undefined fields, which a patch in this process would keep.
      const move = JSON.parse(JSON.stringify({ ...status, note: status.note ?? null }));
      const body = { metadata: { uid }, status: { move } };
      const written = await client.mergePatchStatus(persistentVolumeResource, { name }, body, signal);
      await informers.for(persistentVolumeResource).whenCaughtUp(written.metadata.resourceVersion, signal);
    },
    removeDrainOrder: ({ metadata }) =>
      patch(session, nodeResource, metadata, {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { drain: null },
      }),
    async saveDrainStatus(node, drain) {
      const known = node.status.conditions;
      const all =
        drain === undefined
          ? known?.filter(({ type }) => type !== drainedCondition)
          : withCondition(known, conditionOf(drain), formatTime(clock.now()));
      // Many scripts assume that the last condition is Ready.
      const conditions = all?.toSorted((one, other) => Number(one.type === "Ready") - Number(other.type === "Ready"));
      const status = { ...node.status, conditions, drain };
      const written = await client.updateStatus(nodeResource, { ...node, status }, signal);
      await informers.for(nodeResource).whenCaughtUp(written.metadata.resourceVersion, signal);
    },
  };
}

function conditionOf({ phase, message, left }: DrainStatus) {
  const reason = phase === "Drained" && left.length > 0 ? "DataLeft" : phase;
  return { type: drainedCondition, status: reason === "Drained" ? "True" : "False", reason, message } as const;
}

async function transferArchive(options: LeaderPortOptions, request: ArchiveRequest, signal: AbortSignal) {
  const { context, boards, moved } = options;
  const { client, clock } = context;
  const { volume, from = "", to = "", remove } = request;
  const locate = async (name: string) => {
    const { spec } = await client.get(persistentVolumeResource, { name }, signal);
    if (spec.local === undefined) throw new Error(`persistentvolume "${name}" is not a directory of one board`);
    return { volume: name, path: spec.local.path };
  };
  const named = await locate(volume);
  const sent = request.source === undefined ? named : await locate(request.source);
  if (remove !== undefined) return (await boards.open(remove, { type: "volumeRemove", ...named }, signal)).close();
  using ends = new DisposableStack();
  const close = (end: { close(): void }) => end.close();
  const source = ends.adopt(
    await openBoardSource(boards, from, { ...sent, partial: false, live: false }, signal),
    close,
  );
  const sink = ends.adopt(await openBoardSink(boards, to, { ...named, sizeBytes: source.sizeBytes }, signal), close);
  let notedMs = clock.monotonicMs();
  await pipeArchive(source, sink, async (bytes) => {
    signal.throwIfAborted();
    if (moved === undefined || clock.monotonicMs() - notedMs < progressEveryMs) return;
    notedMs = clock.monotonicMs();
    const note = `copied ${formatMegabytes(bytes)} of about ${formatMegabytes(Math.max(bytes, source.sizeBytes))} MB`;
    await client.mergePatchStatus(persistentVolumeResource, moved.metadata, { status: { move: { note } } }, signal);
  });
}
