/** The additions of this capability to the API server. */
import type { ApiPlugin } from "../../../apiserver/api-plugin.ts";
import { containerWaitsFeature } from "./container-waits-feature.ts";

export const composeApiPlugin: ApiPlugin = {
  features: [containerWaitsFeature],
};
