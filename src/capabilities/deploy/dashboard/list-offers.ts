/** Lists the images, devices and boards that the forms offer. Each list is undefined if the user may not see it. */
import { z } from "zod";
import { listObjects } from "#api/requests/plain-objects.ts";
import { shortImageName } from "#api/rules/images/image-name.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { hostnameLabel } from "#capabilities/rollouts/contract/values/variant.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { boardsByName, hidden } from "#dashboard/store.ts";
import type { KnownBoard } from "../contract/placement.ts";

const imageSchema = z.object({ spec: z.object({ image: z.string() }) });
const deviceSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ namespaces: z.array(z.string()) }),
  status: z.object({ nodes: z.array(z.string()).default([]) }).prefault({}),
});
export type OfferedDevice = z.infer<typeof deviceSchema>;

export async function listLoadedImages(api: KubeApi): Promise<readonly string[] | undefined> {
  return (await listItems(api, "loadedimages", imageSchema))?.map(({ spec }) => shortImageName(spec.image)).sort();
}

export function listDevices(api: KubeApi): Promise<readonly OfferedDevice[] | undefined> {
  return listItems(api, "devices", deviceSchema);
}

export function listKnownBoards(devices: readonly OfferedDevice[] | undefined): KnownBoard[] | undefined {
  if (hidden.value.has("nodes") || boardsByName.value.length === 0) return undefined;
  return boardsByName.value.map(({ node, status }) => ({
    name: node,
    labels: { [hostnameLabel]: node, ...status?.labels },
    devices: devices?.filter((device) => device.status.nodes.includes(node)).map(({ metadata }) => metadata.name),
  }));
}

async function listItems<T>(api: KubeApi, resource: string, schema: z.ZodType<T>): Promise<T[] | undefined> {
  const items = await listObjects(api.send, { resource }).catch(ignoreStatus(httpStatus.forbidden));
  return items?.map((item) => schema.parse(item));
}
