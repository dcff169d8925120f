/** The named devices: where each is plugged in, which applications ask for it, and which are missing. */

import { apiPath } from "#api/api-path.ts";
import type { Template } from "#dashboard/link/list-templates.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ApplicationLink } from "#dashboard/parts/application-link.tsx";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Badge } from "#dashboard/parts/figures.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { formatCount } from "#dashboard/state/format-values.ts";
import { session } from "#dashboard/store.ts";
import { compareNames } from "#lib/by-name.ts";
import { explainDeviceRefusal } from "../contract/device-access.ts";
import { describeDeviceMatch, pluggedCondition } from "../contract/device-match.ts";
import { devicesOfPod } from "../contract/pod-devices.ts";
import { deviceRights, type ShownDevice } from "./read-devices.ts";

interface NamedTableProps {
  readonly devices: readonly ShownDevice[];
  /** Undefined while the applications are unknown. */
  readonly templates: readonly Template[] | undefined;
  readonly onChanged: () => void;
}

const boardsNamedMax = 4;

export function NamedTable({ devices, templates, onChanged }: NamedTableProps) {
  const mayDelete = useIsAllowed({ verb: "delete", ...deviceRights }) === true;
  const requests = (templates ?? []).flatMap(({ place, spec }) => devicesOfPod(spec).map((name) => ({ name, place })));
  const names = [...new Set([...devices.map(({ metadata }) => metadata.name), ...requests.map(({ name }) => name)])];
  if (names.length === 0)
    return <Nothing>No device has a name yet. Name one below, and applications can use it.</Nothing>;
  return (
    <table class="rows listed devices" aria-label="Named devices">
      <ColumnHeads columns={["Name", "Plugged into", "Used by", ...(mayDelete ? ["Actions"] : [])]} />
      <tbody>
        {names.sort(compareNames).map((name) => {
          const device = devices.find(({ metadata }) => metadata.name === name);
          const users = requests.filter((request) => request.name === name);
          return (
            <tr key={name}>
              <td class="cell-name">
                <strong>{name}</strong>
                <div class="quiet">{device && describeDeviceMatch(device.spec)}</div>
              </td>
              <td data-label="Plugged into">
                <Whereabouts device={device} />
              </td>
              <td data-label="Used by">
                {users.length === 0 && <span class="nothing">{templates === undefined ? "unknown" : "–"}</span>}
                {users.map(({ place }) => (
                  <div key={JSON.stringify(place)}>
                    <ApplicationLink place={place} />{" "}
                    {device && explainDeviceRefusal(name, device.spec, place.namespace) !== undefined && (
                      <Badge tone="bad">namespace not allowed</Badge>
                    )}
                  </div>
                ))}
              </td>
              {mayDelete && <td>{device && <RemoveName name={name} onRemoved={onChanged} />}</td>}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

function Whereabouts({ device }: { readonly device: ShownDevice | undefined }) {
  const { nodes = [], conditions = [] } = device?.status ?? {};
  if (nodes.length > 0)
    return <>{nodes.length > boardsNamedMax ? formatCount(nodes.length, "board") : nodes.join(", ")}</>;
  const cause = device ? conditions.find(({ type }) => type === pluggedCondition)?.message : "No device has this name.";
  if (cause === undefined) return <span class="nothing">not reported yet</span>;
  return (
    <>
      <Badge tone="bad">missing</Badge>
      <div class="quiet">{cause}</div>
    </>
  );
}

function RemoveName({ name, onRemoved }: { readonly name: string; readonly onRemoved: () => void }) {
  const remove = async () => {
    await session.value?.api.request({ method: "DELETE", path: apiPath({ resource: "devices", name }) });
    onRemoved();
  };
  return (
    <ActionButton
      label="Remove name"
      isDestructive
      action={{ verb: "delete", ...deviceRights, name }}
      run={remove}
      done={`The name ${name} is removed.`}
      confirm={{ title: `Remove the name ${name}?`, text: "Containers that use this device are stopped." }}
    />
  );
}
