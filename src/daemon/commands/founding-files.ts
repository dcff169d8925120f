/** Creates the files of a fleet's first voter, for a new fleet or one restored from a snapshot. */
import { serviceRangeOf } from "#api/services/service-range.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import type { FleetFiles } from "#platform/host/fleet-directory.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { type AuthorityPems, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { VoterId } from "#replication/ports.ts";

type Identity = FleetFiles["identity"];

export interface Founder
  extends Pick<
    Identity,
    "fleet" | "node" | "address" | "ports" | "podCidr" | "serviceCidr" | "sharedBroker" | "labels" | "restoredBackup"
  > {
  readonly voterId: VoterId;
  /** Whether the Raft log starts empty; in a restored fleet it starts from the snapshot. */
  readonly bootstrap: boolean;
}

/** Creates the first voter's identity, its certificate and the administrator's kubeconfig, with new keys. */
export async function foundingFiles(founder: Founder, pems: AuthorityPems): Promise<Omit<FleetFiles, "caKeyPem">> {
  const { fleet, node, address, ports, voterId, serviceCidr } = founder;
  const { caPem } = pems;
  const authority = openFleetAuthority(pems, undefined, undefined, serviceRangeOf(serviceCidr).apiAddress);
  const { keyPem, csrPem } = await createKeyAndCsr(node);
  const certificatePem = await authority.signBoard({ csrPem, node, address, fleet, voter: voterId });
  const broker = `${address}:${ports.mqtt}`;
  return {
    identity: {
      formatVersion: 1,
      ...founder,
      voters: [broker],
      members: [{ id: voterId, node, address: broker, role: "voter" }],
    },
    pki: { caPem, certificatePem: `${certificatePem.trim()}\n${caPem}`, keyPem },
    adminKubeconfig: writeKubeconfig({
      fleet,
      server: `https://${address}:${ports.api}`,
      caPem,
      ...(await authority.signAdmin()),
    }),
  };
}
