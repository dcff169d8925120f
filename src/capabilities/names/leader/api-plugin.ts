/** The additions of this capability to the API server. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { checkFleetNames } from "./check-fleet-names.ts";

export const namesApiPlugin: ApiPlugin = {
  admission: { validate: [checkFleetNames] },
};
