/** The extensions of the public MQTT topics. Problems in `attention`, and added fields, appear in this order. */

import { backupsTelemetry } from "#capabilities/backups/leader/backups-telemetry.ts";
import { runReader } from "#capabilities/board-jobs/contract/run-data.ts";
import { boardSettingsTelemetry } from "#capabilities/board-settings/leader/telemetry/board-settings-telemetry.ts";
import { bridgesTelemetry } from "#capabilities/bridges/leader/bridges-telemetry.ts";
import { composeTelemetry } from "#capabilities/compose/leader/compose-telemetry.ts";
import { devicesTelemetry } from "#capabilities/devices/leader/devices-telemetry.ts";
import { sitesTelemetry } from "#capabilities/ingress/leader/status/sites-telemetry.ts";
import { ingressTelemetry } from "#capabilities/ingress/linux/ingress-telemetry.ts";
import { waitingTelemetry } from "#capabilities/install/leader/waiting-telemetry.ts";
import { monitoringTelemetry } from "#capabilities/monitoring/linux/monitoring-telemetry.ts";
import { rolloutsTelemetry } from "#capabilities/rollouts/leader/rollouts-telemetry.ts";
import { awayTelemetry } from "#capabilities/sites/leader/away/away-telemetry.ts";
import { standbysTelemetry } from "#capabilities/sites/leader/standbys/standbys-telemetry.ts";
import { sourcesTelemetry } from "#capabilities/sources/leader/sources-telemetry.ts";
import { theftTelemetry } from "#capabilities/theft/leader/theft-telemetry.ts";
import { updatesTelemetry } from "#capabilities/updates/leader/updates-telemetry.ts";
import { upgradesTelemetry } from "#capabilities/upgrades/leader/upgrades-telemetry.ts";
import { volumesTelemetry } from "#capabilities/volumes/leader/telemetry/volumes-telemetry.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";

export const telemetryExtensions: readonly TelemetryExtension[] = [
  composeTelemetry,
  rolloutsTelemetry,
  updatesTelemetry,
  volumesTelemetry,
  devicesTelemetry,
  standbysTelemetry,
  bridgesTelemetry,
  sitesTelemetry,
  ingressTelemetry,
  sourcesTelemetry,
  (context) => backupsTelemetry(context, runReader),
  upgradesTelemetry,
  boardSettingsTelemetry,
  theftTelemetry,
  waitingTelemetry,
  monitoringTelemetry,
  // Comes last, because it replaces problems that the others have found.
  awayTelemetry,
];
