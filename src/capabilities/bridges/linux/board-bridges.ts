/**
 * Runs the bridges of this board: each while the board has pods of its namespace, and afterwards until its backlog has
 * left. Leads their Services to their brokers, and reports which bridges have data here.
 */

import type { BoardEndpoint } from "#agent/services/board-endpoint.ts";
import type { DirectoryAccess } from "#capabilities/volumes/contract/volume-access.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { gatewayOf } from "#network/render/links.ts";
import { DrainAnswers } from "../board/drain-answers.ts";
import type { RunningBridge } from "../board/running-bridge.ts";
import {
  type BacklogOrder,
  type BridgeOrder,
  bridgeOrderKind,
  bridgeOrderSchema,
  bridgesReport,
  deletedBridgeKind,
  parseBridgeId,
  readBacklogOrder,
} from "../contract/bridge-order.ts";
import { BridgeDirectories } from "./bridge-directories.ts";
import { BridgeMonitor } from "./monitor/bridge-monitor.ts";
import { writeLocalSummaries } from "./monitor/local-summaries.ts";
import { type BridgeContext, listPods, ServedBridge } from "./served-bridge.ts";

/** A bridge runs for this long after its last pod, so that the pods of a frequent CronJob do not start it anew. */
const lingerMs = 300_000;
/** The interval of checks whether a bridge without pods has sent its backlog. */
const backlogCheckMs = 60_000;
const drainCheckMs = 1_000;
const failureRetryMs = 5_000;
/** The interval of attempts to listen while the board's network is starting. Pods start right after that. */
const listenRetryMs = 250;

export interface BoardBridgesOptions extends BridgeContext {
  /** The parent of the bridges' directories. */
  readonly directory: string;
  readonly trash: DirectoryAccess;
  /** Whether the agent has the addresses of the running pods. Until then, the broker would refuse them. */
  readonly arePodsKnown: () => boolean;
}

export class BoardBridges {
  readonly monitor: BridgeMonitor;
  readonly #options: BoardBridgesOptions;
  readonly #directories: BridgeDirectories;
  readonly #running = new Map<string, ServedBridge>();
  /** When each running bridge was first seen without pods, by the monotonic clock. */
  readonly #withoutPodsMs = new Map<string, number>();
  readonly #drain = new DrainAnswers();
  readonly #loop: PartLoop;
  #isLoaded = false;
  #reported: string | undefined;

  constructor(options: BoardBridgesOptions) {
    this.#options = options;
    this.monitor = new BridgeMonitor(options, writeLocalSummaries);
    this.#directories = new BridgeDirectories(options.directory, options.trash);
    const failure = describeFailure("the board cannot run its MqttBridges");
    this.#loop = new PartLoop({ name: "bridges", failure, reconcile: () => this.#reconcile() }, options);
  }

