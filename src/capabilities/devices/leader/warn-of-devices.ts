/** Warns of pods and workloads that will wait for a Device. They are not refused, because the Device may be applied next. */

import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { MutatingStep } from "#apiserver/admission/admission.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { ownValue } from "#lib/own-value.ts";
import { type Device, deviceResource } from "../contract/device.ts";
import { explainDeviceRefusal } from "../contract/device-access.ts";
import { checkDevicePath, devicePathAnnotation } from "../contract/device-names.ts";
import { devicesOfPod } from "../contract/pod-devices.ts";

/** The places at which a pod or a built-in workload has its pod spec. */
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
      const refusal = explainDeviceRefusal(name, device?.spec, namespace);
      if (refusal !== undefined) warn(`pods wait, because ${refusal}`);
      const path = ownValue(metadata?.annotations, devicePathAnnotation(name));
      const wrong = path === undefined ? undefined : checkDevicePath(path);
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
