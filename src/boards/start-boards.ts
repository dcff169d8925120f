/**
 * Serves the boards that are connected to this voter: sends slices, applies reports, and tells the leader which boards
 * are connected.
 */

import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import { versionNumber } from "#client/resource-version.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { previousRelease } from "#previous-release/contract/runs-previous-release.ts";
import { type BoardLinks, helloSchema, reportSchema, tokenRequestSchema } from "#protocol/board-link.ts";
import { fleetQuestionSchema } from "#protocol/fleet-part.ts";
import type { FormerVoters } from "#protocol/recovery-exchange.ts";
import { partQuestionSchema } from "#protocol/slice-parts.ts";
import { sentNoteSchema, type VoterNoteCarrier } from "#protocol/tunnel-notes.ts";
import { FleetSender } from "./fleet-part/fleet-sender.ts";
import { FleetStream } from "./fleet-part/fleet-stream.ts";
import { feedFromInformers } from "./fleet-part/informed-stream.ts";
import { listPeerTopics } from "./fleet-part/policy-peers.ts";
import { type PresenceChannel, reportPresence } from "./presence/presence-reporter.ts";
import { wireGuardKeysOf } from "./reports/plan.ts";
import { ReportReceiver } from "./reports/report-receiver.ts";
import { ReturningBoards } from "./returning-boards.ts";
import { informerSource } from "./slice/informer-source.ts";
import { listPodsOfSlice, listPoliciesOfPods } from "./slice/plan.ts";
import type { FleetVoter } from "./slice/reductions.ts";
import { SharedRead } from "./slice/shared-read.ts";
import { SliceSender } from "./slice/slice-sender.ts";
import type { SliceExtension } from "./slice-extension.ts";
import type { SliceHooks } from "./slice-hooks.ts";
import { answerTokenRequest } from "./tokens/token-issuer.ts";
import { passTunnelNotes } from "./tunnel-notes.ts";
import { Turns } from "./turns.ts";
import { maintainVoterLabel } from "./voter-label.ts";

export interface BoardsOptions extends Environment {
  /** The API client. Its writes are not fenced, because every voter writes the reports of its own boards. */
  readonly client: ApiClient;
  /** Informers of `client` that are not running yet, so that the needed kinds can be requested. */
  readonly informers: SharedInformers;
  readonly links: BoardLinks;
  readonly presence: PresenceChannel;
  /** Without it, notes about tunnels reach only the boards of this voter. */
  readonly notes?: VoterNoteCarrier;
  /** Returns the time to which boards set their clocks; undefined while this voter's clock has no source. */
  readonly trustedNowMs?: () => number | undefined;
  /** Calls back when this voter's clock has been set. Returns a function that ends this. */
  readonly onTimeChange?: (listener: () => void) => () => void;
  readonly extensions: readonly SliceExtension[];
  /** The oldest release that gets slices. A board with an older one gets only what its upgrade needs. */
  readonly previousVersion?: string;
  /** The voters and the addresses of their control brokers. */
  readonly voters: () => readonly FleetVoter[];
  /** The voters that lost their vote in a recovery. */
  readonly formerVoters?: () => FormerVoters;
  /** Calls `listener` when the result of `voters` or `formerVoters` may have changed. Returns a function that unsubscribes. */
  readonly onVotersChange: (listener: () => void) => () => void;
}

