/**
 * Keeps the kernel's rules up to date with the Services of this board, element by element. The table outlives the
 * process: the next one compares it with the Services and corrects the difference.
 */

import type { HostPort } from "#api/kinds/host-ports.ts";
import { type BoardService, type BoardServiceChange, isPublicService } from "#api/services/board-service.ts";
import { hostPortsMax } from "#api/services/port-limits.ts";
import { messageOf } from "#lib/errors.ts";
import { isPrivate } from "#lib/ipv4.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { type Difference, ElementLedger } from "../element-table/element-ledger.ts";
import { type Elements, TableMismatch, tryTableChange } from "../element-table/ports.ts";
import { RulesRefused, refusalFaults } from "../kernel-support/ports.ts";
import { type Links, type NetworkProbes, rulesProbeMs, stepMsMax } from "../ports.ts";
import { FeatureUse, type FeatureUseOptions } from "./feature-use.ts";
import { fixedAddressFeatureUse, hostPortFeatureUse, serviceFeatureUse } from "./feature-users.ts";
import type { ForwardingRules } from "./forwarding-rules.ts";
import type { Connections, ServiceTable, StaleFlow } from "./ports.ts";
import type { ServiceFeatures } from "./service-features.ts";
import { goneEndpoints, staleFlows } from "./stale-flows.ts";
import { declareChains, fullTableShape, neededChainNames, type ShapeRequest } from "./table-shape.ts";

export interface ServiceRulesOptions extends ForwardingRules, FeatureUseOptions, PartContext {
  readonly table: ServiceTable;
  readonly connections: Connections;
  readonly links: Pick<Links, "addresses">;
  readonly probes: Pick<NetworkProbes, "hasRules">;
}

export interface PodAddress {
  readonly namespace?: string | undefined;
  readonly address: string;
}

const notUpdated: Fault = {
  reason: "ServicesNotUpdated",
  message: "changes of Services do not take effect",
  remedy: "see bramble doctor on the board",
  condition: "NetworkUnavailable",
};
/** The maps that have elements as soon as any Service has an endpoint. */
const mapsInUse = ["addresses", "pools", "endpoint-0"];

export class ServiceRules {
  readonly #options: ServiceRulesOptions;
  #forwarding: ForwardingRules;
  readonly #ledger = new ElementLedger();
  readonly #features: FeatureUse;
  /** The Services with fixed addresses, by key. Their elements depend on the board's pods. */
  readonly #fixed = new Map<string, BoardService>();
  /** The Services that answer at all addresses of this board, by key, and those addresses apart from the first. */
  readonly #everywhere = new Map<string, BoardService>();
  #furtherAddresses: readonly string[] | undefined;
  /** The board's pods, by uid. */
  readonly #pods = new Map<string, PodAddress>();
  /** Connections that wait to be closed, one by one. Changes do not wait for that: new connections use the new rules. */
  readonly #stale = new Map<string, StaleFlow>();
  #cutting: Promise<void> | undefined;
  /** Chains that this process has written. */
  #written = new Set<string>();
  /** The features that this process has written. */
  #declared: ServiceFeatures = new Set();
  #ranges: ShapeRequest | undefined;
  /** Set while the kernel refuses even the table without features. That is tried again at the next check. */
  #refusal: RulesRefused | undefined;
  #isKnown = false;
  /** Whether the kernel's table is expected to match what this process has written. */
  #isCompared = false;
  #isCheckDue = false;
  readonly #loop: PartLoop;

  constructor(options: ServiceRulesOptions) {
    this.#options = options;
    this.#forwarding = options;
    this.#features = new FeatureUse(options, (owner, elements) => this.#ledger.setWanted(owner, elements));
    const removed = "another program removed the rules of Services";
    this.#loop = new PartLoop(
      {
        name: "services",
        failure: notUpdated,
        reconcileMsMax: stepMsMax,
        reconcile: (damage) => this.#reconcile(damage),
        probe: {
          everyMs: rulesProbeMs,
          run: async () => (!this.#isCompared || (await options.probes.hasRules("services")) ? undefined : removed),
        },
      },
      options,
    );
  }

  /** The first change contains all Services; until then the rules of an earlier process stay. Never throws. */
  update({ upserts, removes }: BoardServiceChange): void {
    for (const key of removes) {
      this.#fixed.delete(key);
      this.#everywhere.delete(key);
      this.#features.set(key, undefined);
    }
    for (const service of upserts) {
      const key = `${service.namespace}/${service.name}`;
      this.#setService(key, service);
      for (const [element, holder] of this.#ledger.findConflicts(key)) {
        this.#options.log.warn("two Services ask for the same address and port", { service: key, holder, element });
      }
    }
    this.#isKnown = true;
    this.#loop.wake();
  }

