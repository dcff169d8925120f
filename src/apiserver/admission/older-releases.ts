/** In a fleet with mixed releases, refuses objects that an older voter would mishandle, and warns of older boards. */

import { ApiError } from "#api/api-error.ts";
import {
  type FeatureName,
  firstReleases,
  programLacks,
  programOf,
  type ReportedProgram,
} from "#api/declared-features.ts";
import { isNode } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Member } from "#replication/ports.ts";
import type { StoreReader } from "#store/types.ts";
import { readVoterOnly } from "../joining/read-voter-only.ts";
import { decodeObject } from "../storage/object-codec.ts";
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
  const voters = await readVoterPrograms(context.fleet.reader, context.members());
  for (const { name: feature, needs, onOlderBoards } of features) {
    const requirement = `${feature} need release ${firstReleases[needs]} or newer`;
    const older = listOlderMachines(needs, voters);
    if (older !== undefined)
      throw ApiError.forbidden(resource, name, `${requirement} on every voter: first upgrade ${older}`);
    if (onOlderBoards === undefined) continue;
    const boards = listOlderMachines(needs, await boardPrograms(context));
    if (boards !== undefined) warn(`${requirement}: upgrade ${boards}; until then, ${onOlderBoards}`);
  }
  return former !== undefined && listOlderMachines(formerTemplates.unless, voters) !== undefined ? former : object;
}

type Programs = readonly (readonly [machine: string, program: ReportedProgram])[];

/** Lists the machines that lack a feature, for a message; undefined if there are none. */
function listOlderMachines(feature: FeatureName, programs: Programs): string | undefined {
  const names = programs.flatMap(([name, program]) => (programLacks(program, feature) ? name : []));
  const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : "";
  return names.length === 0 ? undefined : `${names.sort().slice(0, namesMax).join(", ")}${more}`;
}

export function readVoterPrograms(reader: StoreReader, members: readonly Member[]): Promise<Programs> {
  return Promise.all(
    members.map(async (member) => {
      const node = await reader.get(objectKey(nodeResource, { name: member.node }));
      const program = node
        ? nodeProgram(decodeObject(node.value, node.modRevision))
        : await readVoterOnly(reader, member);
      return [member.node, program ?? {}] as const;
    }),
  );
}

async function boardPrograms({ fleet }: AdmissionContext): Promise<Programs> {
  const nodes = await readCollection(fleet, nodeResource, undefined);
  return nodes.map(({ object }) => [object.metadata.name, nodeProgram(object)]);
}

function nodeProgram(node: ApiObject): ReportedProgram {
  return isNode(node) ? programOf(node) : {};
}
