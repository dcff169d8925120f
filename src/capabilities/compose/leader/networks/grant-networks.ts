/**
 * The admission step that decides to which namespace each network of a Service belongs. Joining a network of another
 * namespace needs a right there. The decision is stored on the Service, so it outlasts the network's owner.
 */
import { ApiError } from "#api/api-error.ts";
import { isService } from "#api/kinds/kind-guards.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { forbidden } from "#api/validation/cause.ts";
import type {
  AdmissionContext,
  AdmissionRequest,
  MutatingStep,
  ObjectAdmissionRequest,
} from "#apiserver/admission/admission.ts";
import { hasRight } from "#apiserver/admission/has-right.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  type GrantedNetwork,
  isNamedAfterNamespace,
  isSharing,
  type Membership,
  type NetworkGrant,
  type NetworkRequest,
  networkGrant,
  networkRequest,
  type RequestedNetwork,
  readMembership,
} from "../../contract/networks.ts";
import { listMembers, type Member } from "./members.ts";
import { findCopiedGrant, findGrantToKeep, limitToCopiedGrant } from "./users-requests.ts";

interface Joining {
  readonly context: AdmissionContext;
  readonly request: AdmissionRequest;
  readonly namespace: string;
  /** The Service's networks before this request. */
  readonly before: Membership | undefined;
  /** Whether the user may create pods only in some namespaces. */
  readonly isLimited: boolean;
  /** All other members in the fleet, the oldest first. */
  readonly others: readonly Member[];
}

export const grantNetworks: MutatingStep = (context, request) => {
  const { object, resource, name } = request;
  if (!isService(object)) return object;
  const { state, value } = networkRequest.read(object);
  if (state === "unreadable") {
    const why = "it is not a valid list of at most 64 networks with 256 names each: apply the Compose file again";
    throw ApiError.invalid(resource, name, [forbidden(`metadata.annotations[${networkRequest.key}]`, why)]);
  }
  if (value !== undefined) return decideGrant(context, request, value).then((grant) => withGrant(object, grant));
  return networkGrant.read(object).state === "absent" ? object : withGrant(object, undefined);
};

function withGrant(service: Service, grant: NetworkGrant | undefined): Service {
  const { [networkGrant.key]: _, ...others } = service.metadata.annotations ?? {};
  return {
    ...service,
    metadata: { ...service.metadata, annotations: { ...others, ...(grant && networkGrant.entry(grant)) } },
  };
}

async function decideGrant(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  wanted: NetworkRequest,
): Promise<NetworkGrant> {
  const kept = findGrantToKeep(request, wanted);
  if (kept !== undefined) return kept;
  const grant = await grantBySendersRights(context, request, wanted);
  const copied = findCopiedGrant(request);
  if (copied === undefined) return grant;
  return limitToCopiedGrant(grant, copied, await readNamespaceUid(context, request.namespace ?? ""), request);
}

async function readNamespaceUid({ fleet }: AdmissionContext, name: string): Promise<string | undefined> {
  return (await fleet.get(objectKey(namespaceResource, { name })))?.object.metadata.uid;
}

async function grantBySendersRights(
  context: AdmissionContext,
  request: AdmissionRequest,
  wanted: NetworkRequest,
): Promise<NetworkGrant> {
  const { namespace = "", oldObject } = request;
  const before = oldObject && readMembership(oldObject.metadata);
  const isUnchanged = oldObject && before && sameJson(networkRequest.read(oldObject).value, wanted);
  const isLimited = !(await mayCreatePods({ context, request }, undefined));
  const concernsOthers = isSharing(wanted) || (isLimited && !isUnchanged);
  const others = concernsOthers ? await readOtherMembers(context, request) : [];
  const joining = { context, request, namespace, others, before, isLimited };
  return {
    networks: await Promise.all(wanted.networks.map((network) => grantNetwork(network, joining))),
    containerIn: wanted.networkOf === undefined ? undefined : await grantContainer(wanted.networkOf, joining),
    isByLimitedUser: isUnchanged ? before.isByLimitedUser : isLimited || undefined,
  };
}

/** Without `namespace`, checks the right for the whole fleet. */
function mayCreatePods({ context, request }: Pick<Joining, "context" | "request">, namespace: string | undefined) {
  return hasRight(context, request, { verb: "create", group: "", resource: "pods", namespace: namespace ?? "" });
}

async function readOtherMembers({ fleet }: AdmissionContext, request: AdmissionRequest): Promise<readonly Member[]> {
  const stored = await readCollection(fleet, serviceResource, undefined);
  const services = stored
    .map(({ object }) => object)
    .filter(isService)
    .filter(({ metadata }) => metadata.namespace !== request.namespace || metadata.name !== request.name);
  const created = ({ metadata }: Service) => metadata.creationTimestamp ?? "";
  return listMembers(services.sort((one, other) => created(one).localeCompare(created(other))));
}