  /** Lets a pod of this board reach the fixed addresses of its namespace. `pod` is undefined if it is gone. */
  setPod(uid: string, pod: PodAddress | undefined): void {
    const namespace = (pod ?? this.#pods.get(uid))?.namespace;
    if (pod === undefined) this.#pods.delete(uid);
    else this.#pods.set(uid, pod);
    for (const [key, service] of this.#fixed) if (service.namespace === namespace) this.#setService(key, service);
    this.#loop.wake();
  }

  /** Sets the addresses of all boards and voters. Never throws. */
  setBoardAddresses(boardAddresses: ReadonlySet<string>): void {
    if (boardAddresses.symmetricDifference(this.#forwarding.boardAddresses).size === 0) return;
    this.#forwarding = { ...this.#forwarding, boardAddresses };
    this.#features.recomputeElements();
    this.#loop.wake();
  }

  /** To be called when `portGate` has changed a grant. */
  applyPortGrants(): void {
    this.#features.recomputeElements();
    this.#loop.wake();
  }

  /**
   * Routes these host ports to a pod of this board, and replaces the pod's earlier ones. Never throws. Returns the
   * ports that the board reserves: a pod on one of them could cut the board off from its fleet or its owner.
   */
  forwardHostPorts(podUid: string, podAddress: string, ports: readonly HostPort[]): readonly number[] {
    const owner = `pod ${podUid}`;
    const routed = ports.filter(({ port }) => !this.#options.keptPorts.has(port)).slice(0, hostPortsMax);
    this.#features.set(owner, hostPortFeatureUse(podUid, podAddress, routed));
    for (const [element, holder] of this.#ledger.findConflicts(owner)) {
      this.#options.log.warn("two pods ask for the same host port", { pod: podUid, holder, element });
    }
    this.#loop.wake();
    return ports.filter((port) => !routed.includes(port)).map(({ port }) => port);
  }

  /** Repairs changes by other programs. To be called once a minute, and when the board's ranges change. */
  checkAndRepair(ranges: ShapeRequest): void {
    this.#ranges = ranges;
    this.#refusal = undefined;
    this.#isCheckDue = true;
    this.#loop.wake();
  }

  /** Stops updating the rules and leaves them in place. */
  async stop(): Promise<void> {
    await this.#loop.stop();
    await this.#cutting;
  }

  #setService(key: string, service: BoardService): void {
    const rules = () => this.#forwarding;
    const isEverywhere = service.isAtAllAddresses && service.loadBalancerIPs.includes(rules().ownAddress ?? "");
    if (isEverywhere) this.#everywhere.set(key, service);
    else this.#everywhere.delete(key);
    if (service.fixedAddresses === undefined) {
      this.#fixed.delete(key);
      // Docker opens a port only on the machine that runs the service, so other boards keep it off their modems.
      const isOpen = isPublicService(service) || service.endpoints.some(({ isLocal }) => isLocal);
      const further = isEverywhere ? this.#furtherAddresses?.filter((address) => isOpen || isPrivate(address)) : [];
      this.#features.set(key, serviceFeatureUse(service, rules, further));
      return;
    }
    const pods = Array.from(this.#pods.values()).filter(({ namespace }) => namespace === service.namespace);
    const neighbours = pods.map(({ address }) => address);
    this.#fixed.set(key, service);
    this.#features.set(key, fixedAddressFeatureUse(service, neighbours, rules));
  }

  async #reconcile(damage: string | undefined): Promise<Outcome> {
    if (this.#ranges === undefined || !this.#isKnown) return {};
    if (this.#refusal !== undefined) throw this.#refusal;
    if (damage !== undefined) this.#isCompared = false;
    const isCheck = this.#isCheckDue;
    this.#isCheckDue = false;
    try {
      if (isCheck) await this.#features.retryRefused();
      if (this.#everywhere.size === 0) this.#furtherAddresses = undefined;
      else if (isCheck || this.#furtherAddresses === undefined) await this.#readFurtherAddresses();
      await this.#features.updateFilter();
      await this.#options.portGate?.settle(this.#features.claims);
      await this.#updateTable(this.#ranges, isCheck);
    } catch (error) {
      this.#isCompared = false;
      if (error instanceof RulesRefused) this.#refusal = error;
      throw error;
    }
    return { faults: refusalFaults(this.#features.refusals) };
  }

  async #readFurtherAddresses(): Promise<void> {
    const { links, ownAddress } = this.#options;
    const further = (await links.addresses())
      .filter(({ link, address }) => link !== "lo" && !link.startsWith("bramble") && address !== ownAddress)
      .map(({ address }) => address);
    if (sameJson(further, this.#furtherAddresses)) return;
    this.#furtherAddresses = further;
    for (const [key, service] of this.#everywhere) this.#setService(key, service);
  }

  async #updateTable(ranges: ShapeRequest, isCheck: boolean): Promise<void> {
    const isDamaged = this.#isCompared && isCheck && !(await tryTableChange(this.#verifyTable(ranges)));
    const hasSameFeatures = this.#features.active.symmetricDifference(this.#declared).size === 0;
    if (this.#isCompared && hasSameFeatures && !isDamaged && (await tryTableChange(this.#applyDifference()))) return;
    await this.#resyncTable(ranges);
    if (isDamaged) this.#options.health.recordRepair("services", "another program changed the rules of Services");
  }

  /** Replaces one element of each map with itself. This changes nothing, but fails if the map was emptied. */
  async #verifyTable(ranges: ShapeRequest): Promise<void> {
    const adds = this.#ledger.sampleElements(mapsInUse);
    const shape = fullTableShape(ranges, this.#declared, this.#written);
    await this.#options.table.apply({ shape, removes: Array.from(adds.keys()), adds });
  }

  async #applyDifference(): Promise<void> {
    const difference = this.#ledger.takeDifference();
    const { removes, adds } = difference;
    if (removes.length + adds.size === 0) return;
    const chains = neededChainNames(adds.values()).difference(this.#written);
    await this.#options.table.apply({ shape: declareChains(chains, this.#declared), removes, adds });
    for (const name of chains) this.#written.add(name);
    await this.#clearStaleConnections(difference, staleFlows(difference, this.#options.isClusterAddress));
  }

  /** Writes all chains and corrects all elements. Established connections are not affected. */
  async #resyncTable(ranges: ShapeRequest): Promise<void> {
    const { table, log } = this.#options;
    this.#isCompared = false;
    const held = await table.read().catch((error: unknown) => {
      log.warn("cannot read the rules of Services, recreating them", { cause: messageOf(error) });
      return undefined;
    });
    const difference = await this.#writeTable(ranges, held);
    this.#isCompared = true;
    const flows = staleFlows(difference, this.#options.isClusterAddress);
    await this.#clearStaleConnections(difference, held === undefined ? [{ type: "withoutService" }] : flows);
    if (held === undefined) return;
    await table.prune(fullTableShape(ranges, this.#declared, this.#written)).catch((error: unknown) => {
      log.warn("cannot delete unused rules of Services", { cause: messageOf(error) });
    });
  }

  /** Writes the table as a difference from `held`, the kernel's elements. Without `held`, replaces the whole table. */
  async #writeTable(ranges: ShapeRequest, held: Elements | undefined): Promise<Difference> {
    const { table, log } = this.#options;
    this.#ledger.setKernelElements(held ?? new Map());
    const difference = this.#ledger.takeDifference();
    this.#declared = this.#features.active;
    this.#written = new Set(neededChainNames(this.#ledger.held.values()));
    const shape = fullTableShape(ranges, this.#declared, this.#written);
    try {
      await table.apply({ ...(held === undefined && { isAnew: true }), shape, ...difference });
    } catch (error) {
      if (!(error instanceof TableMismatch)) throw error;
      if (await this.#features.omitRefusedFeatures()) return this.#writeTable(ranges, held);
      if (held === undefined) throw error;
      log.info("recreating the rules of Services", { cause: error.message });
      await table.apply({ isAnew: true, shape, removes: [], adds: this.#ledger.held });
    }
    return difference;
  }

  /** Removes connection state and session affinity left by older rules. Call it after the rules are updated. */
  async #clearStaleConnections(difference: Difference, flows: readonly StaleFlow[]): Promise<void> {
    const kept = goneEndpoints(difference).filter(({ mark }) => this.#ledger.held.has(`kept ${mark}`));
    for (const flow of flows) this.#stale.set(JSON.stringify(flow), flow);
    this.#cutting ??= this.#closeStaleConnections().finally(() => {
      this.#cutting = undefined;
    });
    if (kept.length > 0) await this.#options.table.releaseClients(kept);
  }

  async #closeStaleConnections(): Promise<void> {
    const { connections, log } = this.#options;
    for (const [key, flow] of this.#stale) {
      this.#stale.delete(key);
      try {
        await connections.cut([flow]);
      } catch (error) {
        log.warn("cannot close old connections of Services, so clients may still use deleted pods", {
          cause: messageOf(error),
        });
      }
    }
  }
}
