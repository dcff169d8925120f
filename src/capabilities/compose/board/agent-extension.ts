/** Adds Compose's annotations to the agent: the user, settings and mounts of a container, and the contents of claims. */

import type { AgentContext } from "#agent/agent-context.ts";
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import type { ChangedMounts, StartingContainer } from "#agent/pod/pod-hooks.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { ownValue } from "#lib/own-value.ts";
import { readFormName } from "#migrations/contract/form-labels.ts";
import {
  copyAnnotation,
  engineSettingsKey,
  fileAccessKey,
  fillAnnotation,
  requiredPathsAnnotation,
  tmpfsOptionsKey,
  userAnnotation,
} from "../contract/annotations.ts";
import { dataLossCondition, imageVolumesAnnotation, imageVolumesKeptCondition } from "../contract/image-volumes.ts";
import { addDockerDefaults, mountDockerSign } from "./docker-defaults.ts";
import { createLifecycleHooks } from "./lifecycle/lifecycle-hooks.ts";
import { UnkeptVolumes } from "./unkept-volumes.ts";

const hasAnnotation = ({ metadata }: Pod, annotation: string): boolean =>
  metadata.annotations?.[annotation] !== undefined;

export function composeExtension(host: ExtensionHost): AgentExtension {
  const { context } = host;
  const { runtime, events } = context;
  const lifecycle = createLifecycleHooks(host);
  /** The VOLUMEs without claims, keyed by pod uid. */
  const unkept = new Map<string, UnkeptVolumes>();
  return {
    ...lifecycle.hooks,
    async checkVolumes(pod) {
      if (hasAnnotation(pod, requiredPathsAnnotation))
        await (await import("./required-paths.ts")).requirePaths(pod, context);
    },
    async changeMounts(start) {
      const { pod, context } = start;
      // Copy before the mounts are prepared, because a mount of a single file needs that file.
      if (hasAnnotation(pod, copyAnnotation))
        await (await import("./claim-contents.ts")).copyIntoClaims(pod, start.container, context);
      const volumes = await changeImageVolumeMounts(start);
      const changed = {
        ...volumes,
        mounts: [...volumes.mounts, ...(await mountDockerSign(pod, start.container, context))],
      };
      if (!hasAnnotation(pod, fileAccessKey) && !hasAnnotation(pod, tmpfsOptionsKey)) return changed;
      const { addPrivateMounts } = await import("./private-mounts.ts");
      const { container, mounts } = await addPrivateMounts(pod, changed.container, context);
      return { container, mounts: [...changed.mounts, ...mounts] };
    },
    async prepareContainer({ pod, container, image, context, signal }) {
      if (hasAnnotation(pod, fillAnnotation))
        await (await import("./claim-contents.ts")).fillClaims(pod, container, image.id, context, signal);
      const additions = hasAnnotation(pod, engineSettingsKey(container.name))
        ? (await import("./engine-settings.ts")).readEngineAdditions(pod, container.name)
        : {};
      const user = ownValue(pod.metadata.annotations, userAnnotation(container.name));
      return addDockerDefaults(pod, container, { ...additions, user });
    },
    async podObserved(pod, observed) {
      if (!hasAnnotation(pod, imageVolumesAnnotation) && readFormName(pod) === undefined) return;
      const volumes = unkept.getOrInsertComputed(observed.uid, () => new UnkeptVolumes());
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

async function changeImageVolumeMounts(start: StartingContainer<AgentContext>): Promise<ChangedMounts> {
  const { pod, container, role, image, context, signal } = start;
  if (role !== "app" || !hasAnnotation(pod, imageVolumesAnnotation)) return { container, mounts: [] };
  const { withoutFormerVolumes, imageVolumeMounts } = await import("./image-volume-mounts.ts");
  const changed = withoutFormerVolumes(container, image);
  return { container: changed, mounts: await imageVolumeMounts(pod, changed, image, context, signal) };
}
