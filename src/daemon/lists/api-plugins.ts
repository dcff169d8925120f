/** The capabilities' additions to the API server. Their warnings and refusals come in this order. */

import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { applicationsApiPlugin } from "#capabilities/applications/leader/keep-deleted.ts";
import { backupsApiPlugin } from "#capabilities/backups/leader/api-plugin.ts";
import { boardJobsApiPlugin } from "#capabilities/board-jobs/leader/api-plugin.ts";
import { boardSettingsApiPlugin } from "#capabilities/board-settings/linux/api-plugin.ts";
import { bridgesApiPlugin } from "#capabilities/bridges/leader/api-plugin.ts";
import { composeApiPlugin } from "#capabilities/compose/leader/api-plugin.ts";
import { devicesApiPlugin } from "#capabilities/devices/leader/api-plugin.ts";
import { chartSettingsApiPlugin } from "#capabilities/history/leader/charts/check-settings.ts";
import { imagesApiPlugin } from "#capabilities/images/leader/api-plugin.ts";
import { ingressApiPlugin } from "#capabilities/ingress/leader/api-plugin.ts";
import { namesApiPlugin } from "#capabilities/names/leader/api-plugin.ts";
import { remoteAccessApiPlugin } from "#capabilities/remote-access/leader/api-plugin.ts";
import { variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import { rolloutsApiPlugin } from "#capabilities/rollouts/leader/api-plugin.ts";
import { awayApiPlugin } from "#capabilities/sites/leader/away/api-plugin.ts";
import { standbysApiPlugin } from "#capabilities/sites/leader/standbys/api-plugin.ts";
import { sourcesApiPlugin } from "#capabilities/sources/leader/api-plugin.ts";
import { updatesApiPlugin } from "#capabilities/updates/leader/api-plugin.ts";
import { upgradesApiPlugin } from "#capabilities/upgrades/leader/api-plugin.ts";
import { volumesApiPlugin } from "#capabilities/volumes/leader/api-plugin.ts";
import { holdSentencesApiPlugin } from "#previous-release/hold-sentences.ts";
import { waitingFeaturesPlugin } from "#previous-release/waiting-features.ts";

export const apiPlugins: readonly ApiPlugin[] = [
  waitingFeaturesPlugin,
  sourcesApiPlugin,
  awayApiPlugin,
  namesApiPlugin,
  ingressApiPlugin,
  devicesApiPlugin,
  remoteAccessApiPlugin,
  imagesApiPlugin(variantBaseName),
  rolloutsApiPlugin,
  updatesApiPlugin,
  upgradesApiPlugin,
  backupsApiPlugin,
  holdSentencesApiPlugin,
  volumesApiPlugin,
  composeApiPlugin,
  standbysApiPlugin,
  bridgesApiPlugin,
  boardJobsApiPlugin,
  boardSettingsApiPlugin,
  chartSettingsApiPlugin,
  applicationsApiPlugin,
];
