/** Finds `hostPath` volumes with device files that a container sees, but cannot open. */
import type { Container } from "#api/kinds/container.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { devicesOfContainer } from "./pod-devices.ts";

/** The device files that the engine lets every container open. */
const openToAll = /^\/dev\/(null|zero|full|u?random|tty|ptmx)$/;

/** Warns of each hostPath device that the container cannot open. Skips containers that request a Device. */
export function hostPathDeviceWarnings({ volumes = [] }: PodSpec, container: Container): readonly string[] {
  return volumes.flatMap(({ name, hostPath }) => {
    if (hostPath?.type !== "CharDevice" && hostPath?.type !== "BlockDevice") return [];
    if (container.securityContext?.privileged === true || devicesOfContainer(container).length > 0) return [];
    if (openToAll.test(hostPath.path) || container.volumeMounts?.some((mount) => mount.name === name) !== true)
      return [];
    return (
      `container ${container.name} cannot open the device of the hostPath volume ${name}, because it is not privileged. ` +
      `Run "bramble devices name NAME PATH", and replace the volume by the limit devices.bramble.io/NAME: 1`
    );
  });
}
