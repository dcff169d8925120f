/** A board's hardware, read from the board on demand. */

import { apiPath } from "#api/api-path.ts";
import { type BoardHardware, boardHardwareSchema, formatWifi } from "#protocol/board-hardware.ts";
import type { KubeApi } from "../link/kube-api.ts";
import { useIsAllowed } from "../parts/actions.tsx";
import { Facts } from "../parts/page.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { formatBytes } from "../state/format-values.ts";

const answerMsMax = 35_000;

/** Shows a board's hardware. Renders nothing for users who may not query boards. */
export function Hardware({ node }: { readonly node: string }) {
  const isAllowed = useIsAllowed({ verb: "get", group: "", resource: "nodes", subresource: "proxy", name: node });
  if (isAllowed !== true) return null;
  return (
    <section class="card" aria-labelledby="hardware">
      <h2 id="hardware">Hardware</h2>
      <Asked node={node} />
    </section>
  );
}

function Asked({ node }: { readonly node: string }) {
  const answer = useAnswer((api) => readHardware(api, node), node);
  return <Answered answer={answer}>{(hardware) => <HardwareFacts hardware={hardware} />}</Answered>;
}

async function readHardware(api: KubeApi, node: string): Promise<BoardHardware> {
  const path = apiPath({ resource: "nodes", name: node }, "proxy/hardware");
  return boardHardwareSchema.parse((await api.request({ method: "GET", path, timeoutMs: answerMsMax })).body);
}

function HardwareFacts({ hardware }: { readonly hardware: BoardHardware }) {
  const { model, revision, processor, system, kernel, disks, usb, wifi, notes } = hardware;
  const diskText = ({ name, model, sizeBytes, mounts }: BoardHardware["disks"][number]) =>
    [name, formatBytes(sizeBytes), model, ...mounts].filter(Boolean).join(", ");
  return (
    <>
      <Facts
        facts={[
          ["Model", model || undefined],
          ["Revision", revision || undefined],
          ["Processor", processor],
          ["System", `${system}, ${kernel}`],
          ["Disks", <Lines key="disks" lines={disks.map(diskText)} />],
          ["USB devices", <Lines key="usb" lines={usb.map(({ id, name }) => `${name} (${id})`)} />],
          ["Wi-Fi", <Lines key="wifi" lines={wifi.map(formatWifi)} />],
        ]}
      />
      {notes.map((note) => (
        <p key={note} class="quiet">
          {note}
        </p>
      ))}
    </>
  );
}

function Lines({ lines }: { readonly lines: readonly string[] }) {
  return lines.length === 0 ? <span class="nothing">none</span> : <span class="lines">{lines.join("\n")}</span>;
}
