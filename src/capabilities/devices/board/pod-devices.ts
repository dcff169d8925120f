/** What pod workers ask about Devices. The code behind it is loaded when the board gets its first Device, or a pod asks for one. */

import type { ObservedPod } from "../../../agent/pod/observed-pod.ts";
import type { RuntimeContainerSpec } from "../../../agent/ports/runtime.ts";
import type { Container } from "../../../api/kinds/container.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { memoize } from "../../../lib/memoize.ts";
import { devicesOfContainer, devicesOfPod } from "../contract/pod-devices.ts";
import type { DeviceGrant, DeviceWork, PodDevicesOptions } from "./device-work.ts";
import type { DeviceVerdicts } from "./verdicts.ts";

export const asksForDevices: (pod: Pod) => boolean = memoize((pod) => devicesOfPod(pod.spec).length > 0);

export function withGrant(spec: RuntimeContainerSpec, grant: DeviceGrant | undefined): RuntimeContainerSpec {
  if (grant === undefined) return spec;
  const { labels, devices = [], security } = spec;
  return {
    ...spec,
    labels: { ...labels, ...grant.labels },
    devices: [...devices, ...grant.devices],
    security: { ...security, groups: [...security.groups, ...grant.groups] },
  };
}

export class PodDevices {
  readonly #options: PodDevicesOptions;
  #work: Promise<DeviceWork> | undefined;

  constructor(options: PodDevicesOptions) {
    this.#options = options;
    options.desired.followSlice(({ objects }) => {
      if (this.#work === undefined && !objects.some(({ kind }) => kind === "Device"))
        options.reporter.node.setDevices({});
      else this.#open().then((work) => work.sliceChanged(), options.onError);
    });
  }

  async judge(pod: Pod, observed: ObservedPod): Promise<DeviceVerdicts> {
    return (await this.#open()).judge(pod, observed);
  }

  /** Undefined for a container that asks for no Device. Throws `StepError` if it cannot have one now. */
  async grant(pod: Pod, container: Container): Promise<DeviceGrant | undefined> {
    return devicesOfContainer(container).length === 0 ? undefined : (await this.#open()).grant(pod, container);
  }

  /** Nothing of the pod is left, so other pods may have its devices. */
  forget(uid: string): void {
    this.#work?.then((work) => work.forget(uid), this.#options.onError);
  }

  async stop(): Promise<void> {
    await (await this.#work)?.stop();
  }

  #open(): Promise<DeviceWork> {
    this.#work ??= Promise.all([import("./device-work.ts"), this.#options.deviceFiles()]).then(
      ([{ DeviceWork }, files]) => new DeviceWork(this.#options, files),
    );
    return this.#work;
  }
}
