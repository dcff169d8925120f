/** Answers the leader's requests to stop pods, and keeps a pod running whose container says "not now" at the last moment. */

import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import { stopRequestAnnotation } from "../../contract/busy/annotations.ts";
import {
  buildMayStopCondition,
  buildPassedTurnCondition,
  isBeingStopped,
  withoutStop,
} from "../../contract/busy/stop-request.ts";
import { withSiblings } from "../pod-groups.ts";
import { AskedPod } from "./asked-pod.ts";

export class StopRequests {
  readonly #host: ExtensionHost;
  readonly #asked = new Map<string, AskedPod>();
  /** The uids of the pods whose stop has begun. */
  readonly #released = new Set<string>();

  constructor(host: ExtensionHost) {
    this.#host = host;
  }

  /** Follows the pods' requests. Returns the view without the deletions that wait for a container's yes. */
  withKeptPods(view: SliceView): SliceView {
    for (const [uid, asked] of this.#asked) {
      if (view.pods.has(uid)) continue;
      asked.end();
      this.#asked.delete(uid);
    }
    for (const [uid, pod] of view.pods) {
      const isNew = pod.metadata.annotations?.[stopRequestAnnotation] !== undefined && !this.#asked.has(uid);
      if (isNew) this.#asked.set(uid, new AskedPod(this.#host, uid, this.#released));
      this.#asked.get(uid)?.update(pod, withSiblings(pod, view.pods));
    }
    const uids = new Set(this.#asked.values().flatMap(({ kept }) => kept));
    for (const uid of this.#released) if (!view.pods.has(uid)) this.#released.delete(uid);
    for (const [uid, pod] of view.pods) if (isBeingStopped(pod) && !uids.has(uid)) this.#released.add(uid);
    const kept = Array.from(view.pods).filter(([uid]) => uids.has(uid));
    if (kept.length === 0) return view;
    return { ...view, pods: new Map([...view.pods, ...kept.map(([uid, pod]) => [uid, withoutStop(pod)] as const)]) };
  }

  conditionFor(uid: string): ReturnType<typeof buildMayStopCondition> | undefined {
    const answer = this.#asked.get(uid)?.answer;
    return answer && buildMayStopCondition(answer);
  }

  passedTurnFor(uid: string): ReturnType<typeof buildPassedTurnCondition> {
    const answer = this.#asked.get(uid)?.answer;
    return answer && buildPassedTurnCondition(answer);
  }

  end(): void {
    for (const asked of this.#asked.values()) asked.end();
  }
}
