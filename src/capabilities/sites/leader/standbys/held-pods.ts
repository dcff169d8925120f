/** Finds the pods for which a board is the standby. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { type Standby, standbyResource } from "../../contract/standby.ts";

const byStandby = ({ spec }: Standby): readonly string[] => (spec.standby === undefined ? [] : [spec.standby]);

export class HeldPods {
  readonly #pods;
  readonly #orders;
  readonly #ordersByStandby;

  constructor(informers: SharedInformers) {
    this.#pods = informers.for(podResource).cache;
    this.#orders = informers.for(standbyResource).cache;
    this.#ordersByStandby = this.#orders.indexBy(byStandby);
  }

  /** Returns the order's pod; undefined if it is gone, even if another pod has its name now. */
  findPod(order: Standby): Pod | undefined {
    const pod = this.#pods.get(objectKey(order));
    return pod?.metadata.uid === order.spec.podUid ? pod : undefined;
  }

  findOrder(pod: Pod): Standby | undefined {
    const order = this.#orders.get(objectKey(pod));
    return order?.spec.podUid === pod.metadata.uid ? order : undefined;
  }

  /** Lists the pods that the board holds ready. A pod that it has taken over is left out once it is bound there. */
  listOn(board: string): readonly Pod[] {
    return this.#ordersByStandby
      .get(board)
      .flatMap((order) => this.findPod(order) ?? [])
      .filter(({ spec }) => spec.nodeName !== board);
  }

  /** Whether a standby may be running the pod without the fleet's knowledge. */
  mayRunOnStandby(pod: Pod): boolean {
    const standby = this.findOrder(pod)?.spec.standby;
    return standby !== undefined && standby !== pod.spec.nodeName;
  }
}