async function grantNetwork(wanted: RequestedNetwork, joining: Joining): Promise<GrantedNetwork> {
  const { name, scope, internal = false } = wanted;
  const isPossible = (each: GrantedNetwork) =>
    each.name === name && (scope !== "project" || each.namespace === joining.namespace);
  const namesakes = joining.others.flatMap((member) =>
    member.networks.filter(isPossible).map((network) => ({ network, member })),
  );
  // A namespace that has entered the network stays in it, and needs no right for its further services.
  const entered =
    joining.before?.networks.find((each) => isPossible(each) && (each.scope === "project") === (scope === "project")) ??
    namesakes.find(({ member }) => member.namespace === joining.namespace)?.network;
  const existing = entered ?? namesakes[0]?.network;
  const namespace = existing?.namespace ?? joining.namespace;
  const declarations = namesakes.flatMap(({ network, member }) =>
    network.scope !== "external" && member.namespace === network.namespace ? network : [],
  );
  const declared = declarations.find((each) => each.namespace === namespace);
  const late = scope === "external" && declared === undefined && (await findLateOwner(name, declarations, joining));
  if (late) return { name, namespace: late.namespace, namespaceUid: late.namespaceUid, internal: late.internal };
  const members = namesakes.filter(({ network }) => network.namespace === namespace);
  const namespaceUid = entered ? entered.namespaceUid : await enterNetwork(name, namespace, members, joining);
  if (scope !== "external") return { name, namespace, namespaceUid, internal };
  return { name, namespace, namespaceUid, internal: (declared ?? existing)?.internal ?? false };
}

/** Checks the rights for a namespace's first service on a network. Returns the uid of the network's namespace. */
async function enterNetwork(
  name: string,
  namespace: string,
  members: readonly { readonly network: GrantedNetwork; readonly member: Member }[],
  joining: Joining,
): Promise<string | undefined> {
  const { context, request } = joining;
  if (namespace !== joining.namespace && !(await mayJoin({ name, namespace }, joining)))
    throw ApiError.forbidden(request.resource, request.name, describeMissingRight(name, namespace));
  const uid = await readNamespaceUid(context, namespace);
  // A new namespace does not inherit the members that joined a deleted one of the same name.
  for (const { member } of members.filter(({ network }) => network.namespaceUid !== uid))
    if (!(await mayCreatePods(joining, member.namespace)))
      throw ApiError.forbidden(
        request.resource,
        request.name,
        `the network ${name} of an earlier namespace ${namespace} still has services in ${member.namespace}, in which you may not create pods: give your network another name`,
      );
  const owners = members.map(({ member }) => member).filter((member) => member.namespace === namespace);
  warnOfLimitedUser(`the network ${name}`, owners, joining);
  return uid;
}

/** Warns an administrator, whose rights let a project join whatever a namespace's user has given the name first. */
function warnOfLimitedUser(subject: string, owners: readonly Member[], { request, isLimited }: Joining): void {
  const owner = owners.find(({ isByLimitedUser }) => isByLimitedUser);
  if (owner !== undefined && !isLimited)
    request.warn(
      `${subject} belongs to a user of the namespace ${owner.namespace}, whose pods then reach every port of your services on it: if you do not mean to share it, use another name`,
    );
}

/**
 * Finds the network of a project that was applied after others had named it as external. It must be named after its
 * namespace: otherwise a user of any namespace could draw running services into a network, by declaring it.
 */
async function findLateOwner(name: string, declarations: readonly GrantedNetwork[], joining: Joining) {
  const owned = declarations.find(isNamedAfterNamespace);
  if (owned !== undefined && (await mayJoin(owned, joining))) return owned;
  if (owned !== undefined) joining.request.warn(describeMissingRight(name, owned.namespace));
  else if (name.endsWith("_default") && declarations.length === 0)
    joining.request.warn(
      `no project has the network ${name} now: apply the project ${name.replace(/_default$/, "")}, and then this one again`,
    );
  return undefined;
}

async function mayJoin({ name, namespace }: Omit<GrantedNetwork, "internal">, { context, request }: Joining) {
  return (
    (await hasRight(context, request, { verb: "create", group: "", resource: "pods", namespace })) ||
    hasRight(context, request, { verb: "use", group: "bramble.io", resource: "networks", namespace, name })
  );
}

function describeMissingRight(name: string, namespace: string): string {
  return `the network ${name} belongs to the namespace ${namespace}, in which you may not create pods: give your network another name, or ask for a Role there with the verb use on networks.bramble.io`;
}

/** Returns the namespace of the container whose network the Service's pod may use. */
async function grantContainer(name: string, joining: Joining): Promise<string> {
  const { request, namespace, before, others } = joining;
  const holders = others.filter(({ containers, networks }) => containers?.includes(name) && networks.length > 0);
  const places = new Set(holders.map((holder) => holder.namespace));
  const granted = before?.networkOf === name ? before.containerIn : undefined;
  const known = [granted, namespace].find((place) => place !== undefined && places.has(place));
  if (known !== undefined) return known;
  const [place, second] = places;
  if (place === undefined) {
    request.warn(
      `no Compose project has a container ${name} with a network, so this service waits: apply that project, and then this one again`,
    );
    return granted ?? namespace;
  }
  const refuse = (why: string) => ApiError.forbidden(request.resource, request.name, why);
  if (second !== undefined)
    throw refuse(
      `the namespaces ${place} and ${second} both have a container ${name}: change the container_name of one`,
    );
  warnOfLimitedUser(`the network of the container ${name}`, holders, joining);
  if (await mayCreatePods(joining, place)) return place;
  throw refuse(
    `the container ${name} is in the namespace ${place}, in which you may not create pods: run that container in your own project`,
  );
}
