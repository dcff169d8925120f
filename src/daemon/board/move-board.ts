/**
 * Updates the board's own files after a change of its address. The agent and the voter report the new address to the
 * fleet.
 */
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";

/** Writes the new address to the board's files. The identity file is last, so all steps repeat after a power cut. */
export async function moveBoard(directory: FleetDirectory, identity: BoardIdentity, address: string): Promise<void> {
  const { ports, voterId } = identity;
  const former = `${identity.address}:${ports.mqtt}`;
  const present = `${address}:${ports.mqtt}`;
  const text = await directory.readAdminKubeconfig();
  if (text !== undefined) {
    const { certificatePem, keyPem, ...place } = readKubeconfig(text, directory.adminKubeconfigPath);
    const isOwn = place.server === `https://${identity.address}:${ports.api}`;
    if (isOwn && certificatePem !== undefined && keyPem !== undefined) {
      const server = `https://${address}:${ports.api}`;
      await directory.replaceAdminKubeconfig(writeKubeconfig({ ...place, server, certificatePem, keyPem }));
    }
  }
  const { certificatePem } = await directory.readPki();
  await directory.replace(
    {
      ...identity,
      address,
      voters:
        voterId === undefined ? identity.voters : identity.voters.map((each) => (each === former ? present : each)),
      members: identity.members.map((member) => (member.id === voterId ? { ...member, address: present } : member)),
    },
    certificatePem,
  );
}
