/** Keeps a NetworkPolicy for each Compose service that shares a network with another project or revision. */
import { type NetworkPolicy, networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { sameJson } from "#lib/same-json.ts";
import { formatNetworkKey, projectPolicySuffix } from "../../contract/networks.ts";
import { listMembers, type Member } from "./members.ts";
import { describeMissedNetworks, planSharedNetworks } from "./plan.ts";

const suffix = "-shared-networks";

const replaceSuffix = (key: string, from: string, to: string) => `${key.slice(0, -from.length)}${to}`;
const formatPolicyKey = ({ namespace, app }: Member) => `${namespace}/${app}${suffix}`;
const listPolicyKeys = (service: Service) => listMembers([service]).map(formatPolicyKey);
const listNetworkNames = (service: Service) =>
  listMembers([service]).flatMap(({ networks }) => networks.map(({ name }) => name));

export function sharedNetworksController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const services = informers.for(serviceResource);
  const policies = informers.for(networkPolicyResource);
  const servicesByPolicy = services.cache.indexBy(listPolicyKeys);
  const servicesByNetworkName = services.cache.indexBy(listNetworkNames);
  const recorder = new EventRecorder(context, "shared-networks-controller");
  const findNamesakes = (service: Service) =>
    listNetworkNames(service).flatMap((name) => servicesByNetworkName.get(name));

  /** Plans the member's policy, and reports the networks that it has missed. */
  function planMember(member: Member, own: NetworkPolicy) {
    const namesakes = listMembers(findNamesakes(member.service));
    for (const message of describeMissedNetworks(member, namesakes))
      recorder.record(member.service, { type: "Warning", reason: "NetworkNotShared", message });
    const joined = new Set(member.networks.map(formatNetworkKey));
    const peers = namesakes.filter(({ networks }) => networks.some((each) => joined.has(formatNetworkKey(each))));
    return planSharedNetworks(member, peers, own);
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const [member] = listMembers(servicesByPolicy.get(key)).toSorted((one, other) =>
      one.service.metadata.name.localeCompare(other.service.metadata.name),
    );
    // Only extend the project's own policy. The right to write a Service must not be enough to open or close pods.
    const isolation = policies.cache.get(replaceSuffix(key, suffix, projectPolicySuffix));
    const spec = member && isolation && planMember(member, isolation);
    const stored = policies.cache.get(key);
    const isOwn = stored === undefined || controllerOf(stored)?.kind === serviceResource.kind;
    if (member === undefined || spec === undefined) {
      if (stored !== undefined && isOwn) await client.remove(networkPolicyResource, stored, {}, signal);
      return done;
    }
    const name = `${member.app}${suffix}`;
    if (!isOwn) {
      const message = `Other projects cannot reach this service, because the NetworkPolicy ${name} is not Bramble's: rename that policy`;
      recorder.record(member.service, { type: "Warning", reason: "NetworkNotShared", message });
      return done;
    }
    const ownerReferences = [controllerReference(member.service)];
    const metadata = { ...stored?.metadata, name, namespace: member.namespace, ownerReferences };
    const policy = networkPolicyResource.schema.parse({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata,
      spec,
    });
    if (sameJson([stored?.spec, stored?.metadata.ownerReferences], [policy.spec, ownerReferences])) return done;
    const written = await (stored === undefined
      ? client.create(networkPolicyResource, policy, signal)
      : client.update(networkPolicyResource, policy, signal));
    await policies.whenCaughtUp(written.metadata.resourceVersion, signal);
    return done;
  }

  return defineController(context, {
    name: "shared-networks",
    watches: [
      watch(services, (change) =>
        oldAndNewObjects(change)
          .flatMap((service) => [service, ...findNamesakes(service)])
          .flatMap(listPolicyKeys),
      ),
      watch(policies, ({ key }) => [
        ...(key.endsWith(suffix) ? [key] : []),
        ...(key.endsWith(projectPolicySuffix) ? [replaceSuffix(key, projectPolicySuffix, suffix)] : []),
      ]),
    ],
    reconcile,
  });
}