/** Serves boards and runs the informers until the signal aborts and everything has ended. Rejects only on a bug. */
export async function startBoards(options: BoardsOptions, signal: AbortSignal): Promise<void> {
  const { client, informers, links, presence, clock, random, log } = options;
  const voters = () => options.voters().filter(({ role }) => role !== "learner");
  const onTouched = (board: string | undefined, added?: Pod) => {
    if (board === undefined || added === undefined) slices.scheduleUpdate(board);
    else slices.scheduleAddition(board, added);
    if (board === undefined) return returning.update();
    fleet.podsChanged(board);
    for (const other of hooks.flatMap((each) => each.boardsHoldingPodsOf?.(board) ?? [])) {
      slices.scheduleUpdate(other);
      fleet.podsChanged(other);
    }
  };
  const touch = (boards: readonly string[]) => {
    for (const board of new Set(boards)) onTouched(board);
  };
  const touchAll = () => onTouched(undefined);
  const hooks: readonly SliceHooks[] = options.extensions.map((extend) =>
    extend({ ...options, touch, touchAll, addHeldPod: onTouched }),
  );
  const source = informerSource(informers, voters, hooks, onTouched);
  const { pods } = source;
  // Without the latest policies, new pods would be unprotected.
  const currentKinds: readonly AnyResource[] = [
    networkPolicyResource,
    ...hooks.flatMap((each) => each.currentKinds ?? []),
  ];
  // A board may already have a newer slice from another voter, so reads must be up to date. When a voter dies, a
  // hundred boards reconnect at once and share a read.
  const podsShown = new SharedRead(async () => {
    await pods.whenCaughtUp(latestVersion(await client.list(podResource, {}, signal)), signal);
    // The voter has caught up, so its own state is enough for the other kinds.
    for (const kind of currentKinds) {
      const objects = await client.list(kind, { resourceVersion: "0" }, signal);
      await informers.for(kind).whenCaughtUp(latestVersion(objects), signal);
    }
  });
  const refresh = async (ended: AbortSignal) => {
    await informers.whenSynced(ended);
    await podsShown.waitForFreshRead();
  };
  const slices = new SliceSender({
    links,
    source: { ...source, formerVoters: options.formerVoters },
    refresh,
    ...(options.trustedNowMs !== undefined && { trustedNowMs: options.trustedNowMs }),
    clock,
    random,
    log,
  });
  const stream = new FleetStream(`${random.below(2 ** 32).toString(16)}-${epochMs(clock.now()).toString(16)}`);
  const fleet = new FleetSender({
    links,
    stream,
    caughtUp: feedFromInformers(stream, informers, hooks, () => fleet.scheduleFlush()),
    namespacesOn: (board) => new Set(listPodsOfSlice(board, source).map(({ metadata }) => metadata.namespace ?? "")),
    topicsOf: (board) => listPeerTopics(listPoliciesOfPods(listPodsOfSlice(board, source), source)),
    clock,
  });
  const cachedPod = (namespace: string, name: string) => pods.cache.get(`${namespace}/${name}`);
  const nodesWithKey = source.nodeInformer.cache.indexBy(wireGuardKeysOf).get;
  const turns = new Turns(clock);
  const desk = new ReportReceiver({ ...options, turns, cachedPod, nodesWithKey, hooks });
  const returning = new ReturningBoards({
    previousVersion: options.previousVersion ?? previousRelease,
    links,
    reports: desk,
    refresh: () => refresh(signal),
    objectsFor: (board) => hooks.flatMap((each) => each.objectsForReturning?.(board) ?? []),
    trustedNowMs: options.trustedNowMs,
  });
  const isBoard = (name: string) => source.nodeInformer.cache.get(name) !== undefined;
  const passNote = passTunnelNotes({ links, voters: options.notes, isBoard, clock });

  const endSlices = (board: string) => {
    links.setPacking?.(board, false);
    slices.endSession(board);
    fleet.endSession(board);
  };

  links.onMessage((board, kind, payload) => {
    if (signal.aborted) return;
    try {
      const body: unknown = JSON.parse(new TextDecoder().decode(payload));
      if (returning.receive(board, kind, body)) {
        // A board that has just gone back to its old program may still have sessions of the new one.
        if (kind === "hello") endSlices(board);
      } else if (kind === "hello") {
        const hello = helloSchema.parse(body);
        links.setPacking?.(board, hello.takesPacked === true);
        desk.startSession(board, hello.session);
        slices.startSession(board, hello);
        if (hello.fleet !== undefined) fleet.startSession(board, hello.fleet);
      } else if (kind === "fleet") {
        fleet.answer(board, fleetQuestionSchema.parse(body));
      } else if (kind === "part") {
        slices.answerPart(board, partQuestionSchema.parse(body));
      } else if (kind === "token") {
        const request = tokenRequestSchema.parse(body);
        const answer = () => answerTokenRequest({ client, links, cachedPod, log }, board, request, signal);
        // Wait for the cache: a voter that has just started knows no pods yet, and would refuse the token.
        informers.whenSynced(signal).then(
          () => turns.enqueue(answer),
          () => {},
        );
      } else if (kind === "tunnel") {
        passNote({ ...sentNoteSchema.parse(body), from: board });
      } else if (kind === "report") {
        desk.receive(board, reportSchema.parse(body));
      } else {
        for (const { answers } of hooks) answers?.[kind]?.(board, body, signal);
      }
    } catch (error) {
      log.warn("invalid message from a board", { board, kind, reason: messageOf(error) });
    }
  });
  links.onPresence((board, connected) => {
    if (connected) return;
    endSlices(board);
    returning.endSession(board);
    desk.endSession(board);
  });
  reportPresence(links, presence, clock, signal);
  const forgetVoters = options.onVotersChange(() => slices.scheduleUpdate(undefined));
  const forgetTime = options.onTimeChange?.(() => slices.sendTime());
  const labelling = maintainVoterLabel({ ...options, voters }, signal);

  await Promise.all([informers.run(signal), labelling]);
  forgetVoters();
  forgetTime?.();
  slices.endAll();
  fleet.endAll();
  desk.endAll();
}

function latestVersion({ items }: { readonly items: readonly ApiObject[] }): string {
  return String(Math.max(0, ...items.map(({ metadata }) => versionNumber(metadata.resourceVersion))));
}
