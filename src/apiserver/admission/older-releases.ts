/** In a fleet with mixed releases, refuses objects that an older voter would mishandle, and warns of older boards. */
import { ApiError } from "../../api/api-error.ts";
import { isNode } from "../../api/kinds/kind-guards.ts";
import { nodeResource } from "../../api/kinds/node.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { compareVersions, versionOfKubelet } from "../../api/release-version.ts";
import { readVoterOnly } from "../joining/read-voter-only.ts";
import { objectKey } from "../storage/object-key.ts";
import { readCollection } from "../storage/object-store.ts";
import type { AdmissionContext, MutatingStep, ObjectAdmissionRequest } from "./admission.ts";
import { addedFeatures, type Feature, formerTemplates, kubernetesFeatures } from "./release-features.ts";

const namesMax = 5;

export function checkOlderReleases(ofPlugins: readonly Feature[]): MutatingStep {
  const all = [...ofPlugins, ...kubernetesFeatures];
  return (context, request) => {
    const { resource, subresource, object, oldObject } = request;
    if (subresource !== undefined || resource.isCustom === true) return object;
    const features = addedFeatures(all, object, oldObject);
    const former = formerTemplates.of(object, oldObject);
    if (features.length === 0 && former === undefined) return object;
    return requireFeatureSupport(context, request, features, former);
  };
}

async function requireFeatureSupport(
  context: AdmissionContext,
  { resource, name, object, warn }: ObjectAdmissionRequest,
  features: readonly Feature[],
  former: ApiObject | undefined,
): Promise<ApiObject> {
  const voters = await voterVersions(context);
  for (const { name: feature, since, onOlderBoards } of features) {
    const needs = `${feature} need release ${since} or newer`;
    const older = listOlderMachines(since, voters);
    if (older !== undefined)
      throw ApiError.forbidden(resource, name, `${needs} on every voter: first upgrade ${older}`);
    if (onOlderBoards === undefined) continue;
    const boards = listOlderMachines(since, await boardVersions(context));
    if (boards !== undefined) warn(`${needs}: upgrade ${boards}; until then, ${onOlderBoards}`);
  }
  return former !== undefined && listOlderMachines(formerTemplates.before, voters) !== undefined ? former : object;
}

/** The version of each machine. It is undefined until the machine reports, and then blocks no feature. */
type Versions = readonly (readonly [name: string, version: string | undefined])[];

/** Lists the machines that run an older release, for a message; undefined if there are none. */
function listOlderMachines(release: string, versions: Versions): string | undefined {
  const names = versions.flatMap(([name, version]) =>
    version !== undefined && compareVersions(version, release) < 0 ? name : [],
  );
  const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : "";
  return names.length === 0 ? undefined : `${names.sort().slice(0, namesMax).join(", ")}${more}`;
}

function voterVersions({ fleet, members }: AdmissionContext): Promise<Versions> {
  return Promise.all(
    members().map(async (member) => {
      const node = await fleet.get(objectKey(nodeResource, { name: member.node }));
      const version = node ? nodeVersion(node.object) : (await readVoterOnly(fleet.reader, member))?.version;
      return [member.node, version] as const;
    }),
  );
}

async function boardVersions({ fleet }: AdmissionContext): Promise<Versions> {
  const nodes = await readCollection(fleet, nodeResource, undefined);
  return nodes.map(({ object }) => [object.metadata.name, nodeVersion(object)]);
}

function nodeVersion(node: ApiObject): string | undefined {
  return isNode(node) ? versionOfKubelet(node.status.nodeInfo.kubeletVersion) : undefined;
}
