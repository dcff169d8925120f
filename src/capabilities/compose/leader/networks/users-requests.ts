/**
 * A limited user's Service may ask for a network or container that it has not got. The leader and administrators write
 * such Services too, and restore them. Their rights must not fulfil that request.
 */
import { z } from "zod";
import type { ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { sameJson } from "#lib/same-json.ts";
import { type NetworkGrant, type NetworkRequest, networkGrant, networkRequest } from "../../contract/networks.ts";

const appliedSchema = z.object({ metadata: z.object({ annotations: z.record(z.string(), z.unknown()) }) });

/** Returns the stored grant, if the request is a limited user's, and the sender neither changes nor applies it. */
export function findGrantToKeep(
  { oldObject, applied }: ObjectAdmissionRequest,
  wanted: NetworkRequest,
): NetworkGrant | undefined {
  if (oldObject === undefined || !sameJson(networkRequest.read(oldObject).value, wanted)) return undefined;
  const annotations = appliedSchema.safeParse(applied).data?.metadata.annotations ?? {};
  // A manifest with a grant is a copy of the stored Service, and not the sender's own file.
  if (networkRequest.key in annotations && !(networkGrant.key in annotations)) return undefined;
  const stored = networkGrant.read(oldObject).value;
  return stored?.isByLimitedUser === true ? stored : undefined;
}

/** Returns the grant that a new Service has brought along, if it is a copy of a limited user's, as from a backup. */
export function findCopiedGrant({ object, oldObject }: ObjectAdmissionRequest): NetworkGrant | undefined {
  const copied = oldObject === undefined ? networkGrant.read(object).value : undefined;
  return copied?.isByLimitedUser === true ? copied : undefined;
}

/** Leaves the Service in its own namespace wherever `grant` leads into another one that `copied` did not lead into. */
export function limitToCopiedGrant(
  grant: NetworkGrant,
  copied: NetworkGrant,
  namespaceUid: string | undefined,
  { namespace = "", name, warn }: ObjectAdmissionRequest,
): NetworkGrant {
  const isNew = (place: string, earlier: string | undefined) => place !== namespace && place !== earlier;
  const warnOf = (subject: string, place: string) =>
    warn(
      `the Service ${name} stays outside ${subject} of the namespace ${place}, as before, because a user without a right there asked for it: to join, apply its Compose file with that right`,
    );
  const networks = grant.networks.map((network) => {
    const earlier = copied.networks.find((each) => each.name === network.name);
    if (!isNew(network.namespace, earlier?.namespace)) return network;
    warnOf(`the network ${network.name}`, network.namespace);
    return { name: network.name, namespace, namespaceUid, internal: earlier?.internal ?? false };
  });
  const { containerIn } = grant;
  if (containerIn === undefined || !isNew(containerIn, copied.containerIn))
    return { networks, containerIn, isByLimitedUser: true };
  warnOf("the container", containerIn);
  return { networks, containerIn: namespace, isByLimitedUser: true };
}
