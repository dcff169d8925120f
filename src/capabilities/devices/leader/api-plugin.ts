/** The additions of this capability to the API server. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { boardDevicesSchema } from "../contract/board-devices.ts";
import { hostPathDeviceWarnings } from "../contract/host-path-devices.ts";
import { warnOfDevices } from "./warn-of-devices.ts";

export const devicesApiPlugin: ApiPlugin = {
  containerWarnings: hostPathDeviceWarnings,
  admission: { beforeDefaults: [warnOfDevices] },
  boardQueries: { "/devices": { request: { type: "devices" }, answer: boardDevicesSchema, answerMsMax: 15_000 } },
};
