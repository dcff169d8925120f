import { isKubeletBefore } from "#api/release-version.ts";

/** The first release whose boards can fetch a release through a voter. */
const firstWithRelay = "0.9.0";

/** Whether a board is too old even for the exchange with returning boards. */
export function needsInstaller(kubeletVersion: string): boolean {
  return isKubeletBefore(kubeletVersion, firstWithRelay);
}
