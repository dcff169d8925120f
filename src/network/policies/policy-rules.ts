/**
 * Keeps the kernel's rules up to date with the NetworkPolicies for this board's pods, element by element. While no
 * policy selects a pod of the board, there is no table.
 */
import type { BoardPolicyChange, IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import type { PolicyPeer } from "#api/rules/network-policy/policy-peers.ts";
import { messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { type Difference, ElementLedger } from "../element-table/element-ledger.ts";
import { type Elements, type TableMap, type TableShape, tryTableChange } from "../element-table/ports.ts";
import { refusalFaults } from "../kernel-support/ports.ts";
import { type NetworkProbes, rulesProbeMs, stepMsMax } from "../ports.ts";
import { FlowCutter } from "./flow-cutter.ts";
import { PolicyChains } from "./policy-chains.ts";
import { peerElements, podElements, requiredSets } from "./policy-elements.ts";
import type { Flows, PodCutoff } from "./ports.ts";
import { policyTableShape } from "./table-shape.ts";
import { UnprotectedPods } from "./unprotected-pods.ts";
import { type PolicyTables, type WrittenPolicies, writePolicyTables } from "./write-policy-tables.ts";

export interface PolicyRulesOptions extends PolicyTables, PartContext {
  /** Called for each isolated pod about once a minute, while the kernel refuses a part of the rules. */
  readonly onRefusal: (podAddress: string, message: string) => void;
  readonly flows: Flows;
  readonly cutoff: PodCutoff;
  readonly probes: Pick<NetworkProbes, "hasRules">;
}

const notEnforced: Fault = {
  reason: "PoliciesNotEnforced",
  message: "changes of NetworkPolicies do not take effect, so the pods that they select are cut off, and new ones wait",
  remedy: "see bramble doctor on the board",
  condition: "Degraded",
};

/** Changes within this interval are applied together, because each update starts a process. */
const applyEveryMs = 100;
/**
 * The table is rebuilt when it has this many unused chains and sets, or this much unused rule text. Nothing else
 * deletes them, and every change of a pod's peers creates a new chain.
 */
const unusedMax = 200;
const unusedCharactersMax = 150_000;

interface Waiter {
  readonly change: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class PolicyRules {
  readonly #options: PolicyRulesOptions;
  readonly #loop: PartLoop;
  readonly #unprotected: UnprotectedPods;
  readonly #cutter: FlowCutter;
  readonly #ledger = new ElementLedger();
  readonly #chains = new PolicyChains();
  readonly #peers = new Map<string, PolicyPeer>();
  #pods: readonly IsolatedPod[] = [];
  /** The sets of peers that the rules use, by name. */
  #sets: ReadonlyMap<string, TableMap> = new Map();
  /** Elements for peers from an earlier process, until a voter has sent the current peers. */
  #earlierPeers: Elements = new Map();
  #isCurrent = false;
  /** The state of the kernel's table; `unknown` after a start and after a failure. */
  #table: "unknown" | "absent" | "written" = "unknown";
  #outcome: WrittenPolicies = { form: "whole", refusals: [] };
  /** Names of the chains and sets in the table. */
  #written: ReadonlySet<string> = new Set();
  /** The total length of the rules in the kernel's table, in characters. */
  #writtenCharacters = 0;
  /** The elements of this board's pods, by address. */
  readonly #podElements = new Map<string, Elements>();
  #isCheckDue = false;
  #hasFailed = false;
  /** True if the table must be rewritten in another form. */
  #isOutdated = false;
  /** Why forbidden connections cannot be ended; undefined if they can. */
  #cutFailure: string | undefined;
  /** The number of changes so far. `#applied` counts those that are in the kernel. */
  #changes = 0;
  #applied = 0;
  #appliedMs = Number.NEGATIVE_INFINITY;
  #cancelApply: (() => void) | undefined;
  #waiters: readonly Waiter[] = [];

  constructor(options: PolicyRulesOptions) {
    this.#options = options;
    const hasTable = () => options.probes.hasRules("policies");
    this.#cutter = new FlowCutter(options.flows, options.clock, (failure) => this.#onCutResult(failure));
    this.#unprotected = new UnprotectedPods({ ...options, hasTable });
    const removed = "another program removed the rules of NetworkPolicies";
    this.#loop = new PartLoop(
      {
        name: "policies",
        failure: notEnforced,
        retryMsMax: 4_000,
        reconcileMsMax: stepMsMax,
        reconcile: (damage) => this.#reconcile(damage),
        probe: {
          everyMs: rulesProbeMs,
          isNeeded: () => this.#table === "written",
          run: async () => (this.#table !== "written" || (await hasTable()) ? undefined : removed),
        },
      },
      options,
    );
  }

  /** Applies a change of the policies, and never throws. Until the first call, the previous process's rules stay. */
  update({ pods, peers, removedPeers, isCurrent }: BoardPolicyChange): void {
    for (const key of removedPeers) {
      this.#peers.delete(key);
      this.#ledger.setWanted(`peer ${key}`, new Map());
    }
    for (const [key, peer] of peers) {
      this.#peers.set(key, peer);
      this.#ledger.setWanted(`peer ${key}`, peerElements(peer, this.#sets));
    }
    if (pods !== undefined) this.#setPods(pods);
    if (isCurrent && !this.#isCurrent) {
      this.#isCurrent = true;
      this.#setEarlierPeers(new Map());
    }
    this.#changes += 1;
    const restMs = this.#appliedMs + applyEveryMs - this.#options.clock.monotonicMs();
    if (restMs <= 0) this.#apply();
    else this.#cancelApply ??= this.#options.clock.after(restMs, () => this.#apply());
  }

  /**
   * Applies all changes so far at once, and resolves when the kernel has them. Rejects if that fails, unless no policy
   * selects the pod with this address.
   */
  async whenApplied(podAddress?: string): Promise<void> {
    const isolated = () => this.#pods.filter(({ address }) => podAddress === undefined || address === podAddress);
    try {
      await this.#whenCurrent();
    } catch (error) {
      if (podAddress === undefined || isolated().length > 0) throw error;
    }
    this.#reportRefusals(isolated());
  }

  #whenCurrent(): Promise<void> {
    if (this.#applied === this.#changes) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiters = [...this.#waiters, { change: this.#changes, resolve, reject }];
      // Apply at once, so that a starting pod does not wait for a batching delay or a back-off.
      if (this.#cancelApply !== undefined || this.#hasFailed) this.#apply();
    });
  }

  /** Repairs changes by other programs. To be called once a minute. */
  check(): void {
    if (this.#pods.length === 0) return;
    this.#isCheckDue = true;
    // Retries cutting connections, because conntrack may have been installed meanwhile.
    if (this.#cutFailure !== undefined) this.#closeForbiddenConnections();
    this.#loop.wake();
  }

  /** Stops updating the rules and leaves them in place. */
  async stop(): Promise<void> {
    if (this.#cancelApply !== undefined) this.#apply();
    await this.#loop.stop();
    await this.#cutter.stop();
    this.#rejectWaiters(new Error("the network is stopping"));
  }

  #apply(): void {
    this.#cancelApply?.();
    this.#cancelApply = undefined;
    this.#loop.wake();
  }

  #setPods(pods: readonly IsolatedPod[]): void {
    const addresses = new Set(pods.map(({ address }) => address));
    for (const { address } of this.#pods) {
      if (addresses.has(address)) continue;
      this.#podElements.delete(address);
      this.#ledger.setWanted(`pod ${address}`, new Map());
    }
    const before = new Set(this.#pods);
    for (const pod of pods) {
      if (before.has(pod)) continue;
      const elements = podElements(pod, this.#chains);
      this.#podElements.set(pod.address, elements);
      this.#ledger.setWanted(`pod ${pod.address}`, elements);
    }
    this.#chains.keepOnlyTargets(this.#podElements.values().flatMap((elements) => elements.values()));
    this.#pods = pods;
    const sets = new Map(requiredSets(pods).map((set) => [set.name, set]));
    const isSame = sets.size === this.#sets.size && Array.from(sets.keys()).every((name) => this.#sets.has(name));
    if (isSame) return;
    this.#sets = sets;
    for (const [key, peer] of this.#peers) this.#ledger.setWanted(`peer ${key}`, peerElements(peer, sets));
    this.#setEarlierPeers(this.#earlierPeers);
  }

  #setEarlierPeers(elements: Elements): void {
    this.#earlierPeers = elements;
    const used = Array.from(elements).filter(([id]) => this.#sets.has(id.slice(0, id.indexOf(" "))));
    this.#ledger.setWanted("earlier process", new Map(used));
  }

  async #reconcile(damage: string | undefined): Promise<Outcome> {
    if (this.#changes === 0) return {};
    if (damage !== undefined) this.#table = "unknown";
    const change = this.#changes;
    const pods = this.#pods;
    this.#hasFailed = false;
    try {
      await this.#updateTable();
      await this.#unprotected.recordWritten(pods);
    } catch (error) {
      this.#table = "unknown";
      await this.#unprotected.handleWriteFailure(this.#pods, messageOf(error));
      this.#hasFailed = true;
      this.#rejectWaiters(error);
      throw error;
    }
    this.#applied = change;
    this.#appliedMs = this.#options.clock.monotonicMs();
    for (const waiter of this.#waiters) if (waiter.change <= change) waiter.resolve();
    this.#waiters = this.#waiters.filter((waiter) => waiter.change > change);
    if (pods.length === 0) return {};
    return {
      faults: [
        ...refusalFaults(this.#outcome.refusals),
        ...(this.#cutFailure === undefined ? [] : [connectionsNotCutFault(this.#cutFailure)]),
      ],
    };
  }

  async #updateTable(): Promise<void> {
    if (this.#pods.length === 0) await this.#removeTable();
    else if (this.#table !== "written" || this.#outcome.form === "closed" || this.#isOutdated)
      await this.#replaceTable();
    // Retries refused rules, because a kernel module may have been installed meanwhile.
    else if (this.#isCheckDue && this.#outcome.refusals.length > 0) await this.#replaceTable();
    else if (this.#isCheckDue && !(await tryTableChange(this.#verifyTable()))) {
      await this.#replaceTable();
      this.#options.health.recordRepair("policies", "another program changed the rules of NetworkPolicies");
    } else if (!(await tryTableChange(this.#applyDifference()))) await this.#replaceTable();
  }

  /** Records whether cutting connections failed. While it fails, the rules check every packet instead. */
  #onCutResult(failure: string | undefined): void {
    const isSame = (failure === undefined) === (this.#cutFailure === undefined);
    this.#cutFailure = failure;
    if (isSame) return;
    this.#isOutdated = true;
    this.#loop.wake();
  }

  async #removeTable(): Promise<void> {
    if (this.#table === "absent") return;
    await removePolicyTables(this.#options);
    this.#table = "absent";
  }

  /** Writes the whole table in one transaction: at first, and after other programs have changed it. */
  async #replaceTable(): Promise<void> {
    const { policyTable, log } = this.#options;
    if (this.#table === "unknown" && !this.#isCurrent) {
      const held = await policyTable.read().catch((error: unknown) => {
        log.warn("cannot read the rules of NetworkPolicies, recreating them", { cause: messageOf(error) });
      });
      this.#setEarlierPeers(new Map(Array.from(held ?? []).filter(([id]) => isPeerElement(id))));
    }
    this.#table = "unknown";
    this.#isOutdated = false;
    this.#ledger.setKernelElements(new Map());
    const { adds } = this.#ledger.takeDifference();
    this.#chains.keepOnlyTargets(adds.values());
    const shape = this.#buildShape({ resets: true });
    const wanted = { pods: this.#pods, elements: adds, shape, silentShape: this.#buildShape({ resets: false }) };
    this.#outcome = await writePolicyTables(this.#options, wanted);
    this.#reportRefusals(this.#pods);
    this.#written = setAndChainNames(shape);
    this.#writtenCharacters = totalRuleLength(shape);
    this.#table = "written";
    this.#isCheckDue = false;
    this.#closeForbiddenConnections();
  }

  async #applyDifference(): Promise<void> {
    const whole = this.#buildShape();
    const hasMuchUnused =
      this.#written.size > setAndChainNames(whole).size + unusedMax ||
      this.#writtenCharacters > totalRuleLength(whole) + unusedCharactersMax;
    if (hasMuchUnused) return this.#replaceTable();
    const difference = this.#ledger.takeDifference();
    const { removes, adds } = difference;
    if (removes.length + adds.size === 0) return;
    const isNew = ({ name }: { readonly name: string }) => !this.#written.has(name);
    const shape = { maps: whole.maps.filter(isNew), chains: whole.chains.filter(isNew) };
    await this.#options.policyTable.apply({ shape, removes, adds });
    this.#written = this.#written.union(setAndChainNames(shape));
    this.#writtenCharacters += totalRuleLength(shape);
    if (mayForbidConnections(difference)) this.#closeForbiddenConnections();
  }

  /** Checks the kernel's table by redeclaring it and rewriting one element per map. That fails if a map was emptied. */
  async #verifyTable(): Promise<void> {
    this.#isCheckDue = false;
    const adds = this.#ledger.sampleElements(["pods", "egress", "ingress"]);
    await this.#options.policyTable.apply({ shape: this.#buildShape(), removes: Array.from(adds.keys()), adds });
  }

  #reportRefusals(pods: readonly IsolatedPod[]): void {
    for (const message of this.#outcome.refusals)
      for (const { address } of pods) this.#options.onRefusal(address, message);
  }

  #buildShape(options = { resets: this.#outcome.form === "whole" }): TableShape {
    const { maps, chains } = policyTableShape({ ...options, rechecks: this.#cutFailure !== undefined });
    return { maps: [...maps, ...this.#sets.values()], chains: [...chains, ...this.#chains.all] };
  }

  #closeForbiddenConnections(): void {
    this.#cutter.cut(() => ({ pods: this.#pods, held: this.#ledger.held }));
  }

  #rejectWaiters(error: unknown): void {
    for (const { reject } of this.#waiters) reject(error);
    this.#waiters = [];
  }
}

/** Removes both NetworkPolicy tables, if they exist. */
export async function removePolicyTables({
  policyTable,
  policyBridgeTable,
}: Pick<PolicyRulesOptions, "policyTable" | "policyBridgeTable">): Promise<void> {
  await policyTable.remove();
  await policyBridgeTable.remove();
}

function connectionsNotCutFault(cause: string): Fault {
  return {
    reason: "ConnectionsNotEnded",
    message: `connections that a new NetworkPolicy forbids hang instead of ending: ${cause}`,
    remedy: "see bramble doctor on the board",
    condition: "Degraded",
  };
}

function setAndChainNames({ maps, chains }: TableShape): ReadonlySet<string> {
  return new Set([...maps, ...chains].map(({ name }) => name));
}

function totalRuleLength({ chains }: TableShape): number {
  return chains.flatMap(({ rules }) => rules).reduce((sum, rule) => sum + rule.length, 0);
}

/** Whether a change may forbid existing connections. Any removal or addition may, except the addition of peers. */
function mayForbidConnections({ removes, adds }: Difference): boolean {
  return removes.length > 0 || !Array.from(adds.keys()).every(isPeerElement);
}

function isPeerElement(id: string): boolean {
  return /^(peers|ports)-/.test(id);
}
