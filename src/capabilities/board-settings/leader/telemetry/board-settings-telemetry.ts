/** Adds the problems of BoardSettings. */
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { boardSettingsResource } from "../../contract/board-settings.ts";
import { findSettingsTroubles } from "./settings-troubles.ts";

export const boardSettingsTelemetry: TelemetryExtension = ({ follow }) => {
  const all = follow(boardSettingsResource);
  return {
    findInFleet(found) {
      for (const settings of all.values()) findSettingsTroubles(settings, found);
    },
  };
};
