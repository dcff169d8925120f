/**
 * Serves the API to pods after a rekey. Most programs read `ca.crt` only once, so pods still get a certificate of the
 * fleet's first CA. A thief may have that CA's key, so pods reach the API only within the mesh.
 */
import { createPublicKey, X509Certificate } from "node:crypto";
import { nodeResource } from "#api/kinds/node.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import type { TlsByAddress } from "#apiserver/http/http-listener.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { ApiServersSource } from "#controllers/kubernetes-service/reconcile.ts";
import { epochMs } from "#lib/dates.ts";
import { OperationalError } from "#lib/errors.ts";
import { includesAddress, parsePrefix } from "#lib/ipv4.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { Board } from "#platform/board/board.ts";
import { openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { authorityDays } from "#platform/pki/validity.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { foundingKeyKey } from "../voter/fleet-key.ts";

/** The voters' addresses in the mesh, as endpoints of the `kubernetes` Service. Voter-only machines have none. */
export function apiServersInMesh(
  onLan: ApiServersSource,
  store: Pick<ReplicatedStore, "members">,
  informers: SharedInformers,
): ApiServersSource {
  const nodes = informers.for(nodeResource);
  const addresses = () =>
    store.members.flatMap(({ node, role }) => {
      const podCidr = role === "voter" ? nodes.cache.get(node)?.spec.podCIDR : undefined;
      return podCidr === undefined ? [] : [gatewayOf(podCidr).address];
    });
  return {
    current: () => ({ ...onLan.current(), addresses: addresses() }),
    onChange(listener) {
      onLan.onChange(listener);
      nodes.onChange(({ key }) => {
        if (store.members.some(({ node }) => node === key)) listener();
      });
    },
  };
}

/** Serves this voter's mesh address with a certificate from the first CA. Client certificates need the current CA. */
export function foundingTlsForPods(board: Board, store: ReplicatedStore, foundingCaPem: string): TlsByAddress {
  const { fleet, node, podCidr, serviceCidr } = board.identity;
  const podRange = parsePrefix(podCidr);
  const endMs = new X509Certificate(foundingCaPem).validToDate.getTime();
  return {
    // No client accepts the first CA after its end. Pods then get the usual certificate, whose CA is in `ca.crt` too.
    applies: (address) =>
      podRange !== undefined && includesAddress(podRange, address) && epochMs(board.environment.clock.now()) < endMs,
    async filesFor(address) {
      const { caPem, keyPem } = board.credentials.current;
      const caKeyPem = (await store.reader.get(foundingKeyKey))?.value;
      if (caKeyPem === undefined) throw new OperationalError("the key of the founding CA is not in the store");
      const authority = openFleetAuthority(
        { caPem: foundingCaPem, caKeyPem },
        () => epochMs(board.environment.clock.now()),
        // A long lifetime, because the certificate is signed once at each start and never renewed.
        authorityDays,
        serviceRangeOf(serviceCidr).apiAddress,
      );
      const certPem = await authority.signBoardKey(createPublicKey(keyPem), {
        fleet,
        node,
        address,
        voter: store.self,
      });
      return { certPem, keyPem, caPem };
    },
  };
}
