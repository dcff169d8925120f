/** The fields that give an application one of the boards' devices. */
import { SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import type { ImageForm } from "../contract/image-form.ts";
import { listDevices, type OfferedDevice } from "./list-offers.ts";

const everyMs = 10_000;
const boardsNamed = 3;

export function DeviceFields({ draft: { value, set } }: { readonly draft: Draft<ImageForm> }) {
  const answer = useAnswer(async (api) => ({ devices: await listDevices(api) }), "", everyMs).value;
  const field = { name: "device", label: "Device", value: value.device, onChange: (device: string) => set({ device }) };
  const hint = (
    <>
      A device is listed once it is plugged in and <a href={hrefOf({ view: "added", name: "hardware" })}>has a name</a>.
    </>
  );
  return (
    <div class="form-row">
      {answer !== undefined && answer.devices === undefined ? (
        <TextField {...field} hint="Your roles do not let you list the devices. Ask an administrator for its name." />
      ) : (
        <SelectField {...field} hint={hint} options={listOptions(answer?.devices ?? [], value.device)} />
      )}
      {value.device !== "" && (
        <TextField
          name="devicePath"
          label="Path in the container"
          hint={`Without one, a USB stick appears as /dev/${value.device}, and a built-in device under its own path.`}
          value={value.devicePath}
          onChange={(devicePath) => set({ devicePath })}
        />
      )}
    </div>
  );
}

function listOptions(devices: readonly OfferedDevice[], chosen: string) {
  const plugged = devices
    .filter(({ status }) => status.nodes.length > 0)
    .map(({ metadata: { name }, status: { nodes } }) => ({
      value: name,
      words: `${name}, on ${nodes.length > boardsNamed ? formatCount(nodes.length, "board") : nodes.join(", ")}`,
    }));
  // The chosen device stays in the list when it is unplugged, so that the user can take it out.
  const isMissing = chosen !== "" && !plugged.some(({ value }) => value === chosen);
  return [{ value: "", words: "None" }, ...plugged, ...(isMissing ? [{ value: chosen, words: chosen }] : [])];
}
