/** Adds Devices to the agent. Their code is loaded when the board gets its first Device, or a pod requests one. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { Lazy } from "#lib/lazy.ts";
import { memoize } from "#lib/memoize.ts";
import { hostPathDeviceWarnings } from "../contract/host-path-devices.ts";
import { devicesOfContainer, devicesOfPod } from "../contract/pod-devices.ts";
import type { DeviceFiles } from "./ports.ts";

const requestsDevices: (pod: Pod) => boolean = memoize((pod) => devicesOfPod(pod.spec).length > 0);

export function devicesExtension(host: ExtensionHost, loadFiles: () => Promise<DeviceFiles>): AgentExtension {
  const { board, context, wake } = host;
  const work = new Lazy(async () => {
    const [{ DeviceWork }, files] = await Promise.all([import("./device-work.ts"), loadFiles()]);
    return new DeviceWork({ ...board, podsDirectory: context.podsDirectory, runtime: context.runtime, wake }, files);
  });
  board.desired.followSlice(({ objects }) => {
    if (work.started === undefined && !objects.some(({ kind }) => kind === "Device"))
      board.reporter.node.setResources({});
    else work.get().then((devices) => devices.sliceChanged(), board.onError);
  });
  return {
    judge: (pod, observed) =>
      requestsDevices(pod) ? work.get().then((devices) => devices.checkContainers(pod, observed)) : undefined,
    async prepareContainer({ pod, container }) {
      if (devicesOfContainer(container).length > 0) return (await work.get()).prepareDevices(pod, container);
      for (const message of hostPathDeviceWarnings(pod.spec, container))
        context.events.record(pod, "Warning", "DeviceNotAccessible", message, container.name);
      return undefined;
    },
    podGone: (uid) => void work.started?.then((devices) => devices.forget(uid), board.onError),
    stop: () => work.stop(),
  };
}
