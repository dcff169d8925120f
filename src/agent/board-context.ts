/** The context that all parts of a board share: the desired state, the reporter, and the link that feeds both. */
import { healthOf } from "#api/rules/board-health.ts";
import type { Environment } from "#client/controller.ts";
import { messageOf } from "#lib/errors.ts";
import { Feed, Latest } from "#lib/feed.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { HealthTable } from "#lib/parts/health-table.ts";
import type { AgentLink, SliceMessage } from "#protocol/board-link.ts";
import { BoardReporter } from "./board-reporter.ts";
import { type BoardSlice, DesiredState } from "./desired-state.ts";
import { AgentSession } from "./link/agent-session.ts";
import { FleetHolder } from "./link/fleet-holder.ts";
import { FleetSession } from "./link/fleet-session.ts";
import { SliceHolder } from "./link/slice-holder.ts";
import type { NodeReporterOptions } from "./node/node-reporter.ts";
import type { SavedStore, SliceStore } from "./ports/slice-store.ts";
import { viewSlice } from "./slice/slice-view.ts";

export interface BoardContext<Link extends AgentLink = AgentLink> extends Environment, BoardDescription {
  readonly desired: DesiredState;
  readonly reporter: BoardReporter;
  readonly health: HealthTable;
  readonly link: Link;
  readonly sliceStore: SavedStore;
  /** Whether the board has a connection to a voter. */
  readonly isConnected: Latest<boolean>;
  /** Sends the same times as `onTime` gets. */
  readonly voterTime: Feed<number>;
  /** Receives the errors that subscribers of a feed throw. */
  readonly onError: (error: unknown) => void;
}

type BoardDescription = Pick<NodeReporterOptions, "node" | "facts" | "address" | "version" | "upkeep" | "firstLabels">;

export interface BoardContextOptions<Link extends AgentLink = AgentLink> extends Environment, BoardDescription {
  readonly link: Link;
  readonly sliceStore: SliceStore;
  /** The board has a metered connection: changes that do not concern its pods are sent to it later. */
  readonly isMetered: boolean;
  /** Called with a voter's time, in milliseconds since 1970, at a session's start and after its clock was set. */
  readonly onTime: (timeMs: number) => void;
}

/** Loads the slice from disk, and rejects if it is unreadable. Connect the link only after all parts have started. */
export async function openBoardContext<Link extends AgentLink>(
  options: BoardContextOptions<Link>,
): Promise<BoardContext<Link> & Disposable> {
  const { node, link, sliceStore, isMetered, clock, log } = options;
  const onError = (error: unknown) =>
    log.error("a part of the board failed to apply a change from the fleet", { err: error });
  const slice = new SliceHolder(sliceStore);
  await slice.load();
  const fleetPart = new FleetHolder(sliceStore, isMetered);
  const desired = new DesiredState({ slice: readSlice(slice, options), fleetPart: await fleetPart.load() }, onError);
  const health = new HealthTable(clock);
  const registered = desired.slice.value.view.node(node);
  if (registered !== undefined) health.restore(healthOf(registered));

  const isConnected = new Latest(false, onError);
  link.onConnection((connected) => {
    desired.isInStep.send(false);
    isConnected.send(connected);
  });
  const voterTime = new Feed<number>(onError);
  voterTime.subscribe(options.onTime);
  const onTime = (timeMs: number) => voterTime.send(timeMs);
  const sessions = openSessions({ ...options, onTime }, { slice, fleetPart, desired, health });
  const reporter = new BoardReporter({
    ...options,
    health,
    onError,
    report: sessions.report,
    hasUnsent: sessions.hasUnsent,
  });
  desired.slice.follow((next) => reporter.node.sliceChanged(next));
  return {
    ...options,
    desired,
    reporter,
    health,
    isConnected,
    voterTime,
    onError,
    [Symbol.dispose]() {
      health.stop();
      sessions.end();
    },
  };
}

function readSlice(
  { known, objects }: SliceHolder,
  { node, log }: Pick<BoardContextOptions, "node" | "log">,
): BoardSlice {
  const view = viewSlice(objects, node, (key, error) =>
    log.error("the board's desired state contains an invalid object, ignoring it", {
      object: key,
      error: error.message,
    }),
  );
  return { isKnown: known, objects: [...objects.values()], view };
}

interface HeldState {
  readonly slice: SliceHolder;
  readonly fleetPart: FleetHolder;
  readonly desired: DesiredState;
  readonly health: HealthTable;
}

/** Keeps the desired state up to date over the link, and sends reports. */
function openSessions(options: BoardContextOptions, { slice, fleetPart, desired, health }: HeldState) {
  const fleetSession = new FleetSession({
    ...options,
    holder: fleetPart,
    onChange: (change) => desired.changeFleetPart(change),
    onInStep: () => desired.fleetPartCurrent.send(),
  });
  const take = async (message: SliceMessage) => {
    const outcome = await slice.applyMessage(message).catch((error: unknown) => {
      health.set("slice", [sliceNotStoredFault(messageOf(error))]);
      throw error;
    });
    health.set("slice", []);
    return outcome;
  };
  const session = new AgentSession({
    ...options,
    slice: {
      applyMessage: take,
      nodeArcs: () => slice.nodeArcs(),
      get digest() {
        return slice.digest;
      },
    },
    onSlice: () => desired.slice.send(readSlice(slice, options)),
    onInStep: () => desired.isInStep.send(true),
    fleetHeld: () => fleetSession.stateForHello(),
  });
  return {
    report: session.report.bind(session),
    hasUnsent: () => session.unsentCount > 0,
    end() {
      session.end();
      fleetSession.end();
    },
  };
}

function sliceNotStoredFault(cause: string): Fault {
  return {
    reason: "SliceNotStored",
    message: `the board applies no changes from the fleet, because it cannot store them: ${cause}`,
    remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
    condition: "Degraded",
  };
}
