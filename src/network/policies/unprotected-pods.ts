/** Cuts off the pods whose NetworkPolicies are not in force, because nft refuses their rules or cannot be run. */
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { messageOf } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { PodCutoff } from "./ports.ts";

export interface UnprotectedPodsOptions {
  readonly cutoff: PodCutoff;
  /** Whether the kernel still has the table that was written last. */
  readonly hasTable: () => Promise<boolean>;
  readonly onRefusal: (podAddress: string, message: string) => void;
}

export class UnprotectedPods {
  readonly #options: UnprotectedPodsOptions;
  /** The pods and policies that were written last. */
  #protected: readonly IsolatedPod[] = [];
  /** Whether any pods are cut off. `unknown` at the start, because an earlier process may have cut some off. */
  #cutOff: "unknown" | "some" | "none" = "unknown";

  constructor(options: UnprotectedPodsOptions) {
    this.#options = options;
  }

  /** Records that the policies of all isolated pods are now in the kernel. */
  async recordWritten(pods: readonly IsolatedPod[]): Promise<void> {
    this.#protected = pods;
    if (this.#cutOff === "none") return;
    await this.#options.cutoff.set([]).catch((error: unknown) => {
      // Ignore the error unless pods are known to be cut off: the kernel may not support routing rules at all.
      if (this.#cutOff === "some") throw error;
    });
    this.#cutOff = "none";
  }

  /** Call it when the policies of `pods` could not be written. Pods whose earlier rules still apply stay connected. */
  async handleWriteFailure(pods: readonly IsolatedPod[], cause: string): Promise<void> {
    const { cutoff, hasTable, onRefusal } = this.#options;
    if (!(await hasTable())) this.#protected = [];
    const open = pods.filter((pod) => !this.#protected.some((other) => sameJson(other, pod)));
    const effect = await cutoff.set(open).then(
      () => {
        this.#cutOff = "some";
        return "so the pod is cut off from other pods until they can";
      },
      (error: unknown) => `and the pod stays open, because it cannot be cut off either (${messageOf(error)})`,
    );
    for (const { address } of open)
      onRefusal(address, `the pod's NetworkPolicies cannot be enforced, ${effect}: ${cause}`);
  }
}
