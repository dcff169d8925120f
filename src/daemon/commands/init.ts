import { defaultServiceCidr } from "#api/services/service-range.ts";
import { keyringText, newEncryptionKey } from "#apiserver/encryption/keyring.ts";
import type { InitOptions, NewBoard } from "#cli/cli-actions.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { authorityProof } from "#platform/pki/authority-proof.ts";
import { type AuthorityPems, createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { FirstSignIn, LaptopRequest } from "#protocol/first-sign-in.ts";
import { readSharedBroker } from "../board/shared-broker.ts";
import { overlappingNetworks } from "../preflight.ts";
import { foundingFiles } from "./founding-files.ts";
import { hasKeptData } from "./kept-data.ts";
import { describeBoard, type Machine, newVoterId, thisMachine } from "./new-board.ts";

/**
 * Creates a fleet: its CA, this board as its first voter, and the administrator's kubeconfig. Throws `UsageError`, and
 * changes nothing, if a fleet exists already or the directory is not writable.
 */
export async function initFleet(options: InitOptions, machine: Machine = thisMachine): Promise<NewBoard> {
  const { fleet, dataDir, ports, podCidr, serviceCidr, labels, laptop } = options;
  const directory = new FleetDirectory(dataDir);
  await directory.requireEmpty();
  const { node, address } = describeBoard(options, machine);
  const sharedBroker = await readSharedBroker(options);
  const pems = await createFleetAuthority(fleet);
  const founder = {
    fleet,
    node,
    voterId: newVoterId(node),
    address,
    ports,
    podCidr,
    ...(serviceCidr !== undefined && serviceCidr !== defaultServiceCidr && { serviceCidr }),
    ...(sharedBroker !== undefined && { sharedBroker }),
    ...(labels !== undefined && { labels }),
    bootstrap: true,
  };
  const encryptionKeys = keyringText([newEncryptionKey()]);
  const firstSignIn = laptop && (await signLaptopRequest(laptop, fleet, pems));
  const files = await foundingFiles(founder, pems);
  await directory.write({ ...files, caKeyPem: pems.caKeyPem, encryptionKeys, firstSignIn });
  const overlaps = await overlappingNetworks(founder);
  return { fleet, node, address, voter: true, overlaps, ...((await hasKeptData(dataDir)) && { hasKeptData: true }) };
}

/** Signs an administrator certificate for the laptop. Throws `TerminalError` if its request is damaged. */
async function signLaptopRequest(
  { request, secret }: LaptopRequest,
  fleet: string,
  pems: AuthorityPems,
): Promise<FirstSignIn> {
  const certificatePem = await openFleetAuthority(pems).signAdminRequest(request);
  return { fleet, certificatePem, proof: authorityProof(secret, pems.caPem) };
}
