/** The additions of this capability to the API server. */

import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { networkRequest } from "../contract/networks.ts";
import { containerWaitsFeature } from "./container-waits-feature.ts";
import { fleetFilesFeatures } from "./fleet-files-features.ts";
import { grantNetworks } from "./networks/grant-networks.ts";
import { refusePartialUndo } from "./refuse-partial-undo.ts";

export const composeApiPlugin: ApiPlugin = {
  features: [
    containerWaitsFeature,
    ...fleetFilesFeatures,
    {
      name: "stops and restarts of Compose services",
      needs: "PerBoardClaims",
      onOlderBoards: "the containers run on there",
      isUsedBy: (object) => (containerOrderAnnotation.read(object).value?.action ?? "start") !== "start",
    },
    {
      name: "services in the network of another project's container",
      needs: "ComposeForeignNetworks",
      onOlderBoards: "such a service has no network there",
      isUsedBy: (object) => networkRequest.read(object).value?.networkOf !== undefined,
    },
    {
      name: "Compose services of one name in one namespace",
      needs: "ComposeRenamedServices",
      onOlderBoards: "that name resolves to the first project's service there",
      isUsedBy: (object) => networkRequest.read(object).value?.isRenamed === true,
    },
  ],
  admission: { afterDefaults: [grantNetworks, refusePartialUndo] },
};
