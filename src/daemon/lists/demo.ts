/** What runs in `bramble demo`. Nothing here may start a program, open a connection, or use a path of the machine. */

import { applicationsLeader } from "#capabilities/applications/leader/reconcile.ts";
import { boardJobsPart } from "#capabilities/board-jobs/linux/board-jobs-part.ts";
import { composeLeader } from "#capabilities/compose/leader/compose-leader.ts";
import { composeNetworksLeader } from "#capabilities/compose/leader/networks/networks-leader.ts";
import { composePart } from "#capabilities/compose/linux/compose-part.ts";
import { explainLimit } from "#capabilities/demo/contract/explain-limit.ts";
import type { DemoMachinery } from "#capabilities/demo/linux/demo-machinery.ts";
import { createHistoryPart } from "#capabilities/history/linux/history-part.ts";
import { noRegistry } from "#capabilities/images/leader/image-pinner.ts";
import { imageSlices } from "#capabilities/images/leader/image-slices.ts";
import { imagesLeader } from "#capabilities/images/leader/images-leader.ts";
import { OrderError } from "#capabilities/ingress/leader/certificates/certificate-authority.ts";
import { acmeIngressLeader } from "#capabilities/ingress/linux/acme-leader.ts";
import { namesLeader } from "#capabilities/names/leader/names-leader.ts";
import { rolloutsLeader } from "#capabilities/rollouts/leader/rollouts-leader.ts";
import { rolloutsPart } from "#capabilities/rollouts/linux/rollouts-part.ts";
import { awayLeader } from "#capabilities/sites/leader/away/away-leader.ts";
import { createTheftFinder } from "#capabilities/theft/leader/stolen-revisions.ts";
import { updatesLeader } from "#capabilities/updates/leader/updates-leader.ts";
import { volumesLeader } from "#capabilities/volumes/leader/volumes-leader.ts";
import { createClaimsPart } from "#capabilities/volumes/linux/claims-part.ts";
import { volumesPart } from "#capabilities/volumes/linux/volumes-part.ts";
import { createFormerFoldersPart } from "#migrations/per-board-claims/former-folders-part.ts";
import { openAgentLink } from "../board/agent-link.ts";
import { foundingFiles } from "../commands/founding-files.ts";
import { newVoterId } from "../commands/new-board.ts";
import { startVoter } from "../voter/start-voter.ts";
import { registryImageSlices, sliceExtensions } from "./slices.ts";
import { volumeAdditions } from "./volume-additions.ts";

export const demoMachinery: DemoMachinery = {
  foundingFiles,
  newVoterId,
  startVoter,
  openAgentLink,
  boardParts: (system) => [
    createClaimsPart(system),
    volumesPart,
    createFormerFoldersPart(async () => []),
    composePart,
    rolloutsPart,
    boardJobsPart,
    createHistoryPart(async () => 0),
  ],
  leaderExtensions: (node) => [
    (leader) => rolloutsLeader(leader, createTheftFinder(leader.informers)),
    composeLeader,
    composeNetworksLeader,
    namesLeader,
    (leader) => acmeIngressLeader(leader, { order: () => Promise.reject(new OrderError(explainLimit("order one"))) }),
    (leader) => volumesLeader(leader, volumeAdditions),
    (leader) => imagesLeader(leader, noRegistry),
    (leader) => updatesLeader(leader, () => Promise.reject(new Error(explainLimit("ask a registry")))),
    (leader) => awayLeader(leader, node),
    applicationsLeader,
  ],
  sliceExtensions: sliceExtensions.map((extension) =>
    extension === registryImageSlices ? (context) => imageSlices(context, noRegistry) : extension,
  ),
};
