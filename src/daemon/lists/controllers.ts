/** The controllers, hooks and scheduling rules that capabilities add to the leader. */

import { applicationsLeader } from "#capabilities/applications/leader/reconcile.ts";
import { backupsLeader } from "#capabilities/backups/linux/backups-leader.ts";
import { runReader } from "#capabilities/board-jobs/contract/run-data.ts";
import { boardSettingsLeader, createTrialCheck } from "#capabilities/board-settings/leader/reconcile.ts";
import { bridgesLeader } from "#capabilities/bridges/leader/reconcile.ts";
import { composeLeader } from "#capabilities/compose/leader/compose-leader.ts";
import { composeNetworksLeader } from "#capabilities/compose/leader/networks/networks-leader.ts";
import { devicesLeader } from "#capabilities/devices/leader/devices-leader.ts";
import { imagesLeader } from "#capabilities/images/leader/images-leader.ts";
import { createImageLookUp, createRegistryOpener } from "#capabilities/images/linux/look-up-image.ts";
import { acmeIngressLeader } from "#capabilities/ingress/linux/acme-leader.ts";
import { namesLeader } from "#capabilities/names/leader/names-leader.ts";
import { rolloutsLeader } from "#capabilities/rollouts/leader/rollouts-leader.ts";
import { readBoardSecret } from "#capabilities/rollouts/leader/values/read-board-secret.ts";
import { awayLeader } from "#capabilities/sites/leader/away/away-leader.ts";
import { standbysLeader } from "#capabilities/sites/leader/standbys/standbys-leader.ts";
import { sourcesLeader } from "#capabilities/sources/linux/sources-leader.ts";
import { findRepositoryExposure } from "#capabilities/theft/leader/exposed-repository.ts";
import { createTheftFinder } from "#capabilities/theft/leader/stolen-revisions.ts";
import { theftLeader } from "#capabilities/theft/leader/theft-leader.ts";
import { updatesLeader } from "#capabilities/updates/leader/updates-leader.ts";
import { listVoters, upgradesLeader } from "#capabilities/upgrades/linux/upgrades-leader.ts";
import { volumesLeader } from "#capabilities/volumes/leader/volumes-leader.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import { createFolderTakeover } from "#migrations/per-board-claims/folder-takeover.ts";
import type { Leader } from "#platform/board/leader.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { volumeAdditions } from "./volume-additions.ts";

const openRegistryReader = createRegistryOpener(readBoardSecret);

/** The leader's extensions. A pod that waits for several reasons shows the reason from the first in this list. */
export const leaderExtensions: readonly ((leader: Leader) => ControllerExtension & SchedulerExtension)[] = [
  (leader) => rolloutsLeader(leader, createTheftFinder(leader.informers)),
  (leader) => composeLeader(leader, createFolderTakeover),
  composeNetworksLeader,
  devicesLeader,
  namesLeader,
  acmeIngressLeader,
  (leader) => volumesLeader(leader, volumeAdditions),
  (leader) => imagesLeader(leader, createImageLookUp(readBoardSecret)),
  (leader) => updatesLeader(leader, openRegistryReader),
  sourcesLeader,
  (leader) => backupsLeader(leader, findRepositoryExposure, runReader),
  bridgesLeader,
  (leader) => upgradesLeader(leader, createTrialCheck(leader)),
  (leader) => boardSettingsLeader(leader, () => listVoters(leader)),
  (leader) => awayLeader(leader, leader.board.identity.node),
  theftLeader,
  standbysLeader,
  applicationsLeader,
];
