/** Adds Compose's annotations to the agent: the user of a container, the `VOLUME`s of its image, and the contents of claims. */

import type { AgentExtension, ExtensionHost } from "../../../agent/extension.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { findCondition } from "../../../api/meta/condition.ts";
import { ownValue } from "../../../lib/own-value.ts";
import { copyAnnotation, fillAnnotation, userAnnotation } from "../contract/annotations.ts";
import { dataLossCondition, imageVolumesAnnotation, imageVolumesKeptCondition } from "../contract/image-volumes.ts";
import { createLifecycleHooks } from "./lifecycle/lifecycle-hooks.ts";
import { UnkeptVolumes } from "./unkept-volumes.ts";

const hasAnnotation = ({ metadata }: Pod, annotation: string): boolean =>
  metadata.annotations?.[annotation] !== undefined;

export function composeExtension({ context }: ExtensionHost): AgentExtension {
  const { runtime, events } = context;
  const lifecycle = createLifecycleHooks(context);
  /** The VOLUMEs without claims, keyed by pod uid. */
  const unkept = new Map<string, UnkeptVolumes>();
  return {
    ...lifecycle.hooks,
    async changeMounts({ pod, container, role, image, context, signal }) {
      if (role !== "app" || !hasAnnotation(pod, imageVolumesAnnotation)) return undefined;
      const { withoutFormerVolumes, imageVolumeMounts } = await import("./image-volume-mounts.ts");
      const changed = withoutFormerVolumes(container, image);
      return { container: changed, mounts: await imageVolumeMounts(pod, changed, image, context, signal) };
    },
    async prepareContainer({ pod, container, image, context, signal }) {
      if (hasAnnotation(pod, fillAnnotation) || hasAnnotation(pod, copyAnnotation)) {
        const { addClaimContents } = await import("./claim-contents.ts");
        await addClaimContents(pod, container, image.id, context, signal);
      }
      return { user: ownValue(pod.metadata.annotations, userAnnotation(container.name)) };
    },
    async podObserved(pod, observed) {
      if (!hasAnnotation(pod, imageVolumesAnnotation)) return;
      const volumes = unkept.get(observed.uid) ?? new UnkeptVolumes();
      unkept.set(observed.uid, volumes);
      await volumes.update(pod, observed, runtime);
    },
    conditions: [
      lifecycle.condition,
      {
        type: imageVolumesKeptCondition,
        isLasting: true,
        of: (pod) => dataLossCondition(pod, unkept.get(pod.metadata.uid ?? "")?.all ?? []),
      },
    ],
    statusChanged(pod, status, before) {
      const message = findCondition(status.conditions, imageVolumesKeptCondition)?.message;
      if (message !== undefined && message !== findCondition(before.conditions, imageVolumesKeptCondition)?.message)
        events.record(pod, "Warning", "ImageVolumeNotKept", message);
    },
    podGone(uid) {
      unkept.delete(uid);
      lifecycle.forget(uid);
    },
  };
}
