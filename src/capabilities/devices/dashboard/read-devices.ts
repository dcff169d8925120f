/** Reads the Devices, and asks boards what is plugged into them. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { errorMessage } from "#dashboard/parts/actions.tsx";
import { inParallel } from "#lib/in-parallel.ts";
import { boardDevicesSchema, devicesPath } from "../contract/board-devices.ts";
import type { Sighting } from "../contract/plan-naming.ts";

export const deviceRights = { group: "bramble.io", resource: "devices" };
export const mayScan = { verb: "get", group: "", resource: "nodes", subresource: "proxy" };

const answerMsMax = 20_000;
const askedAtOnce = 4;

const text = z.string().optional();
const usbSchema = z.object({
  vendor: text,
  product: text,
  serial: text,
  port: text,
  interface: text,
  type: z.string(),
});
const deviceSchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    usb: usbSchema.optional(),
    path: text,
    nodeName: text,
    shared: z.boolean().optional(),
    namespaces: z.array(z.string()),
  }),
  status: z
    .object({
      nodes: z.array(z.string()).default([]),
      conditions: z.array(z.object({ type: z.string(), message: text })).default([]),
    })
    .prefault({}),
});
export type ShownDevice = z.infer<typeof deviceSchema>;

/** Throws `ApiError`. */
export async function listDevices(api: KubeApi): Promise<readonly ShownDevice[]> {
  const { body } = await api.request({ method: "GET", path: apiPath({ resource: "devices" }) });
  return z.object({ items: z.array(deviceSchema) }).parse(body).items;
}

/** Makes the board scan its devices. Throws `ApiError`. */
export async function scanBoard(api: KubeApi, board: string): Promise<readonly Sighting[]> {
  const { body } = await api.request({ method: "GET", path: devicesPath(board), timeoutMs: answerMsMax });
  return boardDevicesSchema.parse(body).devices.map((device) => ({ board, ...device }));
}

export interface Scan {
  readonly sightings: readonly Sighting[];
  /** The error of each board that has not answered. */
  readonly failures: ReadonlyMap<string, string>;
}

/** Leaves some of the browser's six connections to the voter free for other requests. */
export async function scanBoards(api: KubeApi, boards: readonly string[]): Promise<Scan> {
  const answers = new Map<string, readonly Sighting[]>();
  const failures = new Map<string, string>();
  await inParallel(boards, askedAtOnce, async (board) => {
    await scanBoard(api, board).then(
      (found) => answers.set(board, found),
      (error: unknown) => failures.set(board, errorMessage(error)),
    );
  });
  return { sightings: boards.flatMap((board) => answers.get(board) ?? []), failures };
}
