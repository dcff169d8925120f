/** The kinds that capabilities add to Kubernetes' kinds, in the order of discovery. */

import type { KindTable } from "#api/kind-table.ts";
import { kubernetesKindsWith } from "#api/resources.ts";
import { backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { boardSettingsResource } from "#capabilities/board-settings/contract/board-settings.ts";
import { mqttBridgeResource } from "#capabilities/bridges/contract/mqtt-bridge.ts";
import { deviceResource } from "#capabilities/devices/contract/device.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { alertReceiverResource } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { telemetryExportResource } from "#capabilities/monitoring/contract/telemetry-export.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { standbyResource } from "#capabilities/sites/contract/standby.ts";
import { manifestSourceResource } from "#capabilities/sources/contract/manifest-source.ts";
import { imageUpdateResource } from "#capabilities/updates/contract/image-update.ts";
import { rebootResource } from "#capabilities/upgrades/contract/reboot.ts";
import { releaseTrustResource } from "#capabilities/upgrades/contract/release-trust.ts";
import { upgradeResource } from "#capabilities/upgrades/contract/upgrade.ts";

export const builtInKinds: KindTable = kubernetesKindsWith([
  alertReceiverResource,
  backupScheduleResource,
  boardJobResource,
  boardSettingsResource,
  deviceResource,
  imagePinResource,
  imageUpdateResource,
  loadedImageResource,
  manifestSourceResource,
  mqttBridgeResource,
  projectResource,
  rebootResource,
  releaseTrustResource,
  rolloutPolicyResource,
  rolloutStateResource,
  standbyResource,
  telemetryExportResource,
  upgradeResource,
]);
