/** Gives a plugged device a name, as `bramble devices name` does. */
import { dnsLabel } from "#api/validation/names.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { CheckField, TextField } from "#dashboard/parts/form/fields.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Nothing } from "#dashboard/parts/page.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { messageOf, UsageError } from "#lib/errors.ts";
import { describeDeviceMatch } from "../contract/device-match.ts";
import { findNameConflicts, planDeviceSpec } from "../contract/plan-naming.ts";
import { deviceRights, listDevices, type Scan } from "./read-devices.ts";

interface NamingFormProps {
  readonly board: string;
  readonly path: string;
  readonly scan: Scan;
}

const anywhereLabel = "Accept it on any board";

export function NamingForm({ board, path, scan: { sightings, failures } }: NamingFormProps) {
  const sighting = sightings.find((one) => one.board === board && one.path === path);
  const named = useAnswer(listDevices, "").value ?? [];
  const initial = { name: "", anywhere: false, replaces: false };
  const draft = useDraft<typeof initial & { namespaces?: string; shared?: boolean }>(`device/${board}${path}`, initial);
  if (sighting === undefined) return <Nothing>{failures.get(board) ?? `${board} has no device ${path} now.`}</Nothing>;

  const { anywhere, replaces } = draft.value;
  const name = draft.value.name.trim();
  const { known, isReplacement, otherNames } = findNameConflicts(name, path, sighting, named);
  const namespaces = draft.value.namespaces ?? known?.spec.namespaces.join(", ") ?? "default";
  const shared = draft.value.shared ?? known?.spec.shared ?? sighting.type === "graphics";
  const planMatch = () => planDeviceSpec(path, sightings, { board, anywhere, anywhereOption: `“${anywhereLabel}”` });
  const plan = (): PlannedChange[] => {
    if (name === "") throw new UsageError("Enter a name for the device.");
    if (dnsLabel(name) !== undefined) throw new UsageError(`The name “${name}” is not valid: ${dnsLabel(name)}.`);
    if (isReplacement && !replaces) throw new UsageError(`Another device is called ${name}. Choose another name.`);
    const allowed = namespaces.split(/[\s,]+/).filter((namespace) => namespace !== "");
    if (allowed.length === 0) throw new UsageError("Enter the namespaces whose applications may use the device.");
    const spec = { ...planMatch().spec, namespaces: allowed, shared: shared || undefined };
    const object = { apiVersion: "bramble.io/v1", kind: "Device", metadata: { name }, spec };
    return [{ type: known === undefined ? "create" : "put", object }];
  };
  return (
    <section class="card" aria-label="Name and rights">
      <ChangeForm
        verb="Name device"
        needs={[{ verb: known === undefined ? "create" : "patch", ...deviceRights }]}
        draft={draft}
        plan={plan}
        planKey={JSON.stringify(known?.spec)}
        done={`Applications can now use the device ${name}.`}
        then={{ view: "added", name: "hardware" }}
      >
        <p>
          <strong>{sighting.description || sighting.type}</strong> is {path} on {board}.
        </p>
        {otherNames.length > 0 && (
          <p class="notice tone-warning">
            It is already called {otherNames.join(", ")}. With a second name, two pods can open it at once.
          </p>
        )}
        <TextField
          label="Name"
          placeholder="zigbee"
          value={draft.value.name}
          onChange={(text) => draft.set({ name: text })}
        />
        {known !== undefined && isReplacement && (
          <CheckField
            label={`Replace the device that is called ${name}`}
            hint={`That is ${describeDeviceMatch(known.spec)}. Its applications get this device instead.`}
            value={replaces}
            onChange={(value) => draft.set({ replaces: value })}
          />
        )}
        <TextField
          label="Namespaces"
          hint="Only applications in these namespaces may use it. Separate them with commas, or enter * for all."
          value={namespaces}
          onChange={(text) => draft.set({ namespaces: text })}
        />
        <CheckField
          label="Let several pods use it at once"
          value={shared}
          onChange={(value) => draft.set({ shared: value })}
        />
        <CheckField
          label={anywhereLabel}
          hint={describeMatch(planMatch)}
          value={anywhere}
          onChange={(value) => draft.set({ anywhere: value })}
        />
      </ChangeForm>
    </section>
  );
}

function describeMatch(planMatch: () => { readonly note: string }): string {
  try {
    return planMatch().note;
  } catch (thrown) {
    return messageOf(thrown);
  }
}
