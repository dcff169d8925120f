/** Lists the devices that are plugged into a node. The node scans them when this view asks. */
import { z } from "zod";
import type { DashboardExtension } from "../../../dashboard/extension.tsx";
import type { KubeApi } from "../../../dashboard/link/kube-api.ts";
import { useIsAllowed } from "../../../dashboard/parts/actions.tsx";
import { Command } from "../../../dashboard/parts/command.tsx";
import { Nothing } from "../../../dashboard/parts/page.tsx";
import { Answered, useAnswer } from "../../../dashboard/parts/use-answer.tsx";
import {
  boardDevicesSchema,
  devicesPath,
  formatUsbIdentity,
  isWorthListing,
  matchingDeviceNames,
  type NamedDevice,
} from "../contract/board-devices.ts";

export const devicesDashboard: DashboardExtension = { sections: { boardHardware: BoardDevices } };

const everyMs = 10_000;
const answerMsMax = 20_000;

const text = z.string().optional();
const usbSchema = z.object({
  vendor: text,
  product: text,
  serial: text,
  port: text,
  interface: text,
  type: z.string(),
});
const namedSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ usb: usbSchema.optional(), path: text, nodeName: text }),
    }),
  ),
});

/** Renders nothing for users who may not query nodes. */
function BoardDevices({ node }: { readonly node: string }) {
  const isAllowed = useIsAllowed({ verb: "get", group: "", resource: "nodes", subresource: "proxy", name: node });
  if (isAllowed !== true) return null;
  return (
    <section class="card" aria-labelledby="plugged">
      <h2 id="plugged">Devices for pods</h2>
      <PolledDeviceTable node={node} />
    </section>
  );
}

type Row = Awaited<ReturnType<typeof readDevices>>[number];

async function readDevices(api: KubeApi, node: string) {
  const [{ body }, named] = await Promise.all([
    api.request({ method: "GET", path: devicesPath(node), timeoutMs: answerMsMax }),
    readDeviceObjects(api),
  ]);
  const { devices } = boardDevicesSchema.parse(body);
  return devices
    .map((device) => ({ ...device, names: named && matchingDeviceNames(device, node, named) }))
    .filter((device) => device.names?.length || isWorthListing(device, devices));
}

/** Lists the Device objects. Returns undefined if that fails, for example without permission. */
function readDeviceObjects(api: KubeApi): Promise<readonly NamedDevice[] | undefined> {
  return api.request({ method: "GET", path: "/apis/bramble.io/v1/devices" }).then(
    ({ body }) => namedSchema.parse(body).items,
    () => undefined,
  );
}

function PolledDeviceTable({ node }: { readonly node: string }) {
  const answer = useAnswer((api) => readDevices(api, node), node, everyMs);
  return <Answered answer={answer}>{(rows) => <DeviceTable node={node} rows={rows} />}</Answered>;
}

const columns: readonly (readonly [words: string, cell: (row: Row) => string])[] = [
  ["Type", ({ type }) => type],
  ["Name", ({ names }) => names?.join(", ") ?? "unknown"],
  ["Description", ({ description }) => description],
  ["USB", formatUsbIdentity],
];

function DeviceTable({ node, rows }: { readonly node: string; readonly rows: readonly Row[] }) {
  if (rows.length === 0)
    return <Nothing>This node has no USB, serial, GPIO, video, sound or graphics devices.</Nothing>;
  return (
    <>
      <table class="rows listed" aria-label={`Devices of ${node}`}>
        <thead>
          <tr>
            {["Path", ...columns.map(([words]) => words)].map((words) => (
              <th key={words} scope="col">
                {words}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={row.path}>
              <td class="cell-name">
                <strong>{row.path}</strong>
              </td>
              {columns.map(([words, cell]) => (
                <td key={words} data-label={words}>
                  {cell(row) || <span class="nothing">–</span>}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <p class="quiet">Pods can ask for a device once it has a name:</p>
      <Command text={`bramble devices name NAME PATH --board ${node}`} />
    </>
  );
}
