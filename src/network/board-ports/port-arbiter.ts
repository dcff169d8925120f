/** Grants the board's ports to Services and pods unless other programs have them, and reports the conflicts. */
import { z } from "zod";
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import type { TakenPort } from "#api/services/taken-ports.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import type { RefusalSubject } from "../kernel-support/ports.ts";
import type { BoardPort, PortClaim, PortGate, PortGrant } from "../services/port-claims.ts";
import {
  bootMs,
  conflictSchema,
  type PortHolder,
  planConflicts,
  planGrant,
  planIpv6Ports,
  portKey,
  type TimedConflict,
} from "./plan.ts";
import { describeConflicts, listTakenPorts, type PortFinding, toFaults } from "./port-findings.ts";

export interface PortHolders {
  /** Lists the other programs and containers on these ports. `isFresh` forbids reusing the engines' rules as last read. */
  read(ports: readonly BoardPort[], isFresh: boolean): Promise<readonly PortHolder[]>;
}

export interface PortArbiterOptions extends PartContext {
  readonly address: string;
  readonly holders: PortHolders;
  /** The text that `store` got last, from an earlier process. */
  readonly stored: string | undefined;
  /** Called only when the conflicts have changed. */
  readonly store: (text: string) => Promise<void>;
  /** Whether the board has forwarded this claim before it had a record of conflicts. */
  readonly isInherited: (claim: PortClaim) => boolean;
  readonly nameOf: (subject: RefusalSubject) => string;
  readonly onGrants: () => void;
  readonly onIpv6Ports: (ports: readonly BoardPort[]) => void;
  readonly onTakenPorts: (ports: readonly TakenPort[]) => void;
  /** Called once for each new finding. */
  readonly onFinding: (finding: PortFinding) => void;
}

const conflictCheckMs = 15 * pulseMs;
/** Without a conflict, a check only serves to notice and report a program that came later. */
const quietCheckMs = 45 * pulseMs;

const notChecked: Fault = {
  reason: "PortsNotChecked",
  message: "the board cannot check or record which ports other programs have",
  remedy: "see bramble doctor on the board",
  condition: "Degraded",
};

export class PortArbiter implements PortGate {
  readonly #options: PortArbiterOptions;
  readonly #loop: PartLoop;
  #claims: readonly PortClaim[] = [];
  #conflicts: readonly TimedConflict[];
  /** The decided claims, by `claimKey`; undefined if another program has the port. */
  #grants: ReadonlyMap<string, PortGrant | undefined> = new Map();
  #isolatedPods: readonly IsolatedPod[] | undefined;
  #messages: ReadonlySet<string> = new Set();
  #stored: string | undefined;
  #isSettled = false;
  #isFreshDue = true;

  constructor(options: PortArbiterOptions) {
    this.#options = options;
    this.#stored = options.stored;
    const freeAtMs = options.clock.monotonicMs() + bootMs;
    const stored = jsonAs(z.array(conflictSchema), options.stored) ?? [];
    this.#conflicts = stored.map((conflict) => ({ ...conflict, freeAtMs, forgetAtMs: undefined }));
    this.#loop = new PartLoop({ name: "ports", failure: notChecked, reconcile: () => this.#reconcile() }, options);
  }

  async settle(claims: readonly PortClaim[]): Promise<void> {
    const describe = (claim: PortClaim) => `${claim.subject.uid} ${claimKey(claim)}`;
    const isSame = this.#isSettled && sameJson(claims.map(describe), this.#claims.map(describe));
    this.#claims = claims;
    this.#isSettled = true;
    if (isSame) return this.#updateIpv6Ports();
    this.check();
    if (claims.some((claim) => !this.#grants.has(claimKey(claim)))) await this.#loop.whenIdle();
  }

  grantOf(claim: PortClaim): PortGrant | undefined {
    return this.#grants.get(claimKey(claim));
  }

  /** Sets the board's pods that NetworkPolicies select. No port answers over IPv6 before the first call. */
  setIsolatedPods(pods: readonly IsolatedPod[]): void {
    this.#isolatedPods = pods;
    this.#updateIpv6Ports();
  }

  /** Looks for other programs now. */
  check(): void {
    this.#isFreshDue = true;
    if (this.#isSettled) this.#loop.wake();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  async #reconcile(): Promise<Outcome> {
    const { holders, clock } = this.#options;
    const claims = this.#claims;
    const ports = [...claims, ...this.#conflicts];
    const isFresh = this.#isFreshDue;
    this.#isFreshDue = false;
    try {
      this.#decide(claims, ports.length === 0 ? [] : await holders.read(ports, isFresh));
    } catch (error) {
      // Known conflicts stay as they are. Other ports are granted, or this failure would close them all.
      this.#isFreshDue = true;
      this.#grant(claims);
      throw error;
    }
    const faults = this.#report(claims);
    await this.#store();
    if (ports.length === 0) return { faults };
    const everyMs = this.#conflicts.length === 0 ? quietCheckMs : conflictCheckMs;
    const waitsMs = this.#conflicts.map(({ freeAtMs = Number.POSITIVE_INFINITY }) => freeAtMs - clock.monotonicMs());
    return { faults, againMs: Math.max(0, Math.min(msUntilNextInterval(clock, everyMs), ...waitsMs)) };
  }

  #decide(claims: readonly PortClaim[], holders: readonly PortHolder[]): void {
    const { clock, isInherited } = this.#options;
    this.#conflicts = planConflicts({
      claims,
      holders,
      conflicts: this.#conflicts,
      wasForwarded: (claim) =>
        this.#grants.has(claimKey(claim)) ? this.grantOf(claim) !== undefined : isInherited(claim),
      nowMs: clock.monotonicMs(),
    });
    this.#grant(claims);
  }

  #grant(claims: readonly PortClaim[]): void {
    const byPort = Map.groupBy(this.#conflicts, portKey);
    const before = this.#grants;
    this.#grants = new Map(
      claims.map((claim) => [claimKey(claim), planGrant(claim, byPort.get(portKey(claim)) ?? [])]),
    );
    const isChanged = this.#grants.entries().some(([key, grant]) => !sameJson(grant ?? null, before.get(key) ?? null));
    if (isChanged) this.#options.onGrants();
    this.#updateIpv6Ports();
  }

  #updateIpv6Ports(): void {
    if (this.#isolatedPods === undefined) return;
    const decided = this.#claims.filter((claim) => this.#grants.has(claimKey(claim)));
    this.#options.onIpv6Ports(planIpv6Ports(decided, this.#conflicts, this.#isolatedPods, this.#options.address));
  }

  #report(claims: readonly PortClaim[]): readonly Fault[] {
    const { nameOf, onFinding, onTakenPorts } = this.#options;
    const findings = describeConflicts(claims, this.#conflicts, nameOf);
    for (const finding of findings) if (!this.#messages.has(finding.message)) onFinding(finding);
    this.#messages = new Set(findings.map(({ message }) => message));
    onTakenPorts(listTakenPorts(claims, this.#conflicts, this.#options.address));
    return toFaults(findings);
  }

  async #store(): Promise<void> {
    const text = JSON.stringify(this.#conflicts.map((conflict) => conflictSchema.parse(conflict)));
    if (text === this.#stored) return;
    await this.#options.store(text);
    this.#stored = text;
  }
}

function claimKey(claim: PortClaim): string {
  return `${claim.address ?? "*"} ${portKey(claim)}`;
}
