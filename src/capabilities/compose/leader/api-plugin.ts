/** The additions of this capability to the API server. */

import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { grantNetworks } from "./networks/grant-networks.ts";
import { refusePartialUndo } from "./refuse-partial-undo.ts";

export const composeApiPlugin: ApiPlugin = {
  admission: { afterDefaults: [grantNetworks, refusePartialUndo] },
};
