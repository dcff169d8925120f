/** The parts of a board. They start in this order and stop in reverse; `startParts` checks their dependencies. */

import { backupsPart, savedPathsPart } from "#capabilities/backups/linux/backups-part.ts";
import { boardJobsPart } from "#capabilities/board-jobs/linux/board-jobs-part.ts";
import { boardSettingsPart } from "#capabilities/board-settings/linux/settings-part.ts";
import { bridgesPart } from "#capabilities/bridges/linux/bridges-part.ts";
import {
  composeNetworkPart,
  composePart,
  dockerResolverPart,
  podNamesPart,
} from "#capabilities/compose/linux/compose-part.ts";
import { devicesPart } from "#capabilities/devices/linux/devices-part.ts";
import { historyPart } from "#capabilities/history/linux/history-part.ts";
import { imagesPart } from "#capabilities/images/linux/images-part.ts";
import { ingressPart } from "#capabilities/ingress/linux/ingress-part.ts";
import { uplinkPart } from "#capabilities/monitoring/linux/uplink-part.ts";
import { namesPart } from "#capabilities/names/linux/names-part.ts";
import { remoteAccessPart } from "#capabilities/remote-access/linux/remote-access-part.ts";
import { rolloutsPart } from "#capabilities/rollouts/linux/rollouts-part.ts";
import { observerPart } from "#capabilities/sites/linux/observer-part.ts";
import { sitesPart } from "#capabilities/sites/linux/sites-part.ts";
import { upgradePart } from "#capabilities/upgrades/linux/upgrade-part.ts";
import { createClaimsPart, linuxClaimsSystem } from "#capabilities/volumes/linux/claims-part.ts";
import { copiesPart } from "#capabilities/volumes/linux/copies-part.ts";
import { volumesPart } from "#capabilities/volumes/linux/volumes-part.ts";
import { migrationPart } from "#migrations/migration-part.ts";
import { formerFoldersPart } from "#migrations/per-board-claims/former-folders-part.ts";
import { takeOverFormerFolder } from "#migrations/per-board-claims/take-over-folder.ts";
import type { BoardPart } from "#platform/board/board-part.ts";
import { oldVotersPart } from "#previous-release/old-voters-part.ts";
import { boardCertificatesPart } from "../board/parts/certificates.ts";
import { boardClockPart } from "../board/parts/clock.ts";
import { connectionTablePart } from "../board/parts/connection-table.ts";
import { firewallPart } from "../board/parts/firewall.ts";
import { formerVotersPart } from "../board/parts/former-voters.ts";
import { hardwarePart } from "../board/parts/hardware.ts";
import { healthRecordPart } from "../board/parts/health-record.ts";
import { homePart, lanSearchPart } from "../board/parts/home.ts";
import { identityPart } from "../board/parts/identity.ts";
import { lanAddressesPart } from "../board/parts/lan-addresses.ts";
import { networkPart } from "../board/parts/network.ts";
import { podsPart } from "../board/parts/pods.ts";
import { programsPart } from "../board/parts/programs.ts";
import { rangesPart } from "../board/parts/ranges.ts";
import { voterNamesPart } from "../board/parts/voter-names.ts";
import { writesPart } from "../board/parts/writes.ts";

/** The agent, and all that must be in place before it starts a pod. */
export const podParts: readonly BoardPart[] = [
  healthRecordPart,
  identityPart,
  networkPart,
  namesPart,
  ingressPart,
  lanAddressesPart,
  uplinkPart,
  createClaimsPart({ ...linuxClaimsSystem, takeOverData: takeOverFormerFolder }),
  imagesPart,
  volumesPart,
  formerFoldersPart,
  backupsPart,
  savedPathsPart,
  bridgesPart,
  remoteAccessPart,
  // Comes first, so that a restart policy overrides its decision to start a container.
  composeNetworkPart,
  composePart,
  podNamesPart,
  dockerResolverPart,
  devicesPart,
  rolloutsPart,
  sitesPart,
  boardJobsPart,
  historyPart,
  writesPart,
  podsPart,
  copiesPart,
];

/** The link, and the parts that no pod waits for. After a boot, a voter starts these and itself after its pods. */
export const laterParts: readonly BoardPart[] = [
  voterNamesPart,
  homePart,
  lanSearchPart,
  formerVotersPart,
  boardCertificatesPart,
  boardClockPart,
  observerPart,
  hardwarePart,
  programsPart,
  firewallPart,
  rangesPart,
  connectionTablePart,
  upgradePart,
  migrationPart,
  oldVotersPart,
  boardSettingsPart,
];
