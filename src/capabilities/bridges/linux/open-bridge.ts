/** Joins the pieces of one bridge on one board: the listener for pods, the local broker with its files, and the forwarder. */
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { messageOf } from "#lib/errors.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { BridgeMessage, Forwarder } from "../board/forwarder.ts";
import { LoopShare } from "../board/loop-share.ts";
import { restoreBrokerState, restoreWills, saveBrokerState, saveWills } from "./broker/broker-state.ts";
import { LocalBroker } from "./broker/local-broker.ts";
import { PodListener, type PodListenerOptions } from "./broker/pod-listener.ts";
import { StateFile } from "./broker/state-file.ts";
import { type ForwarderOptions, openForwarder } from "./open-forwarder.ts";
import { RestoredBacklogs } from "./restored-backlogs.ts";

/** The process has one event loop, so all its bridges have one share of it. */
const loopShare = new LoopShare(systemClock, () => performance.eventLoopUtilization().active);

export interface BridgeOptions
  extends Omit<ForwarderOptions, "deliver" | "listRetained">,
    Pick<PodListenerOptions, "findPod" | "onProblem"> {
  /** The kernel's boot id. It tells a power cut from a restart of the process, which the pods survive. */
  readonly bootId?: string;
}

export interface OpenBridge {
  readonly forwarder: Forwarder;
  readonly broker: LocalBroker;
  readonly restored: Pick<RestoredBacklogs, "addToFigures" | "load">;
  /** Pods can connect after its `listen`. */
  readonly listener: Pick<PodListener, "address" | "listen">;
  /** Disconnects the pods and the destination, and writes everything to the disk. */
  close(): Promise<void>;
}

export async function openBridge(options: BridgeOptions): Promise<OpenBridge> {
  const { directory, clock, bootId = "", onProblem } = options;
  const reportProblem = (problem: string) =>
    onProblem({ reason: "StateNotKept", message: `${problem}: check the board's disk` });
  const stateFile = new StateFile({
    path: join(directory, "broker.json"),
    clock,
    gatherMs: 1_000,
    readState: () => saveBrokerState(broker, clock.monotonicMs()),
    onError: (error) => reportProblem(`the retained messages and sessions cannot be saved (${messageOf(error)})`),
  });
  // The wills have a file and a budget of their own, so that large or busy retained messages do not delay them.
  const willsFile = new StateFile({
    path: join(directory, "wills.json"),
    clock,
    gatherMs: 0,
    readState: () => saveWills(broker, bootId),
    onError: (error) => reportProblem(`the last wills cannot be saved (${messageOf(error)})`),
  });
  // A file that cannot be read counts as damaged. It must not keep the pods from publishing their readings.
  const savedState = await stateFile.read().catch(() => "");
  const savedWills = await willsFile.read().catch(() => "");
  let deliver = (_: BridgeMessage) => false;
  let retained: LocalBroker["retained"] | undefined;
  const forwarder = await openForwarder({
    ...options,
    deliver: (message) => deliver(message),
    listRetained: () => retained?.all ?? [],
  });
  const broker = new LocalBroker({
    clock,
    forwarder,
    onProblem,
    onLastingChange: () => stateFile.markChanged(),
    onWillsChange: () => willsFile.markChanged(),
  });
  broker.limitMessages(options.settings.messageBytesMax);
  if (savedState !== undefined && !restoreBrokerState(broker, savedState, clock.monotonicMs()))
    reportProblem("the retained messages and sessions were lost, because their file is damaged");
  if (savedWills !== undefined && !restoreWills(broker, savedWills, bootId))
    reportProblem("the last wills were lost, because their file is damaged");
  deliver = (message) => broker.deliverCommand(message);
  retained = broker.retained;
  forwarder.offerWaitingCommands();
  const restored = new RestoredBacklogs({
    directory,
    clock,
    certainMs: options.certainMs,
    forwarder,
    mayHaveHadRetained: (topic) => broker.retained.mayHaveHad(topic),
    onError: (error) =>
      onProblem({ reason: "BacklogNotRestored", message: `restored messages wait: ${withDiskRemedy(error)}` }),
  });
  await restored.load();
  const listener = new PodListener({ ...options, broker, loopShare });
  return {
    forwarder,
    broker,
    restored,
    listener,
    async close() {
      deliver = () => false;
      broker.close();
      listener.close();
      await restored.close();
      await Promise.all([stateFile.close(), willsFile.close(), forwarder.close()]);
    },
  };
}
