/** Warns of pods and workloads that will wait for a Device. They are not refused, because the Device may be applied next. */
import { type Device, deviceResource } from "../../api/kinds/bramble/device.ts";
import type { PodSpec } from "../../api/kinds/pod-spec.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { deviceRefusal } from "../../api/rules/devices/device-access.ts";
import { devicePath, devicePathAnnotation } from "../../api/rules/devices/device-names.ts";
import { devicesOfPod } from "../../api/rules/devices/pod-devices.ts";
import { ownValue } from "../../lib/own-value.ts";
import { readCollection } from "../storage/object-store.ts";
import type { MutatingStep } from "./admission.ts";

/** The built-in kinds hold a pod at one of these places. */
interface Workload {
  readonly metadata?: Pick<ApiObject["metadata"], "annotations">;
  readonly template?: Workload;
  readonly spec?: Partial<Pick<PodSpec, "containers" | "initContainers">> & {
    readonly template?: Workload;
    readonly jobTemplate?: Workload;
    readonly strategy?: { readonly type?: string; readonly rollingUpdate?: { readonly maxUnavailable?: unknown } };
  };
}

export const warnOfDevices: MutatingStep = ({ fleet }, { resource, subresource, object, namespace = "", warn }) => {
  if (subresource !== undefined || resource.isCustom === true) return object;
  const workload = object as Workload;
  const { metadata, spec } = (workload.spec?.jobTemplate ?? workload).spec?.template ?? workload;
  const names = spec?.containers === undefined ? [] : devicesOfPod({ ...spec, containers: spec.containers });
  if (names.length === 0) return object;
  return readCollection(fleet, deviceResource, undefined).then((stored) => {
    for (const name of names) {
      const device = stored.find((found) => found.object.metadata.name === name)?.object as Device | undefined;
      const refusal = deviceRefusal(name, device?.spec, namespace);
      if (refusal !== undefined) warn(`pods wait, because ${refusal}`);
      const path = ownValue(metadata?.annotations, devicePathAnnotation(name));
      const wrong = path === undefined ? undefined : devicePath(path);
      if (wrong !== undefined) warn(`pods wait, because the annotation ${devicePathAnnotation(name)} ${wrong}`);
      if (device?.spec.shared !== true && startsNewPodFirst(workload))
        warn(
          `an update will wait for the Device ${name}, which the old pod still has: set spec.strategy.type to Recreate`,
        );
    }
    return object;
  });
};

function startsNewPodFirst({ spec }: Workload): boolean {
  const unavailable = spec?.strategy?.rollingUpdate?.maxUnavailable;
  return spec?.strategy?.type === "RollingUpdate" && (unavailable === 0 || unavailable === "25%");
}
