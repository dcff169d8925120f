/** An earlier release would start a VPN's clients before the tunnel is up, so admission refuses that or warns of it. */
import type { Feature } from "#apiserver/admission/release-features.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";

export const containerWaitsFeature: Feature = {
  name: "services that wait for a service whose network they share",
  needs: "ComposeContainerWaits",
  onOlderBoards: "they start at once there, also before a VPN is up",
  isUsedBy: (object) =>
    Object.values(lifecycleAnnotation.read(object).value?.containers ?? {}).some(({ startsAfter = {} }) =>
      Object.entries(startsAfter).some(([name, state]) => !name.includes("/") && state !== "started"),
    ),
};