  get running(): readonly RunningBridge[] {
    return Array.from(this.#running.values());
  }

  wake(): void {
    this.#loop.wake();
  }

  /** Resolves when the bridges match the current slice, or have failed to. */
  reconcileNow(): Promise<void> {
    this.#loop.wake();
    return this.#loop.whenIdle();
  }

  /** Closes the bridges. Their Services keep their rules, so that clients reach the next process at once. */
  async stop(): Promise<void> {
    await this.#loop.stop();
    await Promise.allSettled(this.#running.values().map((bridge) => bridge.close()));
    await this.monitor.stop();
  }

  async #reconcile(): Promise<Outcome> {
    if (!this.#isLoaded) await this.#directories.load();
    this.#isLoaded = true;
    const { view, objects } = this.#options.desired.slice.value;
    const orders = new Map(view.list(bridgeOrderSchema, bridgeOrderKind).map((order) => [order.id, order]));
    const deleted = new Set(objects.flatMap(({ kind, metadata }) => (kind === deletedBridgeKind ? metadata.name : [])));
    const backlogOrder = readBacklogOrder(view.node(this.#options.node));
    const outcomes = backlogOrder === undefined ? [] : [await this.#restoreBacklog(backlogOrder)];
    for (const id of new Set([...orders.keys(), ...this.#directories.records.keys()])) {
      const step = deleted.has(id) ? this.#removeBridge(id) : this.#serveBridge(id, orders.get(id));
      outcomes.push(
        await step.catch((error: unknown) => ({
          faults: [describeFailure(`the MqttBridge ${formatBridgeName(id)} does not work: ${messageOf(error)}`)],
          againMs: failureRetryMs,
        })),
      );
      this.#publishEndpoints();
    }
    outcomes.push(this.#reportBridges());
    this.monitor.update(this.running, this.#directories.records);
    const delaysMs = outcomes.flatMap(({ againMs }) => againMs ?? []);
    return {
      faults: outcomes.flatMap(({ faults = [] }) => faults),
      againMs: delaysMs.length === 0 ? undefined : Math.min(...delaysMs),
    };
  }

  /** The bridge's directory then counts as one with a backlog. So the board reports it, and gets the bridge. */
  async #restoreBacklog(order: BacklogOrder): Promise<Outcome> {
    try {
      if (await this.#directories.restore(order)) await this.#running.get(order.bridgeId)?.loadRestored();
      return {};
    } catch (error) {
      const message = `the backlog ${order.trashId} cannot be taken from the trash: ${messageOf(error)}`;
      return { faults: [describeFailure(message)], againMs: failureRetryMs };
    }
  }

  async #serveBridge(id: string, sent: BridgeOrder | undefined): Promise<Outcome> {
    const record = this.#directories.records.get(id);
    const hasPods = listPods(this.#options, parseBridgeId(id).namespace).length > 0;
    const mayHaveBacklog = record !== undefined && !record.isIdle;
    let bridge = this.#running.get(id);
    if (bridge === undefined) {
      if (sent === undefined) return { faults: mayHaveBacklog ? [describeMissingOrder(id)] : [] };
      if (!hasPods && !mayHaveBacklog) return {};
      bridge = await ServedBridge.open(this.#options, sent, await this.#directories.prepare(id));
      this.#running.set(id, bridge);
    }
    // Without an order, the last settings stay: the order returns when the voter has this board's report.
    if (sent !== undefined) bridge.update(sent);
    if (!hasPods) return this.#stopWhenIdle(id, bridge);
    this.#withoutPodsMs.delete(id);
    return this.#listen(id, bridge);
  }

  /** Listens at the board's address on the pods' network, which NetworkPolicies do not filter. */
  async #listen(id: string, { listener }: ServedBridge): Promise<Outcome> {
    const { desired, node, arePodsKnown } = this.#options;
    const podCidr = desired.slice.value.view.node(node)?.spec.podCIDR;
    if (podCidr === undefined || !arePodsKnown()) return {};
    const { address } = gatewayOf(podCidr);
    try {
      if (listener.address?.address !== address)
        await listener.listen({ address, port: this.#directories.records.get(id)?.port ?? 0 });
    } catch (error) {
      // The network's own part reports an address that stays missing.
      if (hasErrorCode(error, "EADDRNOTAVAIL")) return { againMs: listenRetryMs };
      throw error;
    }
    this.#publishEndpoints();
    await this.#directories.writeRecord(id, { port: listener.address?.port });
    return {};
  }

  async #stopWhenIdle(id: string, bridge: ServedBridge): Promise<Outcome> {
    const nowMs = this.#options.clock.monotonicMs();
    const sinceMs = this.#withoutPodsMs.get(id) ?? nowMs;
    this.#withoutPodsMs.set(id, sinceMs);
    if (nowMs - sinceMs < lingerMs || countMessages(bridge) > 0) return { againMs: backlogCheckMs };
    const isEmpty = (await this.#closeBridge(id)) === 0;
    if (!isEmpty) return { againMs: 0 };
    await this.#directories.writeRecord(id, { isIdle: true, hasNoParked: true });
    return {};
  }

  async #removeBridge(id: string): Promise<Outcome> {
    const { reporter } = this.#options;
    const record = this.#directories.records.get(id);
    const count = record?.isIdle ? 0 : await this.#closeBridge(id);
    await this.#directories.remove(id, { isEmpty: count === 0 });
    if (count === 0) return {};
    const trashId = await this.#directories.findInTrash(id);
    if (trashId === undefined) return {};
    const message =
      `the MqttBridge ${formatBridgeName(id)} was deleted with ${count ?? "an unknown number of"} unsent messages, by a user or by a restore. ` +
      `They are in the trash for a week: once the bridge exists again, \`bramble volume trash restore ${trashId}\` gives them to it`;
    reporter.events.recordForSubject(reporter.ownNode, "Warning", "BacklogInTrash", message);
    return {};
  }

  /** Closes a bridge, and returns the number of messages that it has left; undefined if it did not run. */
  async #closeBridge(id: string): Promise<number | undefined> {
    const bridge = this.#running.get(id);
    this.#running.delete(id);
    this.#withoutPodsMs.delete(id);
    await bridge?.close();
    // Counted after closing, because clients may publish until then.
    return bridge && countMessages(bridge);
  }

  #publishEndpoints(): void {
    const endpoints = new Map<string, BoardEndpoint>();
    for (const [id, { order, listener }] of this.#running) {
      const { address } = listener;
      if (order.clusterIP !== undefined && address !== undefined) endpoints.set(formatBridgeName(id), address);
    }
    this.#options.agent.setBoardEndpoints(endpoints);
  }

  #reportBridges(): Outcome {
    const { node, desired, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#drain.follow(desired.slice.value.view.node(node), nowMs);
    const entries = Array.from(this.#directories.records, ([id, { isIdle }]) => ({
      id,
      isIdle,
      drain: this.#drain.isAsked ? this.#drain.answer(id, this.#running.get(id)?.readFigures(), nowMs) : undefined,
    }));
    const text = entries.length === 0 ? "" : bridgesReport.text(entries.sort((a, b) => (a.id < b.id ? -1 : 1)));
    if (text !== this.#reported) this.#options.reporter.node.annotate({ [bridgesReport.key]: text });
    this.#reported = text;
    const owesAnswer = this.#drain.isAsked && entries.some(({ id, drain }) => this.#running.has(id) && !drain);
    return owesAnswer ? { againMs: drainCheckMs } : {};
  }
}

function countMessages(bridge: RunningBridge): number {
  const { backlogMessages, waitingCommands } = bridge.readFigures();
  return backlogMessages + waitingCommands;
}

/** Returns `<namespace>/<name>`, which is also the key of the bridge's Service. */
function formatBridgeName(id: string): string {
  const { namespace, name } = parseBridgeId(id);
  return `${namespace}/${name}`;
}

function describeFailure(message: string): Fault {
  return { reason: "BridgeFailed", message, remedy: "see bramble doctor on the board", condition: "Degraded" };
}

function describeMissingOrder(id: string): Fault {
  return {
    reason: "BacklogNotSent",
    message: `stored messages of the MqttBridge ${formatBridgeName(id)} may be waiting, because the board does not get this bridge`,
    remedy: "run a pod of its namespace on this board, or delete the bridge",
    condition: "Degraded",
  };
}
