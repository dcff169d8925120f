/** Tracks which objects use optional features of the Services' table and which of these the kernel refuses. */
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Elements } from "../element-table/ports.ts";
import { type CheckRules, type RefusalSubject, type ReportRefusal, RulesRefused } from "../kernel-support/ports.ts";
import { describeRefusal, tryRules } from "../kernel-support/try-rules.ts";
import type { ForwardFilter } from "../ports.ts";
import { applyGrants, type PortClaim, type PortGate } from "./port-claims.ts";
import {
  commonFeatures,
  type ServiceFeature,
  type ServiceFeatures,
  serviceFeatureEffects,
} from "./service-features.ts";
import { findRefusedFeatures, sampleServiceRules } from "./service-trial.ts";

/** A Service, or a pod with host ports. */
export interface FeatureUser {
  readonly subject: RefusalSubject;
  readonly features: ServiceFeatures;
  /** Whether clients outside the fleet connect to the object. */
  readonly isExposed: boolean;
  /** The ports that it asks for on the board's own addresses. */
  readonly claims?: readonly PortClaim[];
  elementsWithout(refused: ServiceFeatures): Elements;
  /** Names a requested address or port that the boards reserve for themselves, if any. */
  whyPartlyServed?(): string | undefined;
}

export interface FeatureUseOptions {
  readonly checkRules: CheckRules;
  readonly forwardFilter: Pick<ForwardFilter, "acceptExposed">;
  readonly onRefusal: ReportRefusal;
  readonly log: Logger;
  /** Without a gate, all ports are forwarded. */
  readonly portGate?: PortGate | undefined;
}

export class FeatureUse {
  readonly #options: FeatureUseOptions;
  readonly #want: (owner: string, elements: Elements) => void;
  /** The objects that use optional features or are exposed, by Service key or pod. */
  readonly #users = new Map<string, FeatureUser>();
  /** The message for each refused feature. */
  readonly #refused = new Map<ServiceFeature, string>();
  /** Whether Docker's filter has the rule for exposed objects; undefined if that is to be checked. */
  #isFilterOpen: boolean | undefined;
  #filterRefusal: string | undefined;

  /** `want` is called with an owner's elements, and again when a refusal changes them. */
  constructor(options: FeatureUseOptions, want: (owner: string, elements: Elements) => void) {
    this.#options = options;
    this.#want = want;
  }

  /** The features that should be in the kernel. */
  get active(): ServiceFeatures {
    const active = new Set(commonFeatures);
    for (const { features } of this.#users.values()) for (const feature of features) active.add(feature);
    return active.difference(this.#refused);
  }

  get claims(): readonly PortClaim[] {
    return Array.from(this.#users.values()).flatMap(({ claims = [] }) => claims);
  }

  /** The messages that explain which needed features the kernel refuses. */
  get refusals(): readonly string[] {
    return [...this.#refused.values()];
  }

  /** Sets the features that an owner uses. `user` is undefined if the owner is gone. */
  set(owner: string, user: FeatureUser | undefined): void {
    if (user !== undefined && (user.features.size > 0 || user.isExposed)) this.#users.set(owner, user);
    else this.#users.delete(owner);
    const { portGate } = this.#options;
    const elements: Elements = user?.elementsWithout(new Set(this.#refused.keys())) ?? new Map();
    this.#want(owner, portGate === undefined ? elements : applyGrants(elements, user?.claims ?? [], portGate));
    if (user !== undefined) this.#reportRefusalsOf(user);
  }

  /**
   * To be called when the kernel has refused a change. Leaves out the features that it refuses, and returns whether there
   * are any. Throws `RulesRefused` if it also refuses the table without features.
   */
  async omitRefusedFeatures(): Promise<boolean> {
    const { checkRules, log } = this.#options;
    const { active } = this;
    if ((await checkRules(sampleServiceRules(active))) === undefined) return false;
    const essential = await tryRules(checkRules, sampleServiceRules(new Set()));
    if (essential !== undefined) throw new RulesRefused(`Services do not work: ${describeRefusal(essential)}`);
    const refused = await findRefusedFeatures(checkRules, active);
    for (const [feature, refusal] of refused) {
      const message = `${serviceFeatureEffects[feature]}: ${describeRefusal(refusal)}`;
      log.warn("a feature of Services is disabled on this board", { cause: message });
      this.#refused.set(feature, message);
    }
    this.recomputeElements();
    return refused.size > 0;
  }

  /** Retries the refused features that are in use, because a module may have been installed. */
  async retryRefused(): Promise<void> {
    if (this.#isFilterOpen === true) this.#isFilterOpen = undefined;
    if (this.#refused.size === 0) return;
    for (const feature of Array.from(this.#refused.keys())) {
      const isUsed = commonFeatures.has(feature) || this.#users.values().some(({ features }) => features.has(feature));
      const trial = sampleServiceRules(new Set([...this.active, feature]));
      if (!isUsed || (await this.#options.checkRules(trial)) === undefined) this.#refused.delete(feature);
    }
    this.recomputeElements();
  }

  /** Keeps the rule for exposed objects in Docker's filter while there are any. Never throws. */
  async updateFilter(): Promise<void> {
    const isWanted = this.#users.values().some(({ isExposed }) => isExposed);
    if (isWanted === this.#isFilterOpen) return;
    this.#isFilterOpen = isWanted;
    try {
      await this.#options.forwardFilter.acceptExposed(isWanted);
      this.#filterRefusal = undefined;
    } catch (error) {
      const message = `Docker's packet filter may drop connections from outside the fleet: ${messageOf(error)}`;
      if (message !== this.#filterRefusal)
        this.#options.log.warn("cannot add rules to Docker's packet filter", { cause: message });
      this.#filterRefusal = message;
      for (const { subject, isExposed } of this.#users.values())
        if (isExposed) this.#options.onRefusal(subject, message);
    }
  }

  /** Recomputes the nftables elements of all objects that use optional features or are exposed. */
  recomputeElements(): void {
    for (const [owner, user] of this.#users) this.set(owner, user);
  }

  #reportRefusalsOf({ subject, features, whyPartlyServed }: FeatureUser): void {
    const why = whyPartlyServed?.();
    if (why !== undefined) this.#options.onRefusal(subject, why);
    for (const [feature, message] of this.#refused)
      if (features.has(feature)) this.#options.onRefusal(subject, message);
  }
}
