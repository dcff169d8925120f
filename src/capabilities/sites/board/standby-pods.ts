/** The pods for which this board is the standby, and whether it could take each of them over. */
import type { AgentContext } from "#agent/agent-context.ts";
import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import type { StandbyClaims } from "#capabilities/volumes/contract/standby-claims.ts";
import { bindToStandby, type StandbyOrder } from "../contract/standby-order.ts";
import { StandbyPod, type StandbyProblem } from "./standby-pod.ts";

/** Returns the pod as the board `node` would run it. Undefined unless that board is its standby, and not yet its holder. */
export function findStandbyPod({ metadata, spec }: StandbyOrder, view: SliceView, node: string): Pod | undefined {
  if (spec.standby !== node || view.pods.has(spec.podUid)) return undefined;
  const stored = view.find(podSchema, "Pod", metadata.namespace, metadata.name);
  return stored?.metadata.uid === spec.podUid ? bindToStandby(stored, node) : undefined;
}

export class StandbyPods {
  readonly #host: ExtensionHost;
  readonly #claims: StandbyClaims | undefined;
  readonly #onChange: () => void;
  /** Keyed by pod uid. */
  #pods: ReadonlyMap<string, { readonly pod: Pod; readonly standby: StandbyPod }> = new Map();

  /** `onChange` is called when the result of `findProblem` may have changed because of an image. */
  constructor(host: ExtensionHost, claims: StandbyClaims | undefined, onChange: () => void) {
    this.#host = host;
    this.#claims = claims;
    this.#onChange = onChange;
  }

  get uids(): readonly string[] {
    return Array.from(this.#pods.keys());
  }

  get imageIds(): readonly string[] {
    return Array.from(this.#pods.values()).flatMap(({ standby }) => standby.imageIds);
  }

  findContext(uid: string): AgentContext | undefined {
    return this.#pods.get(uid)?.standby.context;
  }

  /** Follows the slice's orders. Images are fetched only if `hasEngine`. */
  update(orders: readonly StandbyOrder[], hasEngine: boolean): void {
    const { board, context } = this.#host;
    const { view } = board.desired.slice.value;
    const before = this.#pods;
    this.#pods = new Map(
      orders.flatMap((order) => {
        const { podUid } = order.spec;
        const pod = findStandbyPod(order, view, context.node);
        if (pod === undefined) return [];
        const standby = before.get(podUid)?.standby ?? new StandbyPod(context, this.#onChange);
        return [[podUid, { pod, standby }] as const];
      }),
    );
    for (const [uid, { standby }] of before) {
      if (this.#pods.has(uid)) continue;
      if (view.pods.has(uid)) standby.releaseReports();
      standby.end();
    }
    if (hasEngine) for (const { pod, standby } of this.#pods.values()) standby.fetchImages(pod);
  }

  /** Returns why this board could not start the pod now. Undefined if it could, or is not its standby. */
  findProblem(uid: string): StandbyProblem | undefined {
    const { health } = this.#host.board;
    const { pod, standby } = this.#pods.get(uid) ?? {};
    if (pod === undefined) return undefined;
    const fault = health.rows.find(({ condition }) => condition === "Ready");
    if (fault !== undefined) return { reason: "BoardNotReady", message: `the board is not Ready: ${fault.message}` };
    if (this.#host.isOnBoard(uid))
      return { reason: "PodStillEnding", message: "the former containers of the pod are still being removed" };
    return standby?.findImageProblem(pod) ?? this.#claims?.findProblem(pod);
  }

  async checkImages(): Promise<undefined> {
    // An engine that does not answer has a fault of its own.
    await Promise.allSettled(Array.from(this.#pods.values(), ({ standby }) => standby.checkImages()));
  }

  end(): void {
    for (const { standby } of this.#pods.values()) standby.end();
  }
}
